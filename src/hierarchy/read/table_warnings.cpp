// The warnings about a table whose layout was detected. They change no reading.
#include <algorithm>

#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/reading_search.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {
namespace {

// Warns of records whose only names are in columns that were not read.
void warn_of_skipped_rows(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  std::size_t skipped = 0;
  std::optional<std::size_t> example;
  for (std::size_t r = layout.skip - std::min(layout.skip, e.skip); r < e.rows(); ++r) {
    const Columns filled = e.select_columns([&](std::size_t c) { return !e.value(r, c).empty(); });
    const auto name =
        std::ranges::find_if(filled, [&](std::size_t c) { return has_letter(e.value(r, c)); });
    if (name == filled.end() || std::ranges::any_of(filled, [&](auto c) { return layout.uses(c); }))
      continue;
    ++skipped;
    example = example.value_or(*name);
  }
  if (skipped > 1 && 20 * skipped >= e.rows() && !layout.unused(e.sample.columns()).empty()) {
    result.add_warning(
        skipped, " of the first ", e.rows(),
        " rows were skipped, since their names are in columns that were not read, such as ",
        layout.header().describe(*example), ". To include it, add it to columns=");
  }
}

// Warns of rows that name no node, such as a continuation row, or a new concept without an id.
void warn_of_rows_without_id(const Evidence& e, const TableLayout& layout,
                             HierarchyBuilder& result) {
  if (layout.kind != TableLayout::Kind::pairs || layout.concept_columns.empty()) return;
  const std::size_t count = e.count_rows([&](std::size_t r) {
    const auto is_filled = [&](const ConceptColumn& c) { return !e.value(r, c.column).empty(); };
    const bool has_label = layout.label && !e.value(r, *layout.label).empty();
    return e.value(r, layout.child).empty() &&
           (has_label || std::ranges::any_of(layout.concept_columns, is_filled));
  });
  if (count == 0) return;
  result.add_warning(count, " of the first ", e.rows(),
                     " rows have texts but were skipped: fill in ", e.describe(layout.child));
}

// Warns of lists with an unexpected separator, which would silently become one synonym.
void warn_of_unsplit_lists(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  for (const ConceptColumn& column : layout.concept_columns) {
    if (column.property->role != TextRole::alternative || column.separator != '|') continue;
    const auto cells_with = [&](char sign) {
      return e.count_rows([&](std::size_t r) {
        return e.value(r, column.column).find(sign) != std::string_view::npos;
      });
    };
    if (cells_with('|') > 0 || 4 * cells_with(';') <= e[column.column].filled) continue;
    result.add_warning(
        "each cell of ", e.describe(column.column),
        " is read as one name. If ';' separates names, add (separator=\";\") to the title");
  }
}

}  // namespace

void warn_of_table(const Evidence& e, const TableLayout& layout, HierarchyBuilder& result) {
  // Search for other readings that explain more of the table.
  ReadingSearch search{e, &layout, &result};
  if (!offer_rival(search) && layout.by_values) {
    const ReadOptions& own = result.report().options;
    const bool is_link = layout.kind == TableLayout::Kind::pairs && layout.parents.size() == 1;
    result.add_warning(
        "no column name says which columns hold the hierarchy, so they were chosen by their "
        "values alone: check the result, and confirm it with ",
        own.columns.empty() ? "columns=" : python_arguments(own),
        is_link ? advise_further_parents(e, {layout.child, layout.parents[0]}) : "");
  }
  offer_omitted_columns(search);
  for (const std::string& advice : search.advice) result.add_warning(advice);

  // Warn of problems that no option remedies.
  if (search.advice.empty()) warn_of_skipped_rows(e, layout, result);
  warn_of_rows_without_id(e, layout, result);
  warn_of_unsplit_lists(e, layout, result);

  // Warn if the edges form a transitive closure. With one record per node, require several cases.
  if (layout.kind != TableLayout::Kind::pairs || layout.is_closure) return;
  if (!is_transitive_closure(result, e.is_key(layout.child) ? 3 : 1)) return;
  const Header header = layout.header();
  const ReadOptions options{
      .columns = {header.column(layout.child), header.column(layout.parents[0])},
      .layout = "closure"};
  result.add_warning(
      "the edges are a transitive closure, so every ancestor became a parent. For the direct "
      "edges, pass ",
      python_arguments(options));
}

}  // namespace spiraltorch::read
