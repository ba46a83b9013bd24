#include "io/graph/outline_line.hpp"

#include <algorithm>
#include <array>

#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

using std::string_view;

constexpr string_view kNoBreakSpace = "\xC2\xA0";
constexpr std::size_t kBelowHeadings = std::size_t{1} << 40;  // more than any heading's level

// The size in bytes of a leading space, including no-break and ideographic spaces.
std::size_t blank_size(string_view line) {
  for (const string_view blank : {string_view(" "), kNoBreakSpace, string_view("\u3000")}) {
    if (line.starts_with(blank)) return blank.size();
  }
  return 0;
}

void set_indent(OutlineLine& out, string_view& line, std::size_t tab) {
  for (;;) {
    if (line.starts_with('\t')) {
      const std::size_t narrow = tab > 0 ? tab : 4;
      const std::size_t wide = tab > 0 ? tab : 8;
      out.depth += narrow - out.depth % narrow;
      out.wide_depth += wide - out.wide_depth % wide;
      line.remove_prefix(1);
    } else if (const std::size_t size = blank_size(line); size > 0) {
      ++out.depth;
      ++out.wide_depth;
      line.remove_prefix(size);
    } else {
      return;
    }
  }
}

// Strips a trailing comment such as "dog  # barks", if the dialect has them.
string_view without_note(string_view line, const OutlineDialect& dialect) {
  return trimmed(dialect.notes ? line.substr(0, line.find(" # ")) : line);
}

// The size of a bullet. Word writes an "o" or a "§" and a tab.
std::size_t bullet_size(string_view line) {
  constexpr std::array<string_view, 19> kBullets{"-",      "*",      "+",      "\u2022",  "\u2013",
                                                 "\u2014", "\u25E6", "\u25AA", "\u00B7",  "\u2023",
                                                 "\u25CF", "\u25CB", "\u25A0", "\u25A1",  "\u27A2",
                                                 "\uF0B7", "\uF0A7", "o\t",    "\u00A7\t"};
  for (const string_view bullet : kBullets) {
    if (line.starts_with(bullet)) return bullet.size() - (bullet.ends_with('\t') ? 1 : 0);
  }
  return 0;
}

// Removes bullets such as "- ", "• " and "- [x] ", and returns their number. Repeated ones ("-- ")
// show depth.
std::size_t take_bullets(string_view& line) {
  std::size_t count = 0;
  string_view rest = line;
  for (std::size_t size = bullet_size(rest); size > 0; size = bullet_size(rest)) {
    const string_view bullet = rest.substr(0, size);
    std::size_t run = 0;
    for (; rest.starts_with(bullet); rest.remove_prefix(size)) ++run;
    if (rest.empty() || (rest[0] != ' ' && rest[0] != '\t')) break;
    count += run;
    line = rest = trimmed(rest);
  }
  const bool box = line.starts_with("[ ] ") || line.starts_with("[x] ") || line.starts_with("[X] ");
  if (count > 0 && box) line.remove_prefix(4);
  return std::min(count, kIndentStep - 1);
}

// The value of a Roman numeral such as "xiv", or 0 for other text.
std::size_t roman_number(string_view text) {
  constexpr string_view kDigits = "ivxlc";
  constexpr std::array<std::size_t, 5> kValues{1, 5, 10, 50, 100};
  std::size_t sum = 0;
  std::size_t after = 0;
  for (std::size_t i = text.size(); i-- > 0;) {
    const std::size_t at = kDigits.find(static_cast<char>(text[i] | 0x20));
    if (at == string_view::npos) return 0;
    sum = kValues[at] < after ? sum - kValues[at] : sum + kValues[at];
    after = kValues[at];
  }
  return sum;
}

// Removes a list marker such as "12. ", "12) ", "(12) ", "b) " or "iv) ". With `lettered`, it also
// removes "B. " and "IV. ".
bool take_ordinal(string_view& line, OutlineLine& out, bool lettered) {
  constexpr std::size_t kLongest = 7;
  string_view rest = line;
  const bool opened = rest.starts_with('(');
  if (opened) rest.remove_prefix(1);
  const string_view mark = rest.substr(0, rest.find_first_of(".) \t"));
  rest.remove_prefix(mark.size());
  if (mark.empty() || mark.size() > kLongest || rest.size() < 3) return false;
  const bool digits = std::all_of(mark.begin(), mark.end(), is_digit);
  const bool ends = rest[0] == ')' || (rest[0] == '.' && !opened && (digits || lettered));
  if (!ends || (rest[1] != ' ' && rest[1] != '\t')) return false;
  std::size_t ordinal = 0;
  for (const char c : mark) ordinal = 10 * ordinal + static_cast<std::size_t>(digits ? c - '0' : 0);
  std::size_t roman = digits ? 0 : roman_number(mark);
  if (mark.size() == 1 && is_letter(mark[0])) {
    ordinal = static_cast<std::size_t>((mark[0] | 0x20) - 'a') + 1;
  }
  if (ordinal == 0) ordinal = roman;
  if (roman == 0) roman = ordinal;
  if (ordinal == 0) return false;
  out.ordinal = ordinal;
  out.roman = roman;
  line = trimmed(rest.substr(1));
  return true;
}

// Strips Markdown's links and emphasis: "[Dogs](#dogs)" and "**Dogs**" become "Dogs".
string_view without_markup(string_view name) {
  const std::size_t link = name.find("](");
  if (name.starts_with('[') && name.ends_with(')') && link != string_view::npos) {
    name = name.substr(1, link - 1);
  }
  for (const string_view mark : {"**", "__", "`"}) {
    if (name.size() > 2 * mark.size() && name.starts_with(mark) && name.ends_with(mark)) {
      name = name.substr(mark.size(), name.size() - 2 * mark.size());
    }
  }
  return name;
}

// Extracts the name from a YAML-style key: "dog:", "dog: {}" or "'sea lion':".
string_view without_colon(string_view name) {
  for (const string_view nothing : {" {}", " []", " null", " ~"}) {
    const string_view key = name.substr(0, name.size() - std::min(nothing.size(), name.size()));
    if (name.ends_with(nothing) && key.ends_with(':')) name = key;
  }
  if (name.ends_with(':')) name = trimmed(name.substr(0, name.size() - 1));
  const bool quoted = name.size() > 2 && name.front() == name.back() &&
                      (name.front() == '"' || name.front() == '\'');
  return quoted ? name.substr(1, name.size() - 2) : name;
}

// Extracts the name from a Mermaid shape such as "id((Dogs))" or "[Dogs]". Returns an empty name
// for a line such as "::icon(…)".
string_view without_shape(string_view name) {
  if (name.starts_with("::")) return {};
  const std::size_t open = name.find_first_of("([{)");
  if (open == string_view::npos || string_view(")]}(").find(name.back()) == string_view::npos) {
    return name;
  }
  const std::size_t begin = std::min(name.find_first_not_of("([{)", open), name.size());
  const std::size_t end = name.find_last_not_of(")]}(") + 1;
  return begin < end ? name.substr(begin, end - begin) : name;
}

void read_indented(OutlineLine& out, string_view line, const OutlineDialect& dialect) {
  set_indent(out, line, dialect.tab);
  line = without_note(line, dialect);
  if (dialect.keys && line.starts_with("# ")) {
    out.kind = OutlineLine::Kind::remark;
    return;
  }
  const bool empty = line.find_first_not_of("*-_ ") == string_view::npos;  // "* * *"
  std::size_t marks = take_bullets(line);
  if (marks == 0 && dialect.ordered && take_ordinal(line, out, dialect.lettered)) marks = 1;
  out.listed = marks > 0;
  const bool headings = dialect.kind == OutlineDialect::Kind::headings;
  const bool is_text = !out.listed && (headings || (dialect.listed && out.depth > 0));
  // List markers add depth, since a list need not be indented below its parent.
  out.depth = kIndentStep * out.depth + marks;
  out.wide_depth = kIndentStep * out.wide_depth + marks;
  out.name = out.listed ? without_markup(line) : line;
  if (dialect.keys) out.name = without_colon(out.name);
  if (dialect.mindmap) out.name = line == "mindmap" ? string_view{} : without_shape(line);
  out.kind =
      is_text || empty || out.name.empty() ? OutlineLine::Kind::text : OutlineLine::Kind::name;
  if (!headings) return;
  out.depth += kBelowHeadings;
  out.wide_depth += kBelowHeadings;
}

// Strips Org mode's task states before a name, and its tags after it.
string_view without_state(string_view name) {
  for (const string_view state : {"TODO ", "DONE "}) {
    if (name.starts_with(state)) name.remove_prefix(state.size());
  }
  const std::size_t tags = name.rfind(" :");
  const bool tagged = name.ends_with(':') && tags != string_view::npos &&
                      name.find(' ', tags + 1) == string_view::npos && tags + 3 < name.size();
  return trimmed(tagged ? name.substr(0, tags) : name);
}

void read_heading(OutlineLine& out, string_view line, std::size_t level, char mark) {
  line = trimmed(line.substr(level));
  const std::size_t last = line.find_last_not_of(mark);
  const bool closed = last + 1 < line.size() && (mark == '=' || line[last] == ' ');
  if (closed) line = trimmed(line.substr(0, last + 1));
  if (mark == '*') line = without_state(line);
  out.depth = out.wide_depth = level;
  out.name = without_markup(line);
  out.kind = out.name.empty() ? OutlineLine::Kind::text : OutlineLine::Kind::name;
}

// Parses a numbered line, such as "1.1 Dogs" or "A.1. Dogs".
void read_numbered(OutlineLine& out, string_view line) {
  line = trimmed(line);
  string_view id = line.substr(0, line.find_first_of(" \t"));
  out.name = trimmed(line.substr(id.size()));
  if (id.ends_with('.') || id.ends_with(')')) id.remove_suffix(1);
  bool before = false;  // whether the previous character is a letter or a digit
  for (const char c : id) {
    if (c == '.' ? !before : !is_digit(c) && !is_letter(c)) return;
    before = c != '.';
  }
  const bool numbered = id.size() == 1 || std::any_of(id.begin(), id.end(), is_digit);
  if (!before || !numbered || out.name.empty()) return;
  out.id = id;
  out.kind = OutlineLine::Kind::name;
}

bool is_drawn(string_view text) {
  return text.size() >= 3 && text[0] == '\xE2' && (text[1] == '\x94' || text[1] == '\x95');
}

// Whether a line is the summary that `tree` prints last.
bool is_tree_summary(string_view line) {
  const bool counts =
      !line.empty() && is_digit(line[0]) && line.find(" director") != string_view::npos;
  return counts || line.starts_with("Folder PATH listing") ||
         line.starts_with("Volume serial number is ");
}

// The length of an ASCII tree line such as "|", "`-- " or "|-> "; 0 where the name begins.
std::size_t typed_line(string_view text, bool& branch) {
  const bool corner = text.starts_with("L--") || text.starts_with("L->");
  if (!corner && string_view("|+`\\").find(text[0]) == string_view::npos) return 0;
  const std::size_t size = std::min(text.find_first_not_of('-', 1), text.size());
  const string_view behind = text.substr(size);
  if (size > 1) {
    branch = true;
    return size + (behind.starts_with("> ") ? 1 : 0);
  }
  const bool goes_on = behind.empty() || behind[0] == ' ' || behind.starts_with(kNoBreakSpace);
  return text[0] == '|' && goes_on ? 1 : 0;
}

// The size in bytes of "¦" or "ª" before a blank, which Windows' `tree` writes for "│"; else 0.
std::size_t windows_line_size(string_view text) {
  constexpr std::size_t kSize = 2;
  if (!text.starts_with("\u00A6") && !text.starts_with("\u00AA")) return 0;
  return text.size() == kSize || blank_size(text.substr(kSize)) > 0 ? kSize : 0;
}

// Parses a line of a drawn tree, such as "│   ├── dog", "|   `-- dog" or "+---dog".
void read_drawn(OutlineLine& out, string_view line, const OutlineDialect& dialect) {
  constexpr string_view kDashes = "\u2500\u2501\u2550\u2574";
  while (!line.empty()) {
    std::size_t size = blank_size(line);  // bytes
    std::size_t width = 1;                // characters
    if (size > 0) {
      // A space only adds to the depth.
    } else if (is_drawn(line)) {
      size = 3;
      out.branch = out.branch || kDashes.find(line.substr(0, size)) != string_view::npos;
    } else if (!out.branch && windows_line_size(line) > 0) {
      size = windows_line_size(line);
    } else if (!out.branch) {
      size = width = typed_line(line, out.branch);
    }
    if (size == 0) break;
    out.depth += width;
    line.remove_prefix(size);
  }
  out.depth *= kIndentStep;
  out.wide_depth = out.depth;
  line = without_note(line.substr(0, line.find(" -> ")), dialect);
  if (line.size() > 1 && line.ends_with('/')) line.remove_suffix(1);
  out.name = line;
  out.kind = line.empty() ? OutlineLine::Kind::text : OutlineLine::Kind::name;
  if (out.depth == 0 && is_tree_summary(line)) out.kind = OutlineLine::Kind::summary;
  if (!out.branch && is_cargo_caption(line)) out.kind = OutlineLine::Kind::caption;
}

}  // namespace

string_view without_mark(string_view line, bool ordinals) {
  OutlineLine ignored;
  if (take_bullets(line) == 0 && ordinals) (void)take_ordinal(line, ignored, true);
  return line;
}

std::size_t heading_level(string_view line, char mark) noexcept {
  const std::size_t level = std::min(line.find_first_not_of(mark), line.size());
  const bool closed = mark == '=' && trimmed(line).ends_with(mark);  // "==Dogs=="
  return level < line.size() && (closed || line[level] == ' ' || line[level] == '\t') ? level : 0;
}

OutlineLine outline_line(string_view line, const OutlineDialect& dialect) {
  OutlineLine out;
  const bool hash = line.starts_with('#') && !(dialect.hashes && heading_level(line, '#') == 0);
  if (dialect.kind == OutlineDialect::Kind::drawn) {
    read_drawn(out, line, dialect);
  } else if (dialect.kind == OutlineDialect::Kind::headings &&
             heading_level(line, dialect.heading) > 0) {
    read_heading(out, line, heading_level(line, dialect.heading), dialect.heading);
  } else if (hash && dialect.kind != OutlineDialect::Kind::headings) {
    out.kind = OutlineLine::Kind::remark;
  } else if (dialect.kind == OutlineDialect::Kind::numbered) {
    read_numbered(out, line);
  } else {
    read_indented(out, line, dialect);
  }
  return out;
}

}  // namespace spiraltorch::io
