#include "io/line_table.hpp"

#include "base/json.hpp"
#include "io/lines.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::string_view kLabelPrefix = "__label__";

class LineTable final : public Table {
 public:
  LineTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
            bool fasttext)
      : lines_(op, path, std::move(text), {.longest = std::size_t{1} << 26}) {
    op_ = op;
    path_ = path;
    names_ = {"text"};
    if (fasttext) names_.emplace_back("label");
  }

  bool next() override {
    if (!lines_.next()) return false;
    cells_ = {{lines_.line()}};
    if (names_.size() > 1) split_labels();
    return true;
  }
  [[nodiscard]] std::string_view format() const noexcept override { return "text"; }
  [[nodiscard]] Place place() const noexcept override { return {lines_.number(), 0}; }

 private:
  void split_labels() {
    lines_.check_text();
    Json labels = Json::array();
    text_.clear();
    for (std::string_view rest = lines_.line(); !rest.empty();) {
      const std::string_view word = rest.substr(0, rest.find_first_of(" \t"));
      rest.remove_prefix(std::min(rest.size(), word.size() + 1));
      if (word.starts_with(kLabelPrefix)) {
        labels.push_back(word.substr(kLabelPrefix.size()));
      } else if (!word.empty()) {
        text_.append(text_.empty() ? "" : " ").append(word);
      }
    }
    label_ = labels.size() > 1 ? labels.dump() : labels.empty() ? "" : labels.at(0).string();
    cells_ = {{text_}, {label_, labels.size() > 1 ? Cell::Kind::nested : Cell::Kind::text}};
  }

  LineReader lines_;
  std::string text_, label_;
};

}  // namespace

bool has_fasttext_labels(std::string_view head) {
  if (head.starts_with(kByteOrderMark)) head.remove_prefix(kByteOrderMark.size());
  const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
  if (line.starts_with('{') || line.starts_with("[{")) return false;  // JSON
  const std::size_t at = line.find(kLabelPrefix);
  return at == 0 || (at != line.npos && (line[at - 1] == ' ' || line[at - 1] == '\t'));
}

std::unique_ptr<Table> open_text_lines(const char* op, const std::string& path,
                                       std::unique_ptr<ByteSource> text, bool fasttext) {
  return std::make_unique<LineTable>(op, path, std::move(text), fasttext);
}

}  // namespace spiraltorch::io
