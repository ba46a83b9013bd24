// Converts a layout to explicit options, for reports and messages. `given_layout` is the inverse.
#include <span>
#include <utility>

#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::read {

std::pair<const char*, Columns> name_layout(const TableLayout& l) {
  using Kind = TableLayout::Kind;
  Columns columns;
  for (const TableLayout::Level& level : l.levels) columns.push_back(level.id);

  switch (l.kind) {
    case Kind::levels:
      if (!l.fill_down || !l.label) return {"levels", columns};
      columns.push_back(*l.label);
      return {"stairs", columns};
    case Kind::paths:
      if (!l.prefix.empty()) {
        columns = l.prefix;
        columns.push_back(l.child);
        return {"prefixed_paths", columns};
      }
      if (!columns.empty()) return {"parent_paths", {l.child, columns[0]}};
      return {"paths", l.alias ? Columns{l.child, *l.alias} : Columns{l.child}};
    case Kind::codes:
      return {"codes", {l.child}};
    case Kind::depth:
      if (l.depth) return {"depth", {*l.depth, l.child}};
      return {"indented", {l.child}};
    case Kind::children:
      return {"children", {l.child}};
    case Kind::lines:
      return {"parent_rows", {l.child, l.parents[0]}};
    case Kind::pairs:
      break;
  }

  // Pairs are a closure, triples or plain edges.
  const std::size_t child = l.by_label ? l.alias.value_or(l.label.value_or(l.child)) : l.child;
  if (l.is_closure)
    return {"closure",
            l.depth ? Columns{child, l.parents[0], *l.depth} : Columns{child, l.parents[0]}};
  columns = l.relation ? Columns{child, *l.relation, l.parents[0]} : Columns{child, l.parents[0]};
  if (l.weight) columns.push_back(*l.weight);
  return {l.relation ? "triples" : "edges", columns};
}

ReadOptions spell_out(const Evidence& e, const TableLayout& layout) {
  using Kind = TableLayout::Kind;
  const Header header = layout.header();
  const bool has_titles = layout.skip > 0 || !e.sample.names().empty();
  const auto column = [&](std::size_t c) {
    return has_titles ? header.column(c) : ReadOptions::Column(static_cast<std::int64_t>(c));
  };

  // Set the layout and its columns. The option `parents` replaces the parent column.
  ReadOptions out = e.options;
  const auto [name, columns] = name_layout(layout);
  // Omit `layout="levels"` where it would make the levels continue into further columns.
  if (!layout.is_closed || has_titles || name != std::string_view("levels")) out.layout = name;
  out.reverse = layout.is_turned;
  out.columns.clear();
  out.parents.clear();
  out.level_labels.clear();
  for (const std::size_t c : columns) out.columns.push_back(column(c));
  if (layout.has_children) std::swap(out.columns[0], out.columns[1]);
  if (layout.is_lenient || layout.parents.size() > 1) {
    const auto parent = out.columns.begin() + (layout.relation ? 2 : 1);
    out.parents = {*parent};
    out.columns.erase(parent);
    for (const std::size_t c : std::span(layout.parents).subspan(1)) {
      out.parents.push_back(column(c));
    }
  }

  // Set the header, and the columns with other roles.
  for (const TableLayout::Level& level : layout.levels) {
    out.level_labels.push_back(level.label ? std::optional(column(*level.label)) : std::nullopt);
  }
  if (layout.skip > 0) out.header = true;
  if (layout.titles.empty() && layout.kind != Kind::paths) out.header = false;
  if ((layout.own_records && !layout.given) || layout.among_records || layout.by_label) {
    out.id = column(layout.child);
  }
  if (layout.id) out.id = column(*layout.id);
  if (layout.label && out.label.empty() && out.layout != "stairs" && !layout.chooses_label)
    out.label = {column(*layout.label)};
  if (!layout.label && layout.kind == Kind::pairs &&
      (e.find_label(layout.child) || layout.by_label)) {
    out.no_label = true;
  }
  if (const auto definition = layout.definition()) out.definition = column(*definition);
  return out;
}

ReadOptions repeating_options(const Evidence& e, const TableLayout& layout, bool has_marks) {
  // Try the plain options first, and then those with `parents`, which also accept missing cells.
  const bool is_pairs = layout.kind == TableLayout::Kind::pairs && !layout.is_closure;
  const bool may_have_gaps = is_pairs && (layout.weight || e[layout.child].filled < e.rows());
  for (TableLayout form = layout;; form.is_lenient = true) {
    try {
      ReadOptions options = spell_out(e, form);
      if (detect_header(e.sample, options).skip != layout.skip) break;
      TableLayout again = layout.is_turned        ? detect_reversed_layout({e.sample, options})
                          : e.skip == layout.skip ? given_layout(e, options)
                                                  : given_layout({e.sample, options}, options);
      if (!has_marks && !layout.own_records) again.own_records = false;
      if (may_have_gaps) (void)read_rows(e.sample, e.sample, again);
      if (have_same_roles(again, layout)) return options;
    } catch (const Error&) {
      if (form.is_lenient) break;
    }
    if (form.is_lenient || !is_pairs) break;
  }
  return e.options;
}

}  // namespace spiraltorch::read
