// Reads edges written as arrows ("dog -> mammal"), as "parent: children" lines, or as a Mermaid
// flowchart.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/mermaid.hpp"
#include "io/graph/outline_line.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// This separator counts as an arrow if the lines are not paths.
constexpr std::string_view kAngle = " > ";

/// An arrow within a line.
struct Arrow {
  std::size_t begin;
  std::size_t end;
  bool left;   ///< whether it has a head on the left
  bool right;  ///< whether it has a head on the right
};

// Parses an ASCII arrow: "->", "-->", "=>" or "<-". "<=" and ">=" are comparisons.
std::optional<Arrow> typed_arrow(std::string_view line, std::size_t begin) {
  const std::size_t end = std::min(line.find_first_not_of(line[begin], begin), line.size());
  const bool left = begin > 0 && line[begin - 1] == '<' && line[begin] == '-';
  const bool right = end < line.size() && line[end] == '>';
  if (!left && !right) return {};
  return Arrow{begin - (left ? 1U : 0U), end + (right ? 1U : 0U), left, right};
}

// Parses a Unicode arrow, which has three bytes.
std::optional<Arrow> drawn_arrow(std::string_view line, std::size_t begin) {
  constexpr std::string_view kRight = "\u2192\u21D2\u27F6\u27F9\u2794\u279C";
  constexpr std::string_view kLeft = "\u2190\u21D0\u27F5\u27F8";
  const std::string_view arrow = line.substr(begin, 3);
  const auto in = [arrow](std::string_view arrows) {
    const std::size_t at = arrows.find(arrow);
    return arrow.size() == 3 && at != std::string_view::npos && at % arrow.size() == 0;
  };
  const bool left = in(kLeft);
  if (!left && !in(kRight)) return {};
  return Arrow{begin, begin + arrow.size(), left, !left};
}

std::optional<Arrow> next_arrow(std::string_view line, bool angles) {
  if (angles) {
    const std::size_t at = line.find(kAngle);
    if (at == std::string_view::npos) return {};
    return Arrow{at, at + kAngle.size(), false, true};
  }
  constexpr std::string_view kBeginnings = "-=\xE2";
  for (std::size_t i = line.find_first_of(kBeginnings); i != std::string_view::npos;
       i = line.find_first_of(kBeginnings, i)) {
    const auto arrow = line[i] == '\xE2' ? drawn_arrow(line, i) : typed_arrow(line, i);
    if (arrow) return arrow;
    i = line.find_first_not_of(line[i], i);
  }
  return {};
}

// The annotation after the names, as in "a -> b : is_a".
std::string_view remark_of(std::string_view line, bool angles, std::string_view joint) {
  const std::size_t at = line.rfind(joint);
  const bool behind = at != std::string_view::npos && next_arrow(line.substr(0, at), angles) &&
                      !next_arrow(line.substr(at), angles);
  return behind ? line.substr(at + joint.size()) : std::string_view{};
}

// Strips a trailing comment, as in "dog -> mammal  # fur". "Opus # 5" is a name.
std::string_view without_arrow_note(std::string_view line) {
  for (const std::string_view mark : {" # ", " // "}) {
    const std::size_t at = line.find(mark);
    const std::size_t next = at + mark.size();
    const bool note = at != std::string_view::npos && next < line.size() &&
                      (line[next] < '0' || line[next] > '9') &&
                      next_arrow(line.substr(0, at), false);
    if (note) line = trimmed(line.substr(0, at));
  }
  return line;
}

/// The notation that connects the names, as detected from the first lines.
enum class ArrowDialect : std::uint8_t { none, arrows, angles, colons, mermaid };

// Splits a list such as "dog, cat" at `sign`. Without a separator, it is one name.
TextLines listed_names(std::string_view list, char sign) {
  TextLines out;
  while (!list.empty()) {
    const std::string_view name = trimmed(take_until(list, {&sign, sign == 0 ? 0U : 1U}));
    if (!name.empty()) out.push_back(name);
  }
  return out;
}

bool all_joined(const TextLines& lines, bool angles) {
  return std::all_of(lines.begin(), lines.end(), [angles](std::string_view line) {
    const auto arrow = next_arrow(line, angles);
    return arrow && !trimmed(line.substr(0, arrow->begin)).empty() &&
           !trimmed(line.substr(arrow->end)).empty();
  });
}

// Whether separators occur only after the arrows: "mammal -> dog,cat".
bool have_lists(const TextLines& lines) {
  return all_joined(lines, false) && std::ranges::all_of(lines, [](std::string_view line) {
           const std::size_t first = line.find_first_of("\t,;|");
           return first == std::string_view::npos || ((line[first] == ',' || line[first] == ';') &&
                                                      first > next_arrow(line, false)->begin);
         });
}

// The text after the colon of "animal: mammal, bird" or "animal: [mammal, bird]".
std::string_view behind_colon(std::string_view line) {
  const std::string_view list = trimmed(line.substr(line.find(':') + 1));
  const bool enclosed = list.starts_with('[') && list.ends_with(']');
  return enclosed ? list.substr(1, list.size() - 2) : list;
}

// Returns the separator of the children in "animal: mammal, bird", or 0 if the lines are not such
// lists. Each child must have one parent. If no child is itself a parent, most lines must also list
// several children. This keeps a CSV record such as "Dune: Part Two,Films" from matching.
char colon_list_sign(std::string_view head) {
  const TextLines all = first_lines(head), lines = without_remarks(all, ":");
  std::unordered_set<std::string_view> parents, children;
  std::size_t lists = 0;
  char sign = 0;
  for (const std::string_view line : lines) {
    const std::size_t colon = line.find(':'), first = line.find_first_of("\t,;|\"");
    const bool one = colon != std::string_view::npos && line.find(": ") == colon &&
                     line.find(':', colon + 1) == std::string_view::npos && first > colon;
    if (!one || line[0] == ' ' || !parents.insert(trimmed(line.substr(0, colon))).second) return 0;
    if (first == std::string_view::npos) continue;
    if ((line[first] != ',' && line[first] != ';') || (sign != 0 && sign != line[first])) return 0;
    sign = line[first];
    lists += line.substr(first + 1).starts_with(' ') ? 1 : 0;
  }
  bool linked = false;
  for (const std::string_view line : lines) {
    for (const std::string_view child : listed_names(behind_colon(line), sign)) {
      if (child == trimmed(line.substr(0, line.find(':'))) || !children.insert(child).second)
        return 0;
      linked = linked || parents.contains(child);
    }
  }
  const bool grouped = 2 * lists > lines.size() && lines.size() == all.size();
  return lines.size() > 1 && (linked || grouped) ? sign : '\0';
}

TextLines arrow_lines(std::string_view head) {
  TextLines lines = without_remarks(first_lines(head), "->");
  for (std::string_view& line : lines) line.remove_suffix(line.ends_with(';') ? 1 : 0);
  return lines;
}

PathShape angle_shape(std::string_view head) {
  return path_shape(arrow_lines(head), {.separator = kAngle});
}

ArrowDialect arrow_dialect(std::string_view head) {
  if (begins_mermaid(head)) return ArrowDialect::mermaid;
  const TextLines lines = arrow_lines(head);
  const bool arrows = all_joined(lines, false);
  if (!arrows && colon_list_sign(head) != 0) return ArrowDialect::colons;
  if (lines.empty() || (have_cells(lines) && !have_lists(lines))) return ArrowDialect::none;
  if (arrows) {
    const auto paths = path_dialect(head);
    return paths && next_arrow(paths->separator, false) ? ArrowDialect::none : ArrowDialect::arrows;
  }
  if (!all_joined(lines, true)) return ArrowDialect::none;
  const PathShape shape = angle_shape(head);
  return shape.rises() || shape.chained() ? ArrowDialect::angles : ArrowDialect::none;
}

// Returns whether arrows point to lists, as in "mammal -> dog, cat". This holds if most lines have
// such a list, or if a list item is the tail of another arrow. Otherwise, a text such as "Fish,
// bony" is one name.
bool arrows_lead_to_lists(std::string_view head, char sign) {
  const TextLines lines = without_remarks(first_lines(head), "->");
  std::unordered_set<std::string_view> tails, lists;
  std::size_t listing = 0;  // number of lines with a list
  for (std::string_view line : lines) {
    line.remove_suffix(line.ends_with(';') ? 1 : 0);
    const auto arrow = next_arrow(line, false);
    if (!arrow) return false;
    tails.insert(trimmed(line.substr(0, arrow->begin)));
    const std::string_view rest = trimmed(line.substr(arrow->end));
    if (rest.find(sign) == std::string_view::npos || next_arrow(rest, false)) continue;
    if (!lists.insert(rest).second && sign == ',') return false;  // repeated, so it is one name
    ++listing;
  }
  const auto names_tail = [&](std::string_view list) {
    return std::ranges::any_of(listed_names(list, sign),
                               [&tails](std::string_view name) { return tails.contains(name); });
  };
  return !lists.empty() && (2 * listing >= lines.size() || std::ranges::any_of(lists, names_tail));
}

// The separator of the names after an arrow or a colon; 0 if there is only one name.
char list_sign(ArrowDialect dialect, std::string_view head) {
  if (dialect == ArrowDialect::colons) return colon_list_sign(head);
  for (const char sign : {';', ','}) {
    if (dialect == ArrowDialect::arrows && arrows_lead_to_lists(head, sign)) return sign;
  }
  return 0;
}

// Returns the separator before annotations, normally " : ". It is ": " only if every line has that,
// and some arrow's head is then also the tail of an arrow. This keeps "Star Trek: Voyager" one
// name.
std::string_view remark_joint(std::string_view head) {
  constexpr std::string_view kUsual = " : ";
  constexpr std::string_view kClose = ": ";
  const TextLines lines = without_remarks(first_lines(head), "->");
  std::unordered_set<std::string_view> tails, heads;
  for (const std::string_view line : lines) {
    const auto arrow = next_arrow(line, false);
    const std::string_view remark = remark_of(line, false, kClose);
    if (!arrow || remark.empty() || line.find(kUsual) != std::string_view::npos) return kUsual;
    const std::size_t end = line.size() - remark.size() - kClose.size();
    tails.insert(trimmed(line.substr(0, arrow->begin)));
    heads.insert(trimmed(line.substr(arrow->end, end - arrow->end)));
  }
  const auto is_tail = [&tails](std::string_view name) { return tails.contains(name); };
  return std::ranges::any_of(heads, is_tail) ? kClose : kUsual;
}

class ArrowTable final : public GraphTable {
 public:
  explicit ArrowTable(Opening opening)
      : GraphTable(opening),
        lines_(opening.lines()),
        dialect_(arrow_dialect(lines_.ahead_lines(kHead))),
        list_sign_(list_sign(dialect_, lines_.ahead_lines(kHead))),
        joint_(remark_joint(lines_.ahead_lines(kHead))),
        may_be_paths_(dialect_ == ArrowDialect::angles &&
                      angle_shape(lines_.ahead_lines(kHead)).again == 0) {}

  [[nodiscard]] Ends ends() const noexcept override { return Ends::drawn; }
  [[nodiscard]] bool may_be_paths() const noexcept override { return may_be_paths_; }

 protected:
  bool read() override {
    if (!lines_.next()) return false;
    set_line(lines_.number());
    lines_.check_text();
    const std::string_view line = trimmed(lines_.line());
    if (line.empty()) {
      ++skipped_.blank;
    } else if (dialect_ == ArrowDialect::mermaid) {
      read_statements(line);
    } else if (is_remark(line, "->")) {
      ++skipped_.comments;
    } else if (dialect_ == ArrowDialect::colons) {
      read_children(line);
    } else {
      read_lines(without_arrow_note(line));
    }
    return true;
  }

 private:
  // Reads a line that may have several statements: "dog -> mammal; mammal -> animal".
  void read_lines(std::string_view line) {
    for (std::size_t end = line.find("; "); end != std::string_view::npos; end = line.find("; ")) {
      if (!next_arrow(line.substr(0, end), false) || !next_arrow(line.substr(end), false)) break;
      read_line(line.substr(0, end));
      line = trimmed(line.substr(end + 1));
    }
    read_line(line);
  }

  // Reads "dog -> mammal -> animal : is_a". Edges point from tail to head. "a > b" is read as "b ->
  // a", since that notation puts the parent first.
  void read_line(std::string_view line) {
    const bool angles = dialect_ == ArrowDialect::angles;
    if (line.ends_with(';')) line.remove_suffix(1);
    line = without_mark(line, false);
    const std::string_view relation = remark_of(line, angles, joint_);
    if (!relation.empty()) line.remove_suffix(relation.size() + joint_.size());
    std::optional<Arrow> arrow = next_arrow(line, angles);
    if (!arrow) refuse_line(line, "names joined by an arrow, such as 'a -> b'");
    const auto name_of = [](std::string_view text) { return without_quotes(trimmed(text)); };
    std::string_view last = name_of(line.substr(0, arrow->begin));
    while (arrow) {
      line.remove_prefix(arrow->end);
      const std::optional<Arrow> next = next_arrow(line, angles);
      const std::string_view name = name_of(line.substr(0, next ? next->begin : line.size()));
      if (last.empty() || name.empty()) refuse("an arrow without a name", "one on each side");
      if (arrow->left && arrow->right) refuse("an arrow with two heads", "one head");
      for (const std::string_view one : listed_names(name, list_sign_)) {
        const bool turned = arrow->left || angles;
        add_edge(turned ? one : last, turned ? last : one, relation);
      }
      last = name;
      arrow = next;
    }
  }

  // Reads a parent and its children: "mammal: dog, cat".
  void read_children(std::string_view line) {
    const std::size_t colon = line.find(": ");
    if (colon == 0 || colon == std::string_view::npos) {
      refuse_line(line, "a parent, a colon and its children, such as 'a: b, c'");
    }
    const std::string_view parent = without_mark(line.substr(0, colon), false);
    for (const std::string_view child : listed_names(behind_colon(line), list_sign_)) {
      add_edge(parent, child);
    }
  }

  void read_statements(std::string_view line) {
    using Kind = MermaidLines::Kind;
    const Kind kind = mermaid_.read(line);
    if (kind == Kind::bad) refuse_line(line, "nodes and links of a Mermaid flowchart");
    if (kind == Kind::comment) ++skipped_.comments;
    if (kind == Kind::layout) leave_out("lines on layout");
    for (const MermaidNode& node : mermaid_.nodes()) add_node(node.id, node.label);
    for (const MermaidLink& link : mermaid_.links()) add_edge(link.lower, link.upper, link.text);
  }

  [[noreturn]] void refuse_line(std::string_view line, std::string_view expected) const {
    refuse(spiraltorch::text("'", shown(line), "'"), expected);
  }

  LineReader lines_;
  ArrowDialect dialect_;
  char list_sign_;          // the comma in "mammal -> dog, cat"
  std::string_view joint_;  // the separator before annotations
  bool may_be_paths_;
  MermaidLines mermaid_;
};

}  // namespace

// Detects the arrow format. A few lines such as "Hats > Women" and "Shirts > Women" are not treated
// as arrows, since they may be paths that end in the same name.
bool is_arrows(std::string_view head) {
  constexpr std::size_t kFewLines = 8;
  const ArrowDialect dialect = arrow_dialect(head);
  if (dialect != ArrowDialect::angles) return dialect != ArrowDialect::none;
  const PathShape shape = angle_shape(head);
  return shape.again > 0 || shape.lines > kFewLines;
}

std::unique_ptr<Table> open_arrows(Opening opening) {
  return std::make_unique<ArrowTable>(std::move(opening));
}

}  // namespace spiraltorch::io
