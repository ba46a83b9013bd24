// Rules for tables with one column per level. Known schemes of titles ("country, city") give the
// levels' order.
#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"

namespace spiraltorch::read {
namespace {

using Levels = std::vector<TableLayout::Level>;
using TitleWords = std::vector<ColumnTitle>;  // one for each column

// The ranks of the levels in each scheme that has them all.
std::vector<std::vector<int>> rank_levels(const TitleWords& words, const Levels& levels) {
  TitleWords some;
  for (const TableLayout::Level& level : levels) some.push_back(words[level.id]);
  return level_ranks(some);
}

// Sorts the levels, root first, by the best-fitting scheme. Empty if no scheme has all the titles.
Levels sort_by_titles(const Evidence& e, const TitleWords& words, const Levels& levels) {
  Levels out;
  int best = -1;
  for (const std::vector<int>& ranks : rank_levels(words, levels)) {
    std::vector<int> rank_of(words.size());
    for (std::size_t i = 0; i < levels.size(); ++i) rank_of[levels[i].id] = ranks[i];
    Levels sorted = levels;
    std::ranges::stable_sort(sorted, {}, [&](const auto& level) { return rank_of[level.id]; });
    // If several schemes fit, as for "city, country, region", the one in column order wins.
    const bool down = std::is_sorted(ranks.begin(), ranks.end());  // as most tables are written
    const bool straight = down || std::is_sorted(ranks.rbegin(), ranks.rend());
    const int fit = (is_chain(e, sorted) ? 4 : 0) + (straight ? 2 : 0) + (down ? 1 : 0);
    if (fit > best) out = std::move(sorted);
    best = std::max(best, fit);
  }
  return out;
}

// Sorts the levels, root first, by their values. Empty if the columns are not nested.
Levels sort_by_values(const Evidence& e, Levels levels) {
  const auto numbers = [&](const auto& level) { return e[level.label.value_or(level.id)].numbers; };
  if (std::ranges::any_of(levels, numbers)) return {};  // "order_id, product_id"
  const auto key = [&](const auto& level) {
    return e.is_key(level.id) || (level.label && e.is_key(*level.label));
  };
  if (std::ranges::all_of(levels, key)) return {};  // "section, topic"
  // In a small table such as "name, team, city", nesting may be a coincidence.
  const auto names_records = [&](std::size_t c) {
    return e.is_key(c) && !e[c].numbers && !e.words[c].is_attribute;
  };
  if (std::ranges::none_of(levels, key) && e.any_column(names_records)) return {};
  if (is_chain(e, levels)) return levels;
  std::ranges::stable_sort(levels, {}, [&](const auto& level) { return e[level.id].distinct; });
  return is_chain(e, levels) ? levels : Levels();
}

// Whether two consecutive non-empty values are equal. Such a column repeats its value in every
// record, rather than once per group.
bool repeats_above(const Evidence& e, std::size_t column) {
  std::string_view above;
  return e.any_value(column, [&](std::string_view value) {
    return !value.empty() && std::exchange(above, value) == value;
  });
}

// Arranges columns into levels. Columns with the same stem are the id and the label of one level.
Match arrange_levels(const Evidence& e, const TitleWords& words, const Columns& columns) {
  Levels levels;
  for (const std::size_t c : columns) {
    const auto twin = std::ranges::find_if(levels, [&](const TableLayout::Level& level) {
      return words[level.id].stem == words[c].stem && words[level.id].number == words[c].number;
    });
    if (twin == levels.end()) {
      levels.push_back({c, {}});
    } else if (!twin->label) {
      *twin = words[c].is_id() ? TableLayout::Level{c, twin->id} : TableLayout::Level{twin->id, c};
    }
  }
  if (levels.size() < 2) return {};
  TableLayout out{.kind = TableLayout::Kind::levels, .levels = sort_by_titles(e, words, levels)};
  if (out.levels.empty()) out.levels = sort_by_values(e, levels);
  if (out.levels.empty()) return {};
  out.padded = is_padded(e, out.levels);
  out.fill_down = fills_down(e, out.levels[0].id);
  return out;
}

// Detects "class, subclass" whose classes are subclasses in other rows: these are edges of a tree
// of any depth.
Match find_recursive_pairs(const Evidence& e, const Levels& levels) {
  if (levels.size() != 2) return {};
  const std::size_t parent = levels[0].id, child = levels[1].id;
  if (e.found(parent, child) < 0.5 && e.found(child, parent) < 0.5) return {};
  if (refers_elsewhere(e, {child, parent}) || refers_elsewhere(e, {parent, child})) return {};
  const bool child_first = parent < child && rank_levels(e.words, levels).empty();  // "item, class"
  return labelled_pair_layout(e, child_first ? Link{parent, child} : Link{child, parent});
}

// Extends the known levels by columns with unknown titles, as in "Land, Bundesland, Gemeinde". A
// column that is one-to-one with a level, such as a country's code, is not a level.
Match find_further_levels(const Evidence& e, const Levels& known) {
  // Collect the known levels, and the other columns of names.
  Columns names, above, below;
  for (const TableLayout::Level& level : known) above.push_back(level.id);
  for (const std::size_t c : e.compared()) {
    const bool level = contains(above, c);
    const bool other = e[c].numbers || e.words[c].is_id() || e.words[c].word.starts_with("desc") ||
                       !e.is_filled(c);  // remarks
    const auto is_paired = [&](std::size_t id) { return e.is_one_to_one(c, id); };
    if (!level && (other || std::ranges::any_of(above, is_paired))) continue;
    names.push_back(c);
    if (e.words[c].kind == NameKind::label && e.is_key(c) && below.empty() && !level) below = {c};
  }
  if (names.size() <= above.size()) return {};

  // Try these columns as levels in four orders.
  const Columns reversed(names.rbegin(), names.rend());
  below.insert(below.begin(), above.begin(), above.end());  // "name, department, team"
  // Drop flags such as "developed / developing", with fewer values than the levels to their left.
  Columns unflagged = names;
  std::erase_if(unflagged, [&](std::size_t c) {
    return c > std::ranges::max(above) && e[c].distinct < e[above.back()].distinct;
  });

  // Take the first order that nests, adds a level, and keeps the known ones in their order.
  for (const Columns& columns : {names, reversed, below, unflagged}) {
    Match path = find_nested_levels(e, columns);
    if (!path || path->levels.size() <= known.size()) continue;
    auto at = path->levels.begin();
    const bool all = std::ranges::all_of(known, [&](const auto& level) {
      at = std::find_if(at, path->levels.end(), [&](const auto& l) { return l.id == level.id; });
      if (at != path->levels.end()) at->label = level.label;
      return at != path->levels.end();
    });
    if (all) return path;
  }
  return {};
}

}  // namespace

bool is_chain(const Evidence& e, const Levels& levels) {
  // Ids may restart under each parent, so the labels count too.
  const auto breaks = [&](auto& above, auto& below) {
    return !e.determines(below.id, above.id) &&
           !(below.label && e.determines(*below.label, above.id));
  };
  return std::ranges::adjacent_find(levels, breaks) == levels.end();
}

bool fills_down(const Evidence& e, std::size_t top) {
  return e[top].filled < e.rows() && !repeats_above(e, top);
}

// Matches titles such as "grandparent, parent, child" as levels, if no parent is another record's
// child.
Match match_generations(const Evidence& e) {
  if (e.parents_refer || e.parents.empty()) return {};
  TitleWords words = e.words;
  const Columns columns = e.select_columns([&](std::size_t c) {
    const Role role = words[c].role;
    return role == Role::parent || role == Role::child || role == Role::level;
  });
  for (const std::size_t c : columns) {
    if (words[c].role != Role::level && words[c].kind == NameKind::plain)
      words[c].stem = words[c].word;
  }
  if (columns.size() < 3 || rank_levels(words, level_layout(columns).levels).empty()) return {};
  return arrange_levels(e, words, columns);
}

// Matches titles in any language that differ only in consecutive numbers. Unlike "image1, image2",
// the columns must nest, and the first must repeat.
Match match_numbered_levels(const Evidence& e) {
  const bool takes_header = e.maybe_header && resembles_header(e.sample);
  std::map<std::string, std::map<int, std::size_t>> series;  // the columns by stem and number
  for (const std::size_t c : e.compared()) {
    std::string stem(takes_header ? e.sample.value(0, c) : e.title(c)), number;
    std::ranges::copy_if(stem, std::back_inserter(number), is_digit);
    std::erase_if(stem, is_digit);
    if (number.size() == 1 && has_letter(stem) && !e[c].numbers) series[stem][number[0]] = c;
  }

  for (const auto& [stem, columns] : series) {
    const int span = columns.rbegin()->first - columns.begin()->first + 1;
    if (span < 2 || std::cmp_not_equal(span, columns.size())) continue;
    TableLayout out{.kind = TableLayout::Kind::levels};
    for (const auto& [number, c] : columns) out.levels.push_back({c});
    const std::size_t top = out.levels[0].id, second = out.levels[1].id;
    if (2 * e[top].distinct > e.rows() + (takes_header ? 1 : 0) ||
        e[top].distinct >= e[second].distinct)
      continue;
    out.fill_down = fills_down(e, top);
    if (takes_header) use_first_record_as_header(e, out);
    if (is_chain(e, out.levels) && e.found(top, second) < 0.5) return out;
    if (span == 2) continue;  // "word1, word2" may be edges
    apply_roles(e, e.options, out);
    refuse_readings(
        e.sample, "the titles are numbered like levels, but many names recur under several parents",
        {{"read them as levels", spell_out(e, out)}});
  }
  return {};
}

Match match_level_columns(const Evidence& e) {
  Match out = arrange_levels(e, e.words, e.levels);
  if (!out) return {};
  if (Match pairs = find_recursive_pairs(e, out->levels)) return pairs;
  Match longer = find_further_levels(e, out->levels);
  // Below levels with ids, several further columns of text may be translations of one level.
  const bool may_translate = longer && longer->levels.size() > out->levels.size() + 1 &&
                             e.words[out->levels.back().id].is_id();
  return longer && !may_translate ? longer : out;
}

}  // namespace spiraltorch::read
