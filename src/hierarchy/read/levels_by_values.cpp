// Rules for tables with one column per level and uninformative titles. Levels are recognised by
// their empty cells, or because each value has one value in the column before.
#include <algorithm>
#include <unordered_set>
#include <utility>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

Columns select_text_columns(const Evidence& e) {
  return e.select_columns([&](std::size_t c) { return !e[c].numbers; });
}

// The column that labels a level's ids, and so is no level itself: "name" beside a unique "code".
std::optional<std::size_t> find_level_label(const Evidence& e, std::size_t id) {
  const bool is_bare_key = e.words[id].is_id() && e.words[id].stem.empty() && e.is_key(id);
  const auto label = is_bare_key ? e.find_label(id) : e.find_paired_label(id);
  return label && e.words[*label].stem == e.words[id].stem ? label : std::nullopt;
}

// Tables of levels usually have a header. The first record is taken for one if no other record
// shares its top level.
void check_level_header(const Evidence& e, TableLayout& layout) {
  const std::size_t top = layout.levels[0].id;
  std::unordered_set<std::string_view> tops;
  for (std::size_t r = 1; r < e.rows(); ++r) tops.insert(e.value(r, top));
  if (tops.contains(e.value(0, top)) || tops.size() + 1 >= e.rows()) return;
  std::vector<std::string> names;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    for (const std::size_t c : {top, layout.levels[1].id}) names.emplace_back(e.value(r, c));
  }
  if (may_be_names(names)) refuse_first_line(e.sample, names[0], names[1]);
  use_first_record_as_header(e, layout);
}

}  // namespace

// Matches tables whose cells are empty where they would repeat the record above: pivot tables, and
// staircases.
Match match_indented_levels(const Evidence& e) {
  if (e.hides_rows()) return match_indented_levels(e.with_all_rows());
  const Columns columns = e.select_columns([&](std::size_t c) {
    return !e[c].numbers && !e.words[c].is_attribute && !e.holds_dates(c);
  });
  if (e.rows() < 2 || columns.size() < 2 || e.words[columns[0]].kind != NameKind::plain) return {};
  // `above` is the column in which the previous record ends.
  std::size_t above = 0, indented = 0, single = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const auto filled = [&](std::size_t c) { return !e.value(r, c).empty(); };
    const auto begin = std::find_if(columns.begin(), columns.end(), filled);
    const auto end = std::find_if_not(begin, columns.end(), filled);
    if (begin == end || std::any_of(end, columns.end(), filled)) return {};
    const auto first = static_cast<std::size_t>(begin - columns.begin());
    if (first > (r == 0 ? 0 : above + 1)) return {};
    above = static_cast<std::size_t>(end - columns.begin()) - 1;
    indented += first > 0 ? 1 : 0;
    single += end - begin == 1 ? 1 : 0;
  }
  const bool one_each = single == e.rows() && indented > 0;
  if (!one_each && (columns.size() < 3 || 2 * indented < e.rows())) return {};
  if (!e.titles.empty() && (!find_referring_columns(e).empty() || find_doubtful_link(e))) return {};
  TableLayout out = level_layout(columns);
  out.fill_down = true;
  const bool second_at_top = !e.value(1, columns[0]).empty();
  if (!one_each && e.maybe_header && second_at_top) use_first_record_as_header(e, out);
  return out;
}

Columns find_level_chain(const Evidence& e, Columns columns) {
  std::ranges::stable_sort(columns, {}, [&](std::size_t c) { return e[c].distinct; });
  Columns longest;
  for (const std::size_t top : columns) {
    Columns chain{top};
    for (const std::size_t c : columns) {
      if (e[c].distinct > e[chain.back()].distinct && e.determines(c, chain.back()))
        chain.push_back(c);
    }
    if (chain.size() > longest.size()) longest = std::move(chain);
  }
  return longest;
}

bool restarts_numbers(const Evidence& e, const std::vector<TableLayout::Level>& levels) {
  const auto shares_number = [&e](const TableLayout::Level& above,
                                  const TableLayout::Level& level) {
    if (!e[level.id].whole) return false;
    const auto numbers = e.map_values(above.id, above.id);
    return e.any_row([&](std::size_t r) {
      const std::string_view own = e.value(r, level.id);
      return has_digit(own) && own != e.value(r, above.id) && numbers.contains(own);
    });
  };
  return std::ranges::adjacent_find(levels, shares_number) != levels.end();
}

// Whether short paths are padded by repeating their last name. Most inner nodes must have such a
// record, since "New York, New York" is a real city.
bool is_padded(const Evidence& e, const std::vector<TableLayout::Level>& levels) {
  const std::size_t last = levels.size() - 1;
  std::unordered_set<std::string_view> above, alone;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    std::size_t end = last;  // where the last name appears first
    while (end > 0 && e.value(r, levels[end - 1].id) == e.value(r, levels[last].id)) --end;
    if (end < last) alone.insert(e.value(r, levels[last].id));
    for (std::size_t i = 0; i < end; ++i) above.insert(e.value(r, levels[i].id));
  }
  const auto both =
      std::ranges::count_if(alone, [&](std::string_view name) { return above.contains(name); });
  const std::size_t fewest =
      above.size() + (levels[last].label ? 0 : 1);  // labels confirm each case
  return both > 0 && 2 * static_cast<std::size_t>(both) >= fewest && !restarts_numbers(e, levels);
}

// Runs before the foreign keys, since a repeated name in padded levels looks like a reference.
Match match_padded_levels(const Evidence& e) {
  const Columns names = select_text_columns(e);
  if (names.size() < 3 || !e.has_equal_cells(names[names.size() - 2], names.back())) return {};
  return find_nested_levels(e, names);
}

Match match_nested_levels(const Evidence& e) {
  Match out = find_nested_levels(e);
  return out && find_doubtful_link(e) ? Match() : out;
}

Match find_nested_levels(const Evidence& e) {
  Columns names = select_text_columns(e);
  if (Match layout = find_nested_levels(e, names)) return layout;
  // Reverse the columns, since generalisation tables put the most specific one first.
  std::reverse(names.begin(), names.end());
  if (e.titles.empty() && e[e.usable[0]].numbers) names.push_back(e.usable[0]);
  Match out = find_nested_levels(e, names);
  if (out && out->skip == 0 && e.titles.empty() && e.sample.columns() == 3) {
    refuse_ambiguous(
        e, "three columns without names, a child, its parent and a remark, or one level each",
        text(e.columns_option({names[2], names[1]}), " for the first, ",
             e.columns_option({names[0], names[1], names[2]}), " for the second"));
  }
  return out;
}

Match find_nested_levels(const Evidence& e, Columns columns) {
  // Drop the columns that are not levels: dates, attributes, labels and further keys. Several
  // columns of unique values name the same things.
  const Columns keys =
      e.select_columns([&](std::size_t c) { return !e[c].numbers && e.is_key(c); });
  std::erase_if(columns, [&](std::size_t c) {
    const bool further_key = e.is_key(c) && (keys.empty() || c != keys[0]);
    return !e.titles.empty() && (further_key || e.holds_dates(c) || e.words[c].is_attribute);
  });
  for (const std::size_t c : Columns(columns)) {
    if (const auto label = find_level_label(e, c)) std::erase(columns, *label);
  }
  const auto is_nearly_key = [&](std::size_t c) { return 100 * e[c].distinct > 97 * e.rows(); };
  if (columns.size() > 3 && !e.is_key(columns.back()) &&
      std::all_of(columns.end() - 2, columns.end(), is_nearly_key)) {
    columns.pop_back();  // like a further key, it is another name of the records
  }
  if (e.rows() < 2 || columns.size() < 3) return {};

  // Each column must determine the one before and share few values with it; one must be finer.
  bool repeats = false;
  for (std::size_t i = 1; i < columns.size(); ++i) {
    if (!e.determines(columns[i], columns[i - 1]) || e.found(columns[i], columns[i - 1]) > 0.2) {
      return {};
    }
    repeats = repeats || !e.determines(columns[i - 1], columns[i]);
  }
  if (!repeats) return {};

  TableLayout out = level_layout(columns);
  for (TableLayout::Level& level : out.levels) level.label = find_level_label(e, level.id);
  out.padded = is_padded(e, out.levels);
  if (e.maybe_header) check_level_header(e, out);
  return out;
}

}  // namespace spiraltorch::read
