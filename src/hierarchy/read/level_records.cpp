#include <algorithm>
#include <string>
#include <unordered_set>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"

// Finds the columns that belong to a table of levels without being titled as levels: the records
// below the last level, their ids and labels, and levels that only some records have.
namespace spiraltorch::read {
namespace {

bool names_records(const Evidence& e, std::size_t c) {
  return !e[c].numbers && 10 * e[c].distinct >= 9 * e.rows() && !e.holds_dates(c) &&
         !e.words[c].is_attribute;
}

bool has_distinct_paths(const Evidence& e, const TableLayout& layout) {
  std::unordered_set<std::string> paths;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    std::string path;
    for (const TableLayout::Level& level : layout.levels) path.append(e.value(r, level.id)) += '\n';
    paths.insert(path);
  }
  return paths.size() == e.rows();
}

// The first unused column for which `holds` is true.
template <class Predicate>
std::optional<std::size_t> find_unused(const Evidence& e, const TableLayout& layout,
                                       Predicate&& holds) {
  const Columns found =
      e.select_columns([&](std::size_t c) { return !layout.uses(c) && holds(c); });
  return found.empty() ? std::nullopt : std::optional(found[0]);
}

std::optional<std::size_t> find_record_id(const Evidence& e, const TableLayout& layout) {
  return find_unused(e, layout, [&](std::size_t c) {
    return e.is_key(c) && (e.titles.empty() ? c == 0 : e.words[c].is_id());
  });
}

bool ends_with_record_codes(const Evidence& e, const TableLayout& layout) {
  const std::size_t last = layout.levels.back().id;
  return e.is_key(last) && (e[last].numbers || e.words[last].is_id());
}

void add_records(const Evidence& e, TableLayout& layout) {
  const auto name = find_unused(e, layout, [&](std::size_t c) {
    return e.words[c].kind == NameKind::label && names_records(e, c);
  });
  const auto id = find_record_id(e, layout);
  TableLayout::Level& last = layout.levels.back();
  if (ends_with_record_codes(e, layout)) {
    if (!last.label) last.label = name ? name : e.find_label(last.id);
    return;
  }
  const bool are_named = name && (id || e.is_key(*name)) && !layout.fill_down &&
                         (e.words[*name].is_name() || e.words[*name].has("title"));
  // A pair like "account code, account name" forms its own level, even if all paths are distinct.
  const auto is_level_name = [&](std::size_t r) {
    return e.value(r, *name) == e.value(r, last.id);
  };
  const bool are_other_things =
      are_named && id && !e.words[*id].stem.empty() && e.words[*id].stem == e.words[*name].stem &&
      e[last.id].filled == e.rows() && 2 * e.count_rows(is_level_name) < e.rows();
  if (has_distinct_paths(e, layout) && !are_other_things) {
    layout.alias = id;
  } else if (are_named) {
    layout.levels.push_back(id ? TableLayout::Level{*id, name} : TableLayout::Level{*name});
  }
}

// Adds partly empty levels, such as the last of "region, sub-region, intermediate region".
void add_optional_levels(const Evidence& e, TableLayout& layout) {
  for (const std::size_t c : e.compared()) {
    if (layout.uses(c) || e[c].numbers || e[c].filled == 0 || e.words[c].is_id()) continue;
    auto& levels = layout.levels;
    const bool is_related = std::ranges::any_of(levels, [&](const TableLayout::Level& level) {
      const std::string& stem = e.words[level.id].stem;
      return !stem.empty() && e.words[c].stem != stem && e.words[c].stem.ends_with(stem);
    });
    const auto below = std::ranges::find_if_not(
        levels, [&](const TableLayout::Level& level) { return e.determines(c, level.id); });
    if (!is_related || below == levels.begin() || e.determines((below - 1)->id, c)) continue;
    if (below == levels.end() || e.determines(below->id, c)) levels.insert(below, {c});
  }
}

}  // namespace

void complete_levels(const Evidence& e, TableLayout& layout) {
  add_records(e, layout);
  if (!layout.fill_down) add_optional_levels(e, layout);
}

void add_record_ids(const Evidence& e, TableLayout& layout) {
  if (ends_with_record_codes(e, layout) || !has_distinct_paths(e, layout)) return;
  layout.alias = find_record_id(e, layout);
}

// NA may be Namibia, so it is a marker only if it occurs below itself or below several parents.
std::string find_missing_level(const Evidence& e, const TableLayout& layout) {
  if (layout.kind != TableLayout::Kind::levels) return {};
  const std::size_t last = layout.levels.back().id, above = layout.levels.end()[-2].id;
  std::unordered_set<std::string_view> parents;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    if (!is_missing_level(e.value(r, last))) continue;
    parents.insert(e.value(r, above));
    if (parents.size() > 1 || (layout.levels.size() > 2 && e.value(r, above) == e.value(r, last)))
      return std::string(e.value(r, last));
  }
  return {};
}

}  // namespace spiraltorch::read
