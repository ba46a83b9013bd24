#include <algorithm>
#include <unordered_set>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "hierarchy/statements.hpp"
#include "io/spellings.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Checks on a hierarchy that was read: names that differ only in white space or Unicode form, a
// shape that suggests swapped columns, a first edge that may be a header, and parents that no
// record names.
namespace spiraltorch::read {
namespace {

// A name with single spaces between its words, and none around it.
std::string collapse_spaces(std::string_view name) {
  std::string out;
  for (name = stripped(name); !name.empty();) {
    const std::string_view rest = stripped(name);
    if (rest.size() < name.size()) out.push_back(' ');
    name = rest;
    const std::size_t length = std::clamp<std::size_t>(utf8_length(name[0]), 1, name.size());
    out.append(name.substr(0, length));
    name.remove_prefix(length);
  }
  return out;
}

// Whether a name has white space at an end, twice in a row, or of another kind than a space.
bool has_odd_space(std::string_view name) {
  bool blank = true;
  char before = 0;
  for (const char c : name) {
    const bool odd = (c == '\xA0' && before == '\xC2') || static_cast<unsigned char>(c) < ' ';
    if (odd || (blank && c == ' ')) return true;
    blank = c == ' ';
    before = c;
  }
  return blank;
}

void warn_of_look_alikes(const NodeNames& names, HierarchyReport& report) {
  std::int64_t pairs = 0;
  std::string first;
  const auto compare = [&](const std::string& name, const std::string& like) {
    if (like == name || names.find(like) < 0) return;
    if (pairs++ == 0) first = text("'", shown(name), "' and '", shown(like), "'");
  };
  for (const std::string& name : names.names()) {
    check_interrupt();
    if (has_odd_space(name)) compare(name, collapse_spaces(name));
    if (may_compose(name)) compare(name, composed(name));
  }
  if (pairs == 0) return;
  report.warnings.push_back(text(pairs, pairs == 1 ? " name differs" : " names differ",
                                 " from another only in white space or Unicode form: ", first));
}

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

void warn_of_added_nodes(HierarchyBuilder& builder, std::string_view kind,
                         std::vector<std::string> missing,
                         const std::vector<std::string>& referring) {
  if (missing.empty()) return;
  sort_distinct(missing);
  builder.add_warning(kind, " without a row were added as nodes: ", shown_names(missing),
                      ". Add their rows, or correct those of ", shown_names(referring));
}

}  // namespace

bool is_written_alike(const std::vector<std::string>& names) {
  constexpr std::ptrdiff_t kTitles = 2;
  const auto none = [&](char first, char last) {
    const auto begins = [=](const std::string& name) {
      return !name.empty() && name[0] >= first && name[0] <= last;
    };
    return std::all_of(names.begin(), names.begin() + kTitles, begins) &&
           std::none_of(names.begin() + kTitles, names.end(), begins);
  };
  return !none('a', 'z') && !none('A', 'Z');
}

FirstEdge classify_first_edge(const std::vector<Edge>& edges,
                              const std::vector<std::int32_t>& roots, std::size_t nodes) {
  if (edges.size() < 2 || edges.size() + roots.size() < 3) return FirstEdge::linked;
  std::vector<unsigned char> links(nodes, 0);
  const auto link = [&](std::int32_t node) {
    links[at(node)] = static_cast<unsigned char>(std::min(links[at(node)] + 1, 2));
  };
  for (const Edge& e : edges) {
    link(e.child);
    link(e.parent);
  }
  for (const std::int32_t root : roots) link(root);
  const auto alone = [&](const Edge& e) { return links[at(e.child)] + links[at(e.parent)] == 2; };
  if (!alone(edges[0])) return FirstEdge::linked;
  return std::any_of(edges.begin() + 1, edges.end(), alone) ? FirstEdge::one_of_several
                                                            : FirstEdge::alone;
}

std::string parent_without_record(const HierarchyBuilder& builder) {
  const std::vector<Edge>& edges = builder.edges();
  if (edges.empty()) return {};
  const std::vector<std::string>& names = builder.names().names();
  std::vector<bool> recorded(names.size(), false);
  for (const Edge& e : edges) recorded[at(e.child)] = true;
  for (const std::int32_t root : builder.roots()) recorded[at(root)] = true;
  const auto known = [&](const Edge& e) { return recorded[at(e.parent)]; };
  if (std::any_of(edges.begin(), edges.end(), known)) return {};
  if (!builder.roots().empty()) return names[at(edges[0].parent)];
  // A parent without a record may be a group. It may also be a record's id in another spelling, if
  // either the parent or the id is a bare number.
  std::unordered_set<std::string_view> whole, numbered;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (recorded[i]) (is_whole(names[i]) ? whole : numbered).insert(trailing_number(names[i]));
  }
  const auto means_record = [&](const Edge& e) {
    const std::string& parent = names[at(e.parent)];
    const std::string_view number = trailing_number(parent);
    return !number.empty() &&
           (whole.contains(number) || (is_whole(parent) && numbered.contains(number)));
  };
  const auto meant = std::count_if(edges.begin(), edges.end(), means_record);
  return 2 * meant > std::ssize(edges) ? names[at(edges[0].parent)] : std::string{};
}

void warn_of_missing_rows(HierarchyBuilder& builder, const TableLayout& layout,
                          MissingRows* later) {
  // Only tables that lead from children to parents can supply each other's rows.
  const bool is_deferred = later != nullptr && !layout.has_children && !layout.is_turned;
  if (is_deferred) {
    for (const std::int32_t root : builder.roots()) later->roots.insert(builder.names()[root]);
  }

  // Missing rows are normal for roots in a list of edges, and for references in an export.
  const bool is_written = layout.label && layout.header().title(*layout.label) == "label";
  const bool lists_roots = (is_written || layout.has_children) && !builder.roots().empty();
  if (layout.parent_label || layout.relation || !(lists_roots || layout.has_statements())) return;
  std::vector<bool> has_row(at(builder.names().size()), false);
  for (const Edge& e : builder.edges()) has_row[at(e.child)] = true;
  for (const std::int32_t root : builder.roots()) has_row[at(root)] = true;

  std::vector<std::string> missing, referring;
  bool has_inner_rows = lists_roots;
  for (const Edge& e : builder.edges()) {
    has_inner_rows = has_inner_rows || has_row[at(e.parent)];
    if (has_row[at(e.parent)]) continue;
    referring.push_back(builder.names()[e.child]);
    missing.push_back(builder.names()[e.parent]);
  }
  if (!has_inner_rows) return;
  if (is_deferred) {
    later->parents.insert(later->parents.end(), missing.begin(), missing.end());
    later->children.insert(later->children.end(), referring.begin(), referring.end());
  } else {
    warn_of_added_nodes(builder, layout.has_children ? "children" : "parents", missing, referring);
  }
}

void warn_of_missing_rows(HierarchyBuilder& joined, const MissingRows& collected) {
  const NodeNames& names = joined.names();
  std::vector<bool> has_parent(at(names.size()), false);
  for (const Edge& e : joined.edges()) has_parent[at(e.child)] = true;
  std::vector<std::string> missing, referring;
  for (std::size_t i = 0; i < collected.parents.size(); ++i) {
    const std::string& name = collected.parents[i];
    const std::int32_t node = collected.roots.contains(name) ? -1 : names.find(name);
    if (node < 0 || has_parent[at(node)] || names.label(node) != name) continue;
    missing.push_back(name);
    referring.push_back(collected.children[i]);
  }
  warn_of_added_nodes(joined, "parents", missing, referring);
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

void warn_of_unrelated_columns(HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  const NodeNames& names = builder.names();
  const bool is_flat = shape.is_flat() && shape.nodes >= Shape::kSmall;
  const auto measures = std::ranges::count_if(builder.edges(), [&](const Edge& e) {
    const std::string &child = names[e.child], &parent = names[e.parent];
    return is_number(parent) && !child.starts_with(parent) &&
           (!is_whole(parent) || (is_flat && 5 * shape.roots > shape.nodes));
  });
  if (2 * measures > std::ssize(builder.edges())) {
    builder.add_warning("the parents are numbers such as ", shown(names[builder.edges()[0].parent]),
                        ": this may be a table of measurements, and no hierarchy");
  } else if (is_flat && 3 * shape.roots > shape.nodes && !shape.is_scattered()) {
    builder.add_warning("the result is a flat forest of ", shape.roots,
                        " small trees: the columns may be ids and labels, and no hierarchy");
  }
}

void warn_of_stray_root(HierarchyBuilder& builder) {
  const auto has_first = [](const Edge& e) { return e.child == 0 || e.parent == 0; };
  if (shape_of(builder).isolated != 1 || std::ranges::any_of(builder.edges(), has_first)) return;
  builder.add_warning("the first name, '", shown(builder.names()[0]),
                      "', is the only node without an edge: remove its line if it is a header");
}

void warn_of_rising_paths(HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  const NodeNames& names = builder.names();
  if (shape.roots != shape.leaves || shape.isolated > 0 || !names.has_labels()) return;
  std::vector<bool> is_parent(at(shape.nodes), false);
  for (const Edge& e : builder.edges()) is_parent[at(e.parent)] = true;
  std::unordered_set<std::string_view> ends;
  for (const Edge& e : builder.edges()) {
    if (is_parent[at(e.child)] || ends.insert(names.label(e.child)).second) continue;
    return builder.add_warning(
        "paths are read from the root down, so '", shown(names.label(e.child)), "' is below '",
        shown(names.label(e.parent)),
        "' and below other roots. If it is their parent, pass format='arrows'");
  }
}

void warn_of_keys_among_items(HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  if (shape.is_flat() || 3 * shape.inner() > shape.roots) return;
  std::vector<bool> is_key(at(shape.nodes), false);
  for (const Edge& e : builder.edges()) is_key[at(e.parent)] = true;
  const Edge& both =
      *std::ranges::find_if(builder.edges(), [&](auto& e) { return is_key[at(e.child)]; });
  builder.add_warning(
      "'", shown(builder.names()[both.child]), "' is a key and an item of '",
      shown(builder.names()[both.parent]),
      "', so equal names are read as one node: rename one of them if the lists are two levels");
}

void warn_of_childless_roots(HierarchyBuilder& builder) {
  const Shape shape = shape_of(builder);
  if (shape.isolated < 2) return;
  builder.add_warning(shape.isolated, " of ", shape.roots,
                      " roots have no children: their column may hold two levels");
}

void add_warnings(HierarchyBuilder& builder, std::string_view remedy) {
  const std::size_t before = builder.report().warnings.size();
  warn_of_look_alikes(builder.names(), builder.report());
  if (builder.report().warnings.size() == before) warn_of_spellings(builder);
  warn_of_shape(shape_of(builder), remedy, builder.report());
}

}  // namespace spiraltorch::read
