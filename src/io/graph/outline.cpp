// Reads outlines: indented lists, headings, numbered lines and the output of `tree`.
// `outline_dialect` tries four kinds in a fixed order: drawn, headings, numbered and indented. The
// tests above it tell each kind from a table or a diagram that resembles it.
#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/delimiter.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/outline_line.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using std::string_view;
using OutlineKind = OutlineDialect::Kind;
using OutlineLines = std::vector<OutlineLine>;

OutlineLines read_outline(const TextLines& lines, const OutlineDialect& dialect) {
  OutlineLines out;
  for (const string_view line : lines) {
    const OutlineLine read = outline_line(line, dialect);
    if (read.kind == OutlineLine::Kind::name) out.push_back(read);
  }
  return out;
}

bool goes_deeper(const OutlineLines& lines) {
  return !std::ranges::is_sorted(lines, std::greater(), &OutlineLine::depth);
}

// Whether the lines are a tree drawn with box-drawing characters before most names. A vertical bar
// between two texts rules this out, since it indicates a table or the output of `pstree`.
bool is_drawn_tree(const TextLines& lines) {
  const OutlineLines names = read_outline(lines, {.kind = OutlineKind::drawn});
  std::size_t below = 0;
  bool drawn = false;
  for (const OutlineLine& line : names) {
    for (const string_view bar : {"\u2502", " | ", " \u00A6 "}) {
      if (line.name.find(bar) != kNone) return false;
    }
    below += line.depth > 0 ? 1 : 0;
    drawn = drawn || line.branch;
  }
  return drawn && 2 * below + 2 >= names.size();
}

// Returns whether all lines have the same number of words, which suggests a space-aligned table.
bool have_equal_words(const TextLines& lines) {
  const auto words = [](string_view line) { return count_cells(line, ' ', true); };
  return lines.size() > 1 && words(lines[0]) > 1 &&
         std::all_of(lines.begin(), lines.end(),
                     [&](string_view line) { return words(line) == words(lines[0]); });
}

TextLines without_fences(const TextLines& lines) {
  TextLines out;
  bool fenced = false;
  for (const string_view line : lines) {
    const bool fence = trimmed(line).starts_with("```");
    if (!fence && !fenced) out.push_back(line);
    fenced = fenced != fence;
  }
  return out;
}

// Whether a text has headings at two depths, or consists only of headings and lists. This evidence
// is needed because comments above a table also begin with "#".
bool has_headings(const TextLines& all, char mark) {
  const TextLines lines = without_fences(all);
  const OutlineDialect dialect{.kind = OutlineKind::headings, .heading = mark, .ordered = true};
  std::set<std::size_t> levels;
  TextLines text;
  std::size_t listed = 0;
  bool between = false;  // whether prose precedes a heading
  for (const string_view line : lines) {
    if (const std::size_t level = heading_level(line, mark); level > 0) {
      levels.insert(level);
      between = between || !text.empty();
    } else if (outline_line(line, dialect).kind == OutlineLine::Kind::name) {
      ++listed;
    } else {
      text.push_back(line);
    }
  }
  if (levels.empty()) return false;
  if (mark != '#' && (levels.size() == 1 || (mark != '=' && *levels.begin() != 1))) return false;
  if (text.empty()) return levels.size() > 1 || listed > 0;
  // If the only plain line comes first, the "*" lines are bullets below a root, not headings.
  if (mark == '*' && text.size() == 1 && text[0] == lines[0] && text[0][0] != '#') return false;
  const bool table = have_cells(text) || have_equal_words(text);
  return mark != '-' && levels.size() > 1 && !table && (between || listed > 0 || text.size() == 1);
}

// Whether lines are numbered as in "1 Animals", "1.1 Mammals": each number's prefix is another
// line's number.
bool is_numbered(const TextLines& lines) {
  std::unordered_set<string_view> ids;
  const OutlineLines read = read_outline(lines, {.kind = OutlineKind::numbered});
  std::size_t numbers = 0;  // lines that end in a number, as a table's do
  TextLines names;
  for (const OutlineLine& line : read) {
    if (!ids.insert(line.id).second) return false;
    names.push_back(line.name);
    numbers += number_of(line.name.substr(line.name.find_last_of(" \t") + 1)) ? 1 : 0;
  }
  if (have_cells(names)) return false;
  std::size_t below = 0;
  for (const OutlineLine& line : read) {
    if (ids.contains(line.name)) return false;  // a table of children and parents
    string_view above = line.id;
    while (above.find('.') != kNone && (above == line.id || !ids.contains(above))) {
      above = above.substr(0, above.rfind('.'));
    }
    if (!ids.contains(above)) return false;
    below += above.size() < line.id.size() ? 1 : 0;
  }
  return below > 0 && read.size() == lines.size() && 2 * numbers < lines.size();
}

// Whether a list marker continues the previous one at its depth.
bool goes_on(const OutlineLine& before, const OutlineLine& line) {
  if (before.ordinal == 0 || line.ordinal == 0) return before.ordinal == line.ordinal;
  return line.ordinal == before.ordinal + 1 || line.roman == before.roman + 1 ||
         line.ordinal * before.ordinal == 1;
}

// Whether the list markers count up, restarting at "1." below each parent.
bool count_up(const OutlineLines& lines) {
  const auto indent = [](const OutlineLine& line) { return line.depth / kIndentStep; };
  OutlineLines open;
  bool any = false;
  for (const OutlineLine& line : lines) {
    const auto deeper = std::ranges::find_if(
        open, [&](const OutlineLine& other) { return indent(other) >= indent(line); });
    const bool first = deeper == open.end() || indent(*deeper) > indent(line);
    const bool begins = line.ordinal <= 1 || line.roman == 1;
    if (first ? !begins : !goes_on(*deeper, line)) return false;
    any = any || line.ordinal > 0;
    open.erase(deeper, open.end());
    open.push_back(line);
  }
  return any;
}

void find_marks(const TextLines& lines, OutlineDialect& dialect) {
  OutlineDialect marked = dialect;
  marked.ordered = marked.lettered = true;
  const OutlineLines all = read_outline(lines, marked);
  const bool every =
      std::all_of(all.begin(), all.end(), [](const OutlineLine& line) { return line.ordinal > 0; });
  // "A." may be an initial ("A. Smith"), so letters are markers only if "1." or "II." occurs too.
  marked.lettered = every && std::any_of(lines.begin(), lines.end(), [](string_view line) {
                      line = trimmed(line);
                      return number_of(line.substr(0, 1)) || line.find_first_of(".)") > 1;
                    });
  if (count_up(read_outline(lines, marked))) dialect = marked;
}

// Whether every parent's name ends in a colon.
bool outline_has_keys(const OutlineLines& lines) {
  bool any = false;
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    if (lines[i + 1].depth <= lines[i].depth) continue;
    if (!lines[i].name.ends_with(':')) return false;
    any = true;
  }
  return any;
}

// Whether the lines are columns aligned by spaces, left or right.
bool is_aligned(const TextLines& lines) {
  std::size_t gaps = 0;
  std::set<std::size_t> begins, ends;
  for (const string_view line : lines) {
    const std::size_t begin = line.find_first_not_of(' ');
    const std::size_t end = line.find(' ', begin);
    begins.insert(begin);
    ends.insert(end);
    gaps += trimmed(line).find("  ") != kNone ? 1 : 0;
  }
  const bool right = begins.size() > 1 && ends.size() == 1 && !ends.contains(kNone);
  const bool by_one = begins.size() == 2 && *begins.rbegin() - *begins.begin() == 1;
  return right || 2 * gaps >= lines.size() || (by_one && have_equal_words(lines));
}

// The tab width, for a text that indents with both tabs and spaces.
std::size_t tab_width(const TextLines& lines) {
  constexpr std::size_t kUsual = 4;
  std::size_t least = kNone;
  for (const string_view line : lines) {
    const std::size_t blanks = line.find_first_not_of(' ');
    if (blanks > 0 && line[blanks] != '\t') least = std::min(least, blanks);
  }
  return least == kUsual ? kUsual : 0;
}

// Returns whether some line has a trailing comment, as in "dog  # barks" or "dog: # barks".
bool has_notes(const TextLines& lines) {
  return std::any_of(lines.begin(), lines.end(), [](string_view line) {
    return line.find("  # ") != kNone || line.find(": # ") != kNone;
  });
}

// Returns whether at least half of the lines are diagram links, such as "A --> B" or "A <|-- B".
bool are_linked(const TextLines& lines) {
  const auto linked = std::count_if(lines.begin(), lines.end(), [](string_view line) {
    return line.find("-->") != kNone || line.find("|--") != kNone || line.find("--|") != kNone;
  });
  return 2 * static_cast<std::size_t>(linked) >= lines.size();
}

// Whether a line such as "#dogs" has indented lines below it, which makes it a name.
bool has_hashes(const TextLines& lines) {
  for (std::size_t i = 0; i + 1 < lines.size(); ++i) {
    const bool name = lines[i].starts_with('#') && heading_level(lines[i], '#') == 0;
    if (name && (lines[i + 1][0] == ' ' || lines[i + 1][0] == '\t')) return true;
  }
  return false;
}

std::optional<OutlineDialect> indented_dialect(TextLines lines) {
  OutlineDialect dialect{.hashes = has_hashes(lines), .notes = has_notes(lines)};
  dialect.mindmap = trimmed(lines[0]) == "mindmap";
  if (dialect.mindmap) lines.erase(lines.begin());
  std::erase_if(lines, [&](string_view line) {
    return outline_line(line, dialect).kind == OutlineLine::Kind::remark;
  });
  TextLines texts;
  for (string_view& line : lines) {
    const string_view name = line.substr(0, dialect.notes ? line.find(" # ") : kNone);
    if (!trimmed(name).empty()) line = name;
    texts.push_back(without_mark(trimmed(line), true));
    if (texts.back().find('\t') != kNone || texts.back().find("\",") != kNone) return {};
  }
  if (lines.empty() || have_cells(texts) || is_aligned(lines) || are_linked(lines)) return {};
  dialect.tab = tab_width(lines);
  OutlineLines read = read_outline(lines, dialect);
  const bool rises = std::ranges::any_of(
      read, [&](const OutlineLine& line) { return line.depth < read[0].depth; });
  if (!goes_deeper(read) || (rises && have_equal_words(lines))) return {};
  dialect.keys = outline_has_keys(read);
  find_marks(lines, dialect);
  read = read_outline(lines, dialect);
  const auto listed = std::ranges::count_if(read, [](const auto& l) { return l.listed; });
  dialect.listed = read[0].listed && 2 * static_cast<std::size_t>(listed) >= read.size();
  return dialect;
}

/// Detects the dialect from the first lines; nothing if they are not an outline.
std::optional<OutlineDialect> outline_dialect(string_view head) {
  const TextLines lines = first_lines(head);
  if (lines.empty()) return {};
  // `pstree` prints several names on one line.
  for (const string_view row : {"-+-", "\u2500\u252C\u2500"}) {
    if (lines[0].find(row) != kNone) return {};
  }
  if (is_drawn_tree(lines)) {
    return OutlineDialect{.kind = OutlineKind::drawn, .notes = has_notes(lines)};
  }
  for (const char mark : {'#', '=', '*', '-'}) {
    if (has_headings(lines, mark)) {
      return OutlineDialect{.kind = OutlineKind::headings, .heading = mark, .ordered = true};
    }
  }
  if (is_numbered(without_remarks(lines, {}))) return OutlineDialect{.kind = OutlineKind::numbered};
  return indented_dialect(lines);
}

class OutlineTable final : public GraphTable {
 public:
  explicit OutlineTable(Opening opening)
      : GraphTable(opening),
        lines_(opening.lines()),
        dialect_(outline_dialect(lines_.ahead_lines(kHead)).value_or(OutlineDialect{})) {}

  [[nodiscard]] Names node_names() const noexcept override {
    return dialect_.kind == OutlineKind::numbered ? Names::keys : Names::paths;
  }

 protected:
  bool read() override {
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
    if (trimmed(line) == "*" || trimmed(line) == "-") pass_empty_item(outline_line(line, dialect_));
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
      case OutlineLine::Kind::caption:
        leave_out("captions");
        break;
      case OutlineLine::Kind::text:
        if (dialect_.kind == OutlineKind::numbered) refuse("a line without a number", "'1.1 name'");
        leave_out("lines of text");
        break;
    }
    return true;
  }

 private:
  /// A name that may still get children.
  struct Open {
    std::size_t depth;
    std::size_t wide_depth;
    std::int64_t node;
  };

  // Whether a line is inside a code fence, or is the fence.
  [[nodiscard]] bool is_fenced(std::string_view line) {
    const bool fence = trimmed(line).starts_with("```");
    if (fence && dialect_.kind == OutlineKind::headings) fenced_ = !fenced_;
    return fence || fenced_;
  }

  void add_name(const OutlineLine& line) {
    if (count_ == 0) first_depth_ = line.depth;
    close_names(line);
    check_indent(line);
    const auto key = [](std::int64_t node) { return to_text(static_cast<long long>(node)); };
    add_child(key(count_), open_.empty() ? "" : key(open_.back().node), line.name);
    open_.push_back({line.depth, line.wide_depth, count_++});
  }

  // The children of an item without a name belong to its parent, and not to the item before it.
  void pass_empty_item(const OutlineLine& line) {
    if (open_.empty() || open_[0].depth >= line.depth) return;
    close_names(line);
    open_.push_back({line.depth, line.wide_depth, open_.back().node});
  }

  void add_numbered(const OutlineLine& line) {
    const std::size_t last = line.id.rfind('.');
    const std::string above(last == kNone ? "" : line.id.substr(0, last));
    if (!above.empty() && !numbers_.contains(above)) {
      refuse(spiraltorch::text("'", shown(line.id), "' without a line for '", shown(above), "'"),
             "one before it");
    }
    numbers_.emplace(line.id);
    // "01.11" after "01.1" is its child, but "1.11" after "1.9" and "1.10" is their sibling.
    while (!open_numbers_.empty() && !line.id.starts_with(open_numbers_.back())) {
      open_numbers_.pop_back();
    }
    const bool extends =
        !above.empty() && !open_numbers_.empty() && open_numbers_.back().size() > last + 1;
    add_child(line.id, extends ? open_numbers_.back() : above, line.name);
    open_numbers_.emplace_back(line.id);
  }

  // Closes the open names that are not ancestors of this line.
  void close_names(const OutlineLine& line) {
    bool alike = true;  // whether both tab widths agree
    for (; !open_.empty() && open_.back().depth >= line.depth; open_.pop_back()) {
      alike = alike && open_.back().wide_depth >= line.wide_depth;
    }
    if (alike && (open_.empty() || open_.back().wide_depth < line.wide_depth)) return;
    refuse("an indent whose depth depends on how wide a tab is", "tabs alone, or blanks alone");
  }

  void check_indent(const OutlineLine& line) const {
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

  LineReader lines_;
  OutlineDialect dialect_;
  std::vector<Open> open_;
  std::unordered_set<std::string> numbers_;  // the numbers of the earlier names
  std::vector<std::string> open_numbers_;    // each is a prefix of the next
  std::int64_t count_ = 0;
  std::size_t first_depth_ = 0;
  bool fenced_ = false;
};

}  // namespace

bool is_outline(std::string_view head) { return outline_dialect(head).has_value(); }

std::unique_ptr<Table> open_outline(Opening opening) {
  return std::make_unique<OutlineTable>(std::move(opening));
}

}  // namespace spiraltorch::io
