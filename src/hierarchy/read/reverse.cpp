// Implements the option `reverse`, which reverses a table's edges. The option originally meant "the
// parent comes first", so it changes nothing if the parent column already precedes the child
// column.
#include <algorithm>
#include <string>
#include <utility>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/readers.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether a column has cells that are only supported in a parent column: lists and root marks.
bool has_lists_or_marks(const Evidence& e, std::size_t column) {
  return e.any_row([&](std::size_t r) {
    const std::string_view value = e.value(r, column);
    return value.empty() || value == "-1" || is_missing_value(value) ||
           !has_letter_or_digit(value) || value.find_first_of("|;") != std::string_view::npos ||
           e.sample.cell(e.record(r), column).kind == io::Cell::Kind::nested;
  });
}

// Whether the order of the columns can determine which end is the parent.
bool has_column_order(const ReadOptions& options) {
  return options.parents.empty() &&
         (!options.layout || io::is_listed("edges levels triples", *options.layout));
}

// Whether each level subdivides the one before, so that they cannot be meant the other way round.
bool branch_downwards(const Evidence& e, const std::vector<TableLayout::Level>& levels) {
  return levels.size() > 1 && !e.determines(levels[0].id, levels[1].id) && is_chain(e, levels);
}

// Whether the table must be read as it is, and its edges reversed afterwards. Otherwise its columns
// are swapped, which numbers the nodes as `columns=` does.
bool needs_turning(const Evidence& e, const TableLayout& layout) {
  if (!has_column_order(e.options)) return true;
  if (layout.kind == TableLayout::Kind::levels && layout.fill_down && match_stairs(e)) return true;
  if (has_parents_first(layout)) return false;
  if (layout.kind == TableLayout::Kind::levels) {
    const bool is_leftwards =
        std::ranges::is_sorted(layout.levels, std::greater(), &TableLayout::Level::id);
    return branch_downwards(e, layout.levels) || (!layout.given && !is_leftwards);
  }

  if (layout.kind == TableLayout::Kind::pairs) {
    if (layout.has_children || layout.is_closure || means_children(e.title(layout.child)))
      return true;
    if (e.options.id) return layout.child != layout.parents[0];
    // Lists or root marks in the child column show that it holds the parents, so swap the columns.
    if (has_lists_or_marks(e, layout.child)) return false;
    return has_lists_or_marks(e, layout.parents[0]) || e.is_key(layout.child) ||
           layout.own_records || layout.parents.size() > 1 || layout.by_label ||
           layout.among_records;
  }

  // Codes or paths that mostly repeat in the first column are the parents of the second.
  const bool are_groups =
      layout.kind == TableLayout::Kind::codes || layout.kind == TableLayout::Kind::paths;
  return !are_groups || e.usable.size() < 2 || layout.child != e.usable[0] ||
         e.is_nearly_key(layout.child);
}

}  // namespace

bool has_parents_first(const TableLayout& layout) {
  if (layout.given) return false;
  if (layout.kind == TableLayout::Kind::levels) {
    return std::ranges::is_sorted(layout.levels, {}, &TableLayout::Level::id);
  }
  if (layout.kind != TableLayout::Kind::pairs) return layout.kind == TableLayout::Kind::children;
  return (layout.parents[0] < layout.child) != layout.has_children;
}

TableLayout detect_reversed_layout(const Evidence& e) {
  ReadOptions options = e.options;
  options.reverse = false;
  const Evidence plain(e.sample, options);
  TableLayout layout;
  try {
    layout = detect_layout(plain);
  } catch (const FormatError&) {
    if (!has_column_order(options)) throw;
    return detect_layout(e);  // `reverse` may decide an ambiguous table
  }

  if (needs_turning(plain, layout)) {
    layout.is_turned = true;
    layout.by_position = false;
    return layout;
  }
  TableLayout out = layout.has_children || layout.is_closure ? layout : detect_layout(e);
  // Paths cannot be reversed by reordering columns.
  out.is_turned = out.kind == TableLayout::Kind::paths;
  if (has_parents_first(layout) && has_parents_first(out) &&
      std::ranges::any_of(e.words, &ColumnTitle::known)) {
    layout.is_turned = true;
    out.reverse_warning =
        "reverse has no effect, because the parents come first already. To turn the edges round, "
        "pass " +
        python_arguments(spell_out(plain, layout));
  }
  return out;
}

}  // namespace spiraltorch::read
