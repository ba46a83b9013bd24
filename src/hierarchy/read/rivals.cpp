// The check of a parent column for which only its title or only its values speak: do the titles of
// the other columns give another hierarchy? It warns and names the options of both readings, but
// changes nothing.
#include <algorithm>
#include <set>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::read {
namespace {

// An edge as its record gave it.
Edge unturned(Edge edge, const TableLayout& layout) {
  if (layout.is_turned) std::swap(edge.child, edge.parent);
  return edge;
}

// Whether at least half of the parents have a record of their own, in the whole table. Two columns
// that repeat the same few values, such as Yes and No, name no records.
bool parents_have_records(const Evidence& e, const TableLayout& layout,
                          const HierarchyBuilder& result) {
  if (!e.is_nearly_key(layout.child) && e[layout.child].distinct <= e[layout.parents[0]].distinct)
    return false;

  std::vector<bool> has_record(at(result.names().size()), false), is_parent(has_record);
  for (const std::int32_t root : result.trace().roots) has_record[at(root)] = true;
  for (const Edge& edge : result.edges()) {
    const Edge given = unturned(edge, layout);
    has_record[at(given.child)] = is_parent[at(given.parent)] = true;
  }

  std::int64_t with_record = 0, without_record = 0;
  for (std::size_t node = 0; node < is_parent.size(); ++node) {
    if (is_parent[node]) ++(has_record[node] ? with_record : without_record);
  }
  return with_record >= without_record;
}

// "Manager email", which names a manager's record as an id would.
bool is_address_of_parent(const ColumnTitle& title) {
  constexpr std::string_view kAddress = "email";
  const std::string_view word = title.word;
  return word.ends_with(kAddress) &&
         parse_title(word.substr(0, word.size() - kAddress.size())).role == Role::parent;
}

// Whether titles support a layout. Yes and No are no parents, whatever their title, and codes under
// a title such as "source" are one end of an edge.
bool is_titled(const Evidence& e, const TableLayout& layout) {
  if (layout.kind == TableLayout::Kind::codes) return e.words[layout.child].role != Role::child;
  if (layout.kind != TableLayout::Kind::pairs) {
    const auto names_groups = [&](const auto& level) { return e.words[level.id].is_thing; };
    return !layout.by_values || std::ranges::any_of(layout.levels, names_groups);
  }
  const std::size_t parent = layout.parents[0];
  const bool has_title = e.states(parent, Role::parent) || e.states(parent, Role::level);
  return layout.has_children || (has_title && !holds_booleans(e, parent));
}

// Detects the table again without the columns of parents, until titles support the result.
// FormatError if the other columns are no hierarchy.
TableLayout detect_rival(const Evidence& e, TableLayout layout) {
  Columns hidden;
  do {
    hidden.insert(hidden.end(), layout.parents.begin(), layout.parents.end());
    const std::size_t parent = layout.parents[0];
    for (const std::size_t c : e.usable) {  // "parent name" beside "parent id"
      const bool is_twin = contains(e.parents, c) || e.find_label(parent) == c;
      if (is_twin && e.is_one_to_one(c, parent)) hidden.push_back(c);
    }
    layout = detect_layout(Evidence(e.sample, e.options, hidden));
  } while (layout.kind == TableLayout::Kind::pairs && !is_titled(e, layout));
  layout.titles = e.titles;
  return layout;
}

// Whether the rival has an edge that the result lacks. One may name by ids what the other names by
// labels.
bool has_other_edges(const HierarchyBuilder& rival, const TableLayout& layout,
                     const HierarchyBuilder& result) {
  const auto labels = [](const HierarchyBuilder& tree, const Edge& edge) {
    return std::pair<std::string_view, std::string_view>(tree.names().label(edge.child),
                                                         tree.names().label(edge.parent));
  };
  std::set<std::pair<std::string_view, std::string_view>> others;
  for (const Edge& edge : rival.edges()) others.insert(labels(rival, edge));
  for (const Edge& edge : result.edges()) others.erase(labels(result, unturned(edge, layout)));
  return !others.empty();
}

// The options of the rival reading, tried on the first records; empty if there is none.
std::string find_rival_options(const Evidence& e, const TableLayout& layout,
                               const HierarchyBuilder& result) try {
  ReadOptions options = e.options;
  options.reverse = false;
  const Evidence plain(e.sample, options);
  const TableLayout rival = detect_rival(plain, layout);
  if (!is_titled(e, rival) ||
      !has_other_edges(read_rows(e.sample, e.sample, rival), layout, result))
    return {};
  return python_arguments(spell_out(plain, rival));
} catch (const Error&) {
  return {};
}

}  // namespace

bool warn_of_rival(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  if (layout.kind != TableLayout::Kind::pairs || layout.has_children || e.titles.empty())
    return false;
  const std::size_t parent = layout.parents[0];
  const Role role = e.words[parent].role;
  const bool has_title = role == Role::parent || is_address_of_parent(e.words[parent]);
  const bool has_records = parents_have_records(e, layout, result);
  if (has_title && (has_records || e.states(layout.child, Role::child))) return false;
  if (role == Role::level && !has_records) return false;  // it was read as the level that it is
  const std::string rival = find_rival_options(e, layout, result);
  if (rival.empty()) return false;

  // A reading with rows that lack their child may have no options that repeat it.
  const ReadOptions& own = result.report().options;
  const std::string keep = own.layout ? ". To keep this one, pass " + python_arguments(own) : "";
  result.add_warning("the parents were taken from ", e.describe(parent), " by ",
                     has_title ? "its title" : "its values",
                     " alone, and the titles of other columns give another hierarchy", keep,
                     ". For the other, pass ", rival);
  return true;
}

}  // namespace spiraltorch::read
