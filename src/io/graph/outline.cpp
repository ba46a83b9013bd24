// Reads outlines: indented lists, headings, numbered lines and the output of `tree`.
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/delimiter.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/outline_dialect.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kOutlineHead = std::size_t{1} << 16;  // bytes examined to detect the dialect
using OutlineKind = OutlineDialect::Kind;

class OutlineTable final : public GraphTable {
 public:
  explicit OutlineTable(Opening opening)
      : GraphTable(opening),
        lines_(opening.op, opening.path, std::move(opening.bytes),
               {.longest = opening.options.longest, .code = opening.options.code}),
        dialect_(outline_dialect(lines_.ahead_lines(kOutlineHead)).value_or(OutlineDialect{})) {}

  [[nodiscard]] Names node_names() const noexcept override {
    return dialect_.kind == OutlineKind::numbered ? Names::keys : Names::paths;
  }

 protected:
  bool read() override;

 private:
  /// An open name, which may still get children.
  struct Open {
    std::size_t depth;
    std::size_t wide_depth;
    std::int64_t node;
  };
  [[nodiscard]] bool is_fenced(std::string_view line);
  void add_name(const OutlineLine& line);
  void add_numbered(const OutlineLine& line);
  void close_names(const OutlineLine& line);
  void check_indent(const OutlineLine& line) const;

  LineReader lines_;
  OutlineDialect dialect_;
  std::vector<Open> open_;
  std::unordered_set<std::string> numbers_;  // the numbers of the earlier names
  std::vector<std::string> open_numbers_;    // each is a prefix of the next
  std::int64_t count_ = 0;
  std::size_t first_depth_ = 0;
  bool fenced_ = false;
};

bool OutlineTable::read() {
  if (!lines_.next()) return false;
  set_line(lines_.number());
  lines_.check_text();
  const std::string_view line = lines_.line();
  if (trimmed(line).empty()) {
    ++skipped_.blank;
    return true;
  }
  if (is_fenced(line)) {
    leave_out("lines of text");
    return true;
  }
  if (is_ruling(line)) {
    const bool underlined = trimmed(line).find_first_not_of('=') == std::string_view::npos;
    if (underlined && dialect_.kind == OutlineKind::indented) {
      refuse("a heading that is underlined", "headings that begin with '#'");
    }
    return true;
  }
  const OutlineLine read = outline_line(line, dialect_);
  switch (read.kind) {
    case OutlineLine::Kind::name:
      dialect_.kind == OutlineKind::numbered ? add_numbered(read) : add_name(read);
      break;
    case OutlineLine::Kind::remark:
      ++skipped_.comments;
      break;
    case OutlineLine::Kind::summary:
      leave_out("summary lines");
      break;
    case OutlineLine::Kind::text:
      if (dialect_.kind == OutlineKind::numbered) refuse("a line without a number", "'1.1 name'");
      leave_out("lines of text");
      break;
  }
  return true;
}

// Whether a line is inside a code fence, or is the fence.
bool OutlineTable::is_fenced(std::string_view line) {
  const bool fence = trimmed(line).starts_with("```");
  if (fence && dialect_.kind == OutlineKind::headings) fenced_ = !fenced_;
  return fence || fenced_;
}

void OutlineTable::add_numbered(const OutlineLine& line) {
  const std::size_t last = line.id.rfind('.');
  const std::string above(last == kNone ? "" : line.id.substr(0, last));
  if (!above.empty() && !numbers_.contains(above)) {
    refuse(spiraltorch::text("'", shown(line.id), "' without a line for '", shown(above), "'"),
           "one before it");
  }
  numbers_.emplace(line.id);
  // "01.11" that follows "01.1" is below it. "1.11" that follows "1.10" and "1.9" is not.
  while (!open_numbers_.empty() && !line.id.starts_with(open_numbers_.back())) {
    open_numbers_.pop_back();
  }
  const bool extends =
      !above.empty() && !open_numbers_.empty() && open_numbers_.back().size() > last + 1;
  add_child(line.id, extends ? open_numbers_.back() : above, line.name);
  open_numbers_.emplace_back(line.id);
}

void OutlineTable::add_name(const OutlineLine& line) {
  if (count_ == 0) first_depth_ = line.depth;
  close_names(line);
  check_indent(line);
  const auto key = [](std::int64_t node) { return to_text(static_cast<long long>(node)); };
  add_child(key(count_), open_.empty() ? "" : key(open_.back().node), line.name);
  open_.push_back({line.depth, line.wide_depth, count_++});
}

// Closes the open names that are not ancestors of this line.
void OutlineTable::close_names(const OutlineLine& line) {
  bool alike = true;  // whether both tab widths agree
  for (; !open_.empty() && open_.back().depth >= line.depth; open_.pop_back()) {
    alike = alike && open_.back().wide_depth >= line.wide_depth;
  }
  if (alike && (open_.empty() || open_.back().wide_depth < line.wide_depth)) return;
  refuse("an indent whose depth depends on how wide a tab is", "tabs alone, or blanks alone");
}

void OutlineTable::check_indent(const OutlineLine& line) const {
  constexpr std::size_t kOneTab = kIndentStep * 5 - 1;
  if (dialect_.kind == OutlineKind::headings) return;
  if (line.depth / kIndentStep < first_depth_ / kIndentStep) {
    refuse("a name with less of an indent than the first one", "the first name at the root");
  }
  const std::size_t above = open_.empty() ? first_depth_ : open_.back().depth;
  if (lines_.line().starts_with('\t') && line.depth > above + kOneTab) {
    refuse("an indent of several tabs more than the name above", "one more at most");
  }
}

}  // namespace

bool is_outline(std::string_view head) { return outline_dialect(head).has_value(); }

std::unique_ptr<Table> open_outline(Opening opening) {
  return std::make_unique<OutlineTable>(std::move(opening));
}

}  // namespace spiraltorch::io
