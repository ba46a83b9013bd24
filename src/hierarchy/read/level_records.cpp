#include <algorithm>
#include <cstdint>
#include <string>
#include <unordered_set>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"

// Finds the columns that belong to a table of levels without being titled as levels: the records
// below the last level, their ids and labels, and levels that only some records have.
namespace spiraltorch::read {
namespace {

// Whether the codes of `low` extend those of `high`, as "0111" extends "011".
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

bool is_same_level(const Evidence& e, std::size_t one, std::size_t other) {
  return is_nested_in(e, one, other) && is_nested_in(e, other, one);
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
        levels, [&](const TableLayout::Level& level) { return is_nested_in(e, c, level.id); });
    if (!is_related || below == levels.begin() || is_nested_in(e, (below - 1)->id, c)) continue;
    if (below == levels.end() || is_nested_in(e, below->id, c)) levels.insert(below, {c});
  }
}

// Returns the columns that may be levels, from the fewest distinct values to the most. A column
// that only repeats an id column to its left is not a separate level.
Columns find_level_candidates(const Evidence& e) {
  const Columns ids = e.select_columns([&](std::size_t c) { return e.words[c].is_id(); });
  Columns columns = e.compared();
  std::erase_if(columns, [&](std::size_t c) {
    const auto is_its_id = [&](std::size_t id) { return id < c && is_same_level(e, c, id); };
    return !e.is_filled(c) || e[c].distinct < 2 || e.words[c].is_attribute || e.holds_dates(c) ||
           std::ranges::any_of(ids, is_its_id);
  });
  std::ranges::stable_sort(columns, {}, [&](std::size_t c) { return e[c].distinct; });
  return columns;
}

// Whether a column names groups of records. With `titled`, its title must also suggest groups.
bool is_group(const Evidence& e, std::size_t c, bool titled) {
  const bool is_named = !e[c].numbers && (!titled || e.words[c].is_id());
  return !names_records(e, c) && !e.is_key(c) && (is_named || e.words[c].is_thing);
}

// Whether `low` is a finer level than `high`: it divides its groups, or extends its codes.
bool is_finer(const Evidence& e, std::size_t low, std::size_t high, bool titled) {
  if (is_nested_in(e, high, low)) return false;
  const bool is_level = is_group(e, low, titled) || (contains(e.levels, low) && !e[high].numbers);
  const bool divides = is_group(e, high, titled) && is_level && is_nested_in(e, low, high);
  return divides || extends_codes(e, low, high);
}

// Returns the longest sequence of candidates in which each is one level below the one before. Of
// equally long sequences, the first is returned.
Columns find_longest_chain(const Evidence& e, const Columns& candidates, bool titled) {
  std::vector<Columns> chains;  // the longest chain that ends in each column
  for (const std::size_t low : candidates) {
    Columns chain;
    for (const Columns& above : chains) {
      if (above.size() > chain.size() && is_finer(e, low, above.back(), titled)) chain = above;
    }
    chain.push_back(low);
    chains.push_back(std::move(chain));
  }
  return chains.empty() ? Columns() : *std::ranges::max_element(chains, {}, std::ranges::size);
}

// The kinds of values by which a column can name the records, from worst to best.
enum class RecordNaming : std::uint8_t { none, words, phrases, ids };

RecordNaming record_naming(const Evidence& e, std::size_t c) {
  if (e.words[c].is_id() && e.is_key(c)) return RecordNaming::ids;
  if (!names_records(e, c)) return RecordNaming::none;
  const auto has_blank = [](std::string_view v) { return v.find(' ') != std::string_view::npos; };
  return e.any_value(c, has_blank) ? RecordNaming::phrases : RecordNaming::words;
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

Columns find_level_chain(const Evidence& e, bool titled) {
  const Columns candidates = find_level_candidates(e);
  Columns chain = find_longest_chain(e, candidates, titled);
  if (chain.size() < 2) return {};

  // Unless the last level is unique, the column that best names the records ends the chain.
  const auto naming = [&](std::size_t c) { return record_naming(e, c); };
  const std::size_t records = std::ranges::max(candidates, {}, naming);
  if (!e.is_key(chain.back()) && naming(records) != RecordNaming::none) chain.push_back(records);
  return chain;
}

Match match_level_chain(const Evidence& e) {
  const Columns chain = e.titles.empty() ? Columns() : find_level_chain(e, true);
  const bool is_titled = std::ranges::all_of(chain, [&](auto c) { return contains(e.levels, c); });
  if (chain.size() < (is_titled ? 2 : 3) || find_doubtful_link(e)) return {};
  TableLayout out = level_layout(chain);
  for (TableLayout::Level& level : out.levels) {
    const auto is_word = [](std::string_view v) { return !v.empty() && !has_digit(v); };
    if (e.any_value(level.id, is_word)) continue;
    level.label = find_unused(e, out, [&](std::size_t c) {
      const bool is_records = e.is_key(level.id) && 2 * e[c].distinct > e.rows();
      return !has_digit(e.value(0, c)) && (is_records || is_same_level(e, c, level.id));
    });
  }
  return out;
}

Match find_levels_above(const Evidence& e, const Link& link) {
  const Columns above = e.select_columns([&](std::size_t c) {
    return e.words[c].is_thing && !e[c].numbers && e.is_filled(c) &&
           e[c].distinct < e[link.parent].distinct && is_nested_in(e, link.parent, c);
  });
  if (above.empty()) return {};
  return level_layout({std::ranges::max(above, {}, [&](auto c) { return e[c].distinct; }),
                       link.parent, link.child});
}

}  // namespace spiraltorch::read
