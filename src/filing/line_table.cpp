#include "filing/line_table.hpp"

#include "base/json.hpp"
#include "io/lines.hpp"

namespace spiraltorch::filing {
namespace {

constexpr std::string_view kLabelPrefix = "__label__";

class LineTable final : public io::Table {
 public:
  LineTable(const char* op, const std::string& path, std::unique_ptr<io::ByteSource> text,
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
  [[nodiscard]] io::Place place() const noexcept override { return {lines_.number(), 0}; }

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
    cells_ = {{text_}, {label_, labels.size() > 1 ? io::Cell::Kind::nested : io::Cell::Kind::text}};
  }

  io::LineReader lines_;
  std::string text_, label_;
};

}  // namespace

bool has_fasttext_labels(std::string_view head) {
  if (head.starts_with(io::kByteOrderMark)) head.remove_prefix(io::kByteOrderMark.size());
  const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
  if (line.starts_with('{') || line.starts_with("[{")) return false;  // JSON
  const std::size_t at = line.find(kLabelPrefix);
  return at == 0 || (at != line.npos && (line[at - 1] == ' ' || line[at - 1] == '\t'));
}

std::unique_ptr<io::Table> open_lines(const char* op, const std::string& path,
                                      std::unique_ptr<io::ByteSource> text, bool fasttext) {
  return std::make_unique<LineTable>(op, path, std::move(text), fasttext);
}

}  // namespace spiraltorch::filing
