#include <algorithm>
#include <string>
#include <unordered_set>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"

// Finds the columns that belong to a table of levels without being titled as levels: the records
// below the last level, their ids and labels, and levels that only some records have.
namespace spiraltorch::read {
namespace {

// "0111" beside "011".
bool extends_codes(const Evidence& e, std::size_t low, std::size_t high) {
  return has_digit(e.value(0, high)) && e.value(0, low).size() > e.value(0, high).size() &&
         !e.any_row([&](std::size_t r) { return !e.value(r, low).starts_with(e.value(r, high)); });
}

// Whether each value of `low` has one value of `high`, among the records that have both.
bool is_nested_in(const Evidence& e, std::size_t low, std::size_t high) {
  const auto above = e.map_values(low, high);
  const std::size_t others = e.count_rows([&](std::size_t r) {
    return !e.value(r, low).empty() && above.at(e.value(r, low)) != e.value(r, high);
  });
  return 20 * others <= e[low].filled;
}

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

void add_records(const Evidence& e, TableLayout& layout) {
  const auto name = find_unused(e, layout, [&](std::size_t c) {
    return e.words[c].form == NameKind::label && names_records(e, c);
  });
  const auto id = find_unused(e, layout, [&](std::size_t c) {
    return e.is_key(c) && (e.titles.empty() ? c == 0 : e.words[c].form == NameKind::id);
  });
  TableLayout::Level& last = layout.levels.back();
  const bool is_code = e[last.id].numbers || e.words[last.id].form == NameKind::id;
  if (e.is_key(last.id) && is_code) {
    if (!last.label) last.label = name;
  } else if (has_distinct_paths(e, layout)) {
    layout.alias = id;
  } else if (name && !layout.fill_down &&
             (e.words[*name].is_name() || e.words[*name].has("title"))) {
    layout.levels.push_back(id ? TableLayout::Level{*id, name} : TableLayout::Level{*name});
  }
}

// "Region, sub-region, intermediate region", the last often empty.
void add_optional_levels(const Evidence& e, TableLayout& layout) {
  for (const std::size_t c : e.compared()) {
    if (layout.uses(c) || e[c].numbers || e[c].filled == 0 || e.words[c].form == NameKind::id)
      continue;
    auto& levels = layout.levels;
    const bool is_related = std::ranges::any_of(levels, [&](const TableLayout::Level& level) {
      const std::string& stem = e.words[level.id].stem;
      return !stem.empty() && e.words[c].stem != stem && e.words[c].stem.ends_with(stem);
    });
    const auto below = std::ranges::find_if_not(
        levels, [&](const TableLayout::Level& level) { return is_nested_in(e, c, level.id); });
    if (!is_related || below == levels.begin() || is_nested_in(e, (below - 1)->id, c)) continue;
    if (below == levels.end() || is_nested_in(e, below->id, c)) levels.insert(below, {c});
  }
}

}  // namespace

void complete_levels(const Evidence& e, TableLayout& layout) {
  add_records(e, layout);
  if (!layout.fill_down) add_optional_levels(e, layout);
}

Columns find_level_chain(const Evidence& e, bool titled) {
  Columns columns = e.compared();
  std::erase_if(columns, [&](std::size_t c) {
    return !e.is_filled(c) || e[c].distinct < 2 || e.words[c].is_attribute || e.holds_dates(c);
  });
  std::ranges::stable_sort(columns, {}, [&](std::size_t c) { return e[c].distinct; });
  const auto is_group = [&](std::size_t c) {
    return !e[c].numbers && !names_records(e, c) && (!titled || e.words[c].is_thing);
  };
  std::vector<Columns> chains;  // the longest that ends in each column
  Columns best;
  for (const std::size_t low : columns) {
    Columns chain;
    for (const Columns& above : chains) {
      const std::size_t high = above.back();
      if (above.size() <= chain.size() || e[high].distinct == e[low].distinct) continue;
      const bool groups =
          is_group(high) &&
          (is_group(low) || (e.words[low].is_thing && e[low].whole && !e.is_key(low)));
      if (extends_codes(e, low, high) || (groups && is_nested_in(e, low, high))) chain = above;
    }
    chain.push_back(low);
    if (chain.size() > best.size()) best = chain;
    chains.push_back(std::move(chain));
  }
  if (best.size() < 2) return {};
  if (e.is_key(best.back())) return best;
  // Of several columns that name the records, one with blanks is no code.
  const Columns names = e.select_columns([&](std::size_t c) { return names_records(e, c); });
  const auto phrases = std::ranges::find_if(names, [&](std::size_t c) {
    return e.any_value(c, [](std::string_view v) { return v.find(' ') != std::string_view::npos; });
  });
  if (!names.empty()) best.push_back(phrases != names.end() ? *phrases : names[0]);
  return best;
}

Match match_level_chain(const Evidence& e) {
  const Columns chain = e.titles.empty() ? Columns() : find_level_chain(e, true);
  return chain.size() < 3 || find_doubtful_link(e) ? Match() : level_layout(chain);
}

}  // namespace spiraltorch::read
