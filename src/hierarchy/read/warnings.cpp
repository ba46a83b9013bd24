#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Checks on a hierarchy that was read: names that differ only in case or spacing, a
// shape that suggests swapped columns, a first edge that may be a header, and parents that no
// record names.
namespace spiraltorch::read {
namespace {

// Warns of names such as "ANN" and "Ann". To avoid false alarms, one must be a root, or the two
// must be siblings.
void warn_of_spellings(HierarchyBuilder& builder) {
  constexpr std::int64_t kMostSiblings = 1'000'000;  // nodes; with more, only roots are compared
  const NodeNames& names = builder.names();
  std::vector<std::int32_t> parents(at(names.size()), -1), firsts;
  for (const Edge& e : builder.edges()) parents[at(e.child)] = e.parent;
  NameTable folded;
  for (const bool roots : {true, false}) {
    for (std::int32_t i = 0; i < names.size(); ++i) {
      if ((parents[at(i)] < 0) != roots || !has_letter(names[i])) continue;
      check_interrupt();
      const std::string key = io::without_case_and_spaces(names[i]);
      const std::int32_t known = folded.find(key);
      if (known < 0 && (roots || names.size() <= kMostSiblings)) {
        (void)folded.add(key);
        firsts.push_back(i);
      }
      if (known < 0) continue;
      const std::int32_t other = firsts[at(known)];
      if (parents[at(other)] >= 0 && parents[at(other)] != parents[at(i)]) continue;
      builder.report().warnings.push_back(io::describe_spellings(names[other], names[i], "nodes"));
      return;
    }
  }
}

void warn_of_shape(const Shape& shape, std::string_view remedy, HierarchyReport& report) {
  if (shape.is_inverted()) {
    report.warnings.push_back(text(shape.roots, " of ", shape.nodes, " nodes are roots and ",
                                   shape.leaves, " are leaves: is it upside down? ", remedy));
  } else if (shape.is_scattered()) {
    report.warnings.push_back(
        text(shape.roots, " of ", shape.nodes,
             " nodes are roots: is it torn apart? The columns of children and "
             "parents may use different names, or be others"));
  }
}

// The number at a name's end: "2" for "E-2", "0002" and "Ann (2)".
std::string_view trailing_number(std::string_view name) {
  if (name.ends_with(')')) name.remove_suffix(1);
  std::size_t begin = name.size();
  while (begin > 0 && is_digit(name[begin - 1])) --begin;
  name.remove_prefix(begin);
  return name.substr(std::min(name.find_first_not_of('0'), name.size()));
}

// A name without its case, its spaces and its leading zeros.
std::string loosely(std::string_view name) {
  return is_whole(name) ? std::string(trailing_number(name)) : io::without_case_and_spaces(name);
}

// Whether most parents end in the number of a record, as "E-2" does for "2", or "2" for "E-2".
bool end_in_numbers_of_records(const HierarchyBuilder& builder) {
  const NodeNames& names = builder.names();
  std::unordered_set<std::string_view> whole, numbered;
  for (const Edge& e : builder.edges()) {
    (is_whole(names[e.child]) ? whole : numbered).insert(trailing_number(names[e.child]));
  }
  const auto meant = std::ranges::count_if(builder.edges(), [&](const Edge& e) {
    const std::string_view number = trailing_number(names[e.parent]);
    return !number.empty() &&
           (whole.contains(number) || (is_whole(names[e.parent]) && numbered.contains(number)));
  });
  return 2 * meant > std::ssize(builder.edges());
}

}  // namespace

bool may_be_names(const std::vector<std::string>& names) {
  constexpr std::ptrdiff_t kTitles = 2;
  const auto none = [&](char first, char last) {
    const auto begins = [=](const std::string& name) {
      return !name.empty() && name[0] >= first && name[0] <= last;
    };
    return std::all_of(names.begin(), names.begin() + kTitles, begins) &&
           std::none_of(names.begin() + kTitles, names.end(), begins);
  };
  const bool are_titles = parse_title(names[0]).is_generic && parse_title(names[1]).is_generic;
  return !are_titles && !none('a', 'z') && !none('A', 'Z');
}

void refuse_first_line(const io::Table& source, std::string_view first, std::string_view second) {
  refuse_readings(
      source,
      text("the table is ambiguous: its first line, with '", shown(first), "' and '", shown(second),
           "', may name the columns or nodes"),
      {{"read it as a header", {.header = true}}, {"read it as nodes", {.header = false}}});
}

std::string find_false_root(const HierarchyBuilder& builder, const RowlessParents& rules) {
  // Find the parents without a row. One that has a label is described well enough.
  const NodeNames& names = builder.names();
  std::vector<bool> has_row(at(names.size())), is_parent(has_row);
  for (const Edge& e : builder.edges()) has_row[at(e.child)] = is_parent[at(e.parent)] = true;
  const std::vector<std::int32_t>& roots = builder.trace().roots;
  const bool has_listed_tree = std::ranges::any_of(
      roots, [&](std::int32_t root) { return is_parent[at(root)] && !has_row[at(root)]; });
  for (const std::int32_t root : roots) has_row[at(root)] = true;
  for (const std::int32_t childless : builder.roots()) has_row[at(childless)] = true;
  std::vector<std::string> rowless;
  for (std::int32_t node = 0; node < names.size(); ++node) {
    if (!has_row[at(node)] && names.label(node) == names[node]) rowless.push_back(names[node]);
  }
  if (rowless.empty()) return {};

  // If the table lists its roots, or other parents have rows, such a parent may be another spelling
  // of an id or a label.
  const bool are_all_rowless = std::ranges::count(is_parent, true) == std::ssize(rowless);
  std::unordered_map<std::string, std::string_view> spellings;
  for (const std::string& parent : rowless) spellings.emplace(loosely(parent), parent);
  for (std::int32_t node = 0; node < names.size() && !(roots.empty() && are_all_rowless); ++node) {
    check_interrupt();
    for (const std::string* own : {&names[node], &names.label(node)}) {
      const auto like = has_row[at(node)] ? spellings.find(loosely(*own)) : spellings.end();
      if (like == spellings.end()) continue;
      return text("no record has the parent '", shown(like->second),
                  "' as its id, but it matches '", shown(*own),
                  own == &names[node] ? "'" : text("', the label of '", shown(names[node]), "'"),
                  ". Correct the cell if that is meant");
    }
  }

  // Otherwise its row is missing, or all parents are written in another way than the records.
  const bool are_misspelt = rules.among_records && are_all_rowless &&
                            (!roots.empty() || end_in_numbers_of_records(builder));
  if (rules.may_be_names && !are_misspelt) {
    std::erase_if(rowless,
                  [&](const std::string& name) { return !rules.may_be_ids || !has_digit(name); });
  }
  if (rowless.empty() || !(has_listed_tree || are_misspelt)) return {};
  return text("some parents have no record: ", shown_names(rowless),
              ". Add their rows, or write the parents as the records are written");
}

Shape shape_of(const HierarchyBuilder& builder) {
  constexpr unsigned char kHasParent = 1, kHasChild = 2;
  std::vector<unsigned char> sides(at(builder.names().size()), 0);
  for (const Edge& e : builder.edges()) {
    sides[at(e.child)] |= kHasParent;
    sides[at(e.parent)] |= kHasChild;
  }
  const std::int64_t isolated = std::ranges::count(sides, 0);
  return {std::ssize(sides), isolated + std::ranges::count(sides, kHasChild),
          isolated + std::ranges::count(sides, kHasParent), isolated};
}

std::string find_unrelated_columns(const HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  const NodeNames& names = builder.names();
  const bool is_flat = shape.is_flat() && shape.nodes >= Shape::kSmall;
  const auto measures = std::ranges::count_if(builder.edges(), [&](const Edge& e) {
    const std::string &child = names[e.child], &parent = names[e.parent];
    return is_number(parent) && !child.starts_with(parent) &&
           (!is_whole(parent) || (is_flat && 5 * shape.roots > shape.nodes));
  });
  if (2 * measures > std::ssize(builder.edges())) {
    return text("the parents would be numbers such as ", shown(names[builder.edges()[0].parent]),
                ": this may be a table of measurements, and no hierarchy");
  }
  if (!is_flat || 3 * shape.roots <= shape.nodes || shape.is_scattered()) return {};
  return text("the result would be a flat forest of ", shape.roots,
              " small trees: the columns may be ids and labels, and no hierarchy");
}

std::string find_stray_root(const HierarchyBuilder& builder) {
  const auto has_first = [](const Edge& e) { return e.child == 0 || e.parent == 0; };
  if (shape_of(builder).isolated != 1 || std::ranges::any_of(builder.edges(), has_first)) return {};
  return text("the first name, '", shown(builder.names()[0]),
              "', is the only one without an edge, so it may be a header");
}

std::string find_rising_paths(const HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  const NodeNames& names = builder.names();
  if (shape.roots != shape.leaves || shape.isolated > 0 || !names.has_labels()) return {};
  std::vector<bool> is_parent(at(shape.nodes), false);
  for (const Edge& e : builder.edges()) is_parent[at(e.parent)] = true;
  std::unordered_set<std::string_view> ends;
  for (const Edge& e : builder.edges()) {
    if (is_parent[at(e.child)] || ends.insert(names.label(e.child)).second) continue;
    return text("the lines may lead upwards: as paths, they put '", shown(names.label(e.child)),
                "' below '", shown(names.label(e.parent)), "' and below other roots");
  }
  return {};
}

std::string find_key_among_items(const HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  if (shape.is_flat() || 3 * shape.inner() > shape.roots) return {};
  std::vector<bool> is_key(at(shape.nodes), false);
  for (const Edge& e : builder.edges()) is_key[at(e.parent)] = true;
  const Edge& both =
      *std::ranges::find_if(builder.edges(), [&](auto& e) { return is_key[at(e.child)]; });
  return text("'", shown(builder.names()[both.child]), "' is a key and an item of '",
              shown(builder.names()[both.parent]), "', which may be one node or two");
}

void warn_of_childless_roots(HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  if (shape.isolated < 2) return;
  builder.add_warning(shape.isolated, " of ", shape.roots,
                      " roots have no children: their column may hold two levels");
}

void add_warnings(HierarchyBuilder& builder, std::string_view remedy) {
  warn_of_spellings(builder);
  warn_of_shape(shape_of(builder), remedy, builder.report());
}

}  // namespace spiraltorch::read
