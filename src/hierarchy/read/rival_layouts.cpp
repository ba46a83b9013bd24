// Suggests an alternative reading if the parent column is supported by its title or by its values,
// but not by both. The alternative is the hierarchy that the titles of the other columns give.
#include <algorithm>
#include <array>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/reading_search.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether at least half of the parents have a record of their own, in the whole table. Two columns
// that repeat the same few values, such as Yes and No, name no records.
bool parents_have_records(const Evidence& e, const TableLayout& layout,
                          const HierarchyBuilder& result) {
  if (!e.is_nearly_key(layout.child) && e[layout.child].distinct <= e[layout.parents[0]].distinct)
    return false;

  std::vector<bool> has_record(at(result.names().size()), false), is_parent(has_record);
  for (const std::int32_t root : result.trace().roots) has_record[at(root)] = true;
  for (Edge edge : result.edges()) {
    if (layout.is_turned) std::swap(edge.child, edge.parent);
    has_record[at(edge.child)] = is_parent[at(edge.parent)] = true;
  }

  std::int64_t with_record = 0, without_record = 0;
  for (std::size_t node = 0; node < is_parent.size(); ++node) {
    if (is_parent[node]) ++(has_record[node] ? with_record : without_record);
  }
  return with_record >= without_record;
}

// Whether a title is like "manager email", which identifies a manager's record as an id would.
bool is_address_of_parent(const ColumnTitle& title) {
  constexpr std::string_view kAddress = "email";
  const std::string_view word = title.word;
  return word.ends_with(kAddress) &&
         parse_title(word.substr(0, word.size() - kAddress.size())).role == Role::parent;
}

// Whether the column titles support a layout. A column of Yes and No never holds parents, whatever
// its title. Codes under a title such as "source" are one end of an edge.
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
Match detect_without_parents(const Evidence& e, TableLayout layout) try {
  Columns hidden;
  do {
    hidden.insert(hidden.end(), layout.parents.begin(), layout.parents.end());
    const std::size_t parent = layout.parents[0];
    for (const std::size_t c : e.usable) {  // "parent name" beside "parent id"
      const bool is_twin = contains(e.parents, c) || e.find_label(parent) == c;
      if (is_twin && e.is_one_to_one(c, parent)) hidden.push_back(c);
    }
    layout = detect_layout(Evidence(e.sample, e.options, {.hidden = hidden}));
  } while (layout.kind == TableLayout::Kind::pairs && !is_titled(e, layout));
  // Read the sample as a test, since a detected layout is checked more strictly than a given one.
  (void)read_rows(e.sample, e.sample, layout);
  const bool is_inverted = !layout.parents.empty() && !layout.has_children &&
                           e[layout.parents[0]].distinct > e[layout.child].distinct;
  return is_titled(e, layout) && !is_inverted ? Match(layout) : Match();
} catch (const Error&) {
  return {};
}

// Returns a layout that groups padded codes by columns such as "account type", if there are any.
// Such groups are an alternative because padding is inferred from values alone: "1100 Debtors" need
// not be a kind of "1000 Cash".
Match find_groups_of_codes(const Evidence& e, const TableLayout& layout) {
  const Columns groups = e.select_columns([&](std::size_t c) {
    const auto is_title = [&](const char* end) { return e.words[c].word.ends_with(end); };
    return std::ranges::any_of(std::array{"type", "category", "class", "group"}, is_title) &&
           !layout.uses(c) && e.is_filled(c) && e[c].distinct > 1 && 2 * e[c].distinct <= e.rows();
  });
  if (groups.empty() || !code_tree_of(e, layout.child).is_padded) return {};
  TableLayout out = level_layout(find_level_chain(e, groups));
  out.levels.push_back({layout.child, layout.label});
  return out;
}

}  // namespace

bool offer_rival(ReadingSearch& search) {
  const TableLayout& layout = *search.layout;
  const Evidence& e = search.e;
  const bool has_codes = layout.kind == TableLayout::Kind::codes;
  if ((layout.kind != TableLayout::Kind::pairs && !has_codes) || layout.has_children ||
      e.titles.empty()) {
    return false;
  }

  // A column of parents needs no check if its title and its values agree.
  const std::size_t parent = has_codes ? layout.child : layout.parents[0];
  const Role role = e.words[parent].role;
  const bool has_title = role == Role::parent || is_address_of_parent(e.words[parent]);
  const bool has_records = has_codes || parents_have_records(e, layout, *search.result);
  if (has_title && (has_records || e.states(layout.child, Role::child))) return false;
  // The column was correctly read as a level.
  if (role == Role::level && !has_records) return false;

  ReadOptions options = e.options;
  options.reverse = false;
  const Evidence plain(e.sample, options);
  Match rival = has_codes ? find_groups_of_codes(e, layout) : detect_without_parents(plain, layout);
  if (!rival) return false;
  rival->skip = layout.skip;
  rival->titles = e.titles;

  const bool is_other =
      search.offer(spell_out(plain, *rival), text(e.describe(parent), " gives the parents by ",
                                                  has_title ? "its title" : "its values",
                                                  " alone, and the titles of other columns give "
                                                  "another hierarchy. To read that one, pass "));
  // Chance rarely leads from every record to the same root over several levels.
  const Shape shape = shape_of(*search.result);
  const bool is_tree = shape.roots == 1 && !shape.is_flat() && e.is_nearly_key(layout.child);
  search.is_grave = is_other && (has_codes || !is_tree);
  return is_other;
}

}  // namespace spiraltorch::read
