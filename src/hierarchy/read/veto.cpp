// Checks a detected layout: its nodes must be names rather than values, and its edges must not form
// a cycle or a chain unless a title identifies the parents.
#include <algorithm>
#include <unordered_set>

#include "base/small_letters.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/readers.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether more than 80% of a column's values, without the missing ones, have a property.
template <class Predicate>
bool mostly(const Evidence& e, std::size_t column, const Predicate& holds) {
  const auto is_name = [&](std::size_t r) { return holds_name(e.value(r, column)); };
  const auto fits = [&](std::size_t r) { return is_name(r) && holds(e.value(r, column)); };
  return 5 * e.count_rows(fits) > 4 * e.count_rows(is_name);
}

// Whether a value is a quantity such as "4.2", "-3", "$1,200", "51%" or "1991-2014", rather than a
// code such as "01.1" or "1.2.3".
bool is_quantity(std::string_view value) {
  constexpr std::size_t kYears = 9;
  if (value.size() == kYears && value[4] == '-') {
    return is_whole(value.substr(0, 4)) && (value[5] == '1' || value[5] == '2') && value[0] < '3';
  }
  std::string number(value);
  std::erase_if(number, [](char c) { return c == ',' || c == '$' || c == '%' || c == '+'; });
  return is_number(number) && !(number.size() > 1 && number[0] == '0' && is_digit(number[1]));
}

// Whether nearly all decimals count up from .1, as the numbers of sections do.
bool are_section_numbers(const Evidence& e, std::size_t column) {
  std::unordered_set<std::string_view> all;
  for (std::size_t r = 0; r < e.rows(); ++r) all.insert(e.value(r, column));
  const auto follows = [&all](std::string_view value) {
    const std::size_t point = value.find('.');
    if (point == std::string_view::npos) return true;
    return all.contains(text(value.substr(0, point), ".1")) && value[0] != '0';
  };
  return 10 * all.size() >= 9 * e.rows() && std::ranges::all_of(all, follows);
}

// What a column of nodes holds instead of names; empty if it may hold names.
std::string_view find_value_type(const Evidence& e, const TableLayout& layout, std::size_t c) {
  if (holds_booleans(e, c)) return "Booleans";
  const ColumnTitle& title = e.words[c];
  const bool is_coded = title.is_id() || title.role != Role::none || title.has("wbs") ||
                        title.has("cod") || title.has("digit") || title.word == "account";
  if (is_coded) return {};
  if (mostly(e, c, is_date)) return "dates";
  if (!mostly(e, c, is_quantity)) return {};
  const bool are_integers = e[c].whole;
  bool are_names = are_integers;
  if (layout.kind == TableLayout::Kind::codes) {
    const bool are_unique = 100 * e[c].distinct >= 97 * e[c].filled;
    are_names = e.titles.empty() || (are_integers ? are_unique : are_section_numbers(e, c));
  } else if (layout.kind == TableLayout::Kind::pairs && !are_integers) {
    are_names = e.found(layout.parents[0], layout.child) >= 0.5 || !e.any_row([&](std::size_t r) {
      return !e.value(r, layout.child).starts_with(e.value(r, layout.parents[0]));
    });
  }
  return are_names ? "" : "measurements";
}

bool has_parent_title(const Evidence& e, const TableLayout& layout) {
  return layout.has_children ||
         (!layout.parents.empty() && e.words[layout.parents[0]].role == Role::parent);
}

// Roots outnumber leaves exactly if there are more distinct parents than children. A title of
// parents settles the direction, unless no parent ever repeats, while the children do.
void check_direction(const Evidence& e, const TableLayout& layout) {
  constexpr std::size_t kFewestEdges = 3;
  const std::size_t child = layout.child, parent = layout.parents[0];
  if (e.rows() < kFewestEdges || e[parent].distinct <= e[child].distinct) return;
  const bool defies_title = e.is_key(parent) && e.rows() > kShortTable &&
                            layout.parents.size() == 1 && !e.states(child, Role::child) &&
                            !e.words[parent].is_dependency;
  if (layout.direction_stated && !defies_title) return;
  ReadOptions kept = layout.header().options_for({child, parent}), turned = kept;
  turned.reverse = true;
  std::vector<PlausibleReading> readings{
      {text("take the parents from ", e.describe(child)), turned},
      {text("take them from ", e.describe(parent)), kept}};
  if (e.maybe_header && resembles_header(e.sample)) {
    turned.header = kept.header = true;
    readings.insert(readings.begin(), {{readings[0].purpose + ", below a header", turned},
                                       {readings[1].purpose + ", below a header", kept}});
  }
  refuse_detected(e,
                  text("the table may be upside down: with the parents in ", e.describe(parent),
                       ", it has more roots than leaves"),
                  readings);
}

}  // namespace

bool counts_like_depths(const Evidence& e, std::size_t column) {
  const auto falls = [&](std::size_t r) {
    return r > 0 && e.small_number(r, column) < e.small_number(r - 1, column);
  };
  return e.any_row(falls) && !e.any_row([&](std::size_t r) {
    const auto own = e.small_number(r, column),
               before = e.small_number(r - (r > 0 ? 1 : 0), column);
    return !own || !before || *own > *before + 1 || own < e.small_number(0, column);
  });
}

void check_values(const Evidence& e, const TableLayout& layout) {
  if (layout.kind == TableLayout::Kind::pairs) {
    const std::size_t parent = layout.parents[0];
    if (layout.has_children || layout.is_closure) return;
    if (layout.relations == 0 && !e.options.reverse) check_direction(e, layout);
    if (!layout.by_values || !counts_like_depths(e, parent)) return;
    TableLayout depths = layout;
    depths.kind = TableLayout::Kind::depth;
    depths.depth = parent;
    depths.own_records = false;
    refuse_readings(
        e.sample,
        text("the table is ambiguous: ", e.describe(parent), " may hold parents or depths"),
        {{"read parents", spell_out(e, layout)}, {"read depths", spell_out(e, depths)}});
  }
  const auto has_gap = [&](std::size_t r) {
    const auto is_empty = [&](const TableLayout::Level& level) {
      return e.value(r, level.id).empty();
    };
    return !std::ranges::is_sorted(layout.levels, {}, is_empty);
  };
  if (!layout.by_values || !e.any_row(has_gap)) return;
  refuse_detected(e,
                  "no title says which columns hold the hierarchy. They nest like levels, but some "
                  "paths have gaps, so they may also hold children and parents (columns=)",
                  {{"read them as levels", spell_out(e, layout)}});
}

bool holds_booleans(const Evidence& e, std::size_t column) {
  const bool letters = e[column].distinct == 2 && e.rows() > kShortTable;
  return mostly(e, column, [letters](std::string_view value) {
    const std::string word = small_letters(value);
    return io::is_listed("true false yes no wahr falsch vrai faux ja nein oui non", word) ||
           (letters && io::is_listed("y n t f", word));
  });
}

std::string find_type_fault(const Evidence& e, const TableLayout& layout) {
  if (has_parent_title(e, layout) || layout.kind == TableLayout::Kind::lines || layout.is_verbatim)
    return {};
  Columns nodes = layout.parents;
  for (const TableLayout::Level& level : layout.levels) nodes.push_back(level.id);
  if (layout.kind != TableLayout::Kind::levels) nodes.push_back(layout.child);
  for (const std::size_t c : nodes) {
    const std::string_view type = find_value_type(e, layout, c);
    if (!type.empty()) return text(e.describe(c), " holds ", type, ", not names");
  }
  return {};
}

std::string find_shape_fault(const Evidence& e, const TableLayout& layout,
                             const Hierarchy& result) {
  // Skip the check for a bare list of edges (weights and relations allowed), which is unambiguous.
  const bool is_edge_list = e.titles.empty() && e.sample.columns() <= 3;
  if (layout.kind != TableLayout::Kind::pairs || is_edge_list || layout.relations != 0 ||
      has_parent_title(e, layout) || e.words[layout.child].role == Role::child) {
    return {};
  }
  constexpr std::int64_t kLongChain = 8;
  const std::optional<std::int64_t> depth = result.report().depth;
  if (depth && (*depth <= kLongChain || 2 * *depth <= result.size())) return {};
  return text(e.describe(layout.child), " and ", e.describe(layout.parents[0]), " form a ",
              depth ? "chain" : "cycle");
}

}  // namespace spiraltorch::read
