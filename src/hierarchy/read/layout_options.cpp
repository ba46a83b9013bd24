// The options that spell a layout out, for reports and messages. `given_layout` is their inverse.
#include <utility>

#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::read {
namespace {

using Kind = TableLayout::Kind;

// The name of a layout and its columns, as `given_layout` takes them.
std::pair<const char*, Columns> name_layout(const TableLayout& l) {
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
  if (l.relation) return {"triples", {child, *l.relation, l.parents[0]}};
  return {"edges",
          l.weight ? Columns{child, l.parents[0], *l.weight} : Columns{child, l.parents[0]}};
}

}  // namespace

ReadOptions spell_out(const Evidence& e, const TableLayout& layout) {
  const Header header = layout.header();
  const bool has_titles = layout.skip > 0 || !e.sample.names().empty();
  const auto column = [&](std::size_t c) {
    return has_titles ? header.column(c) : ReadOptions::Column(static_cast<std::int64_t>(c));
  };
  ReadOptions out = e.options;
  const auto [name, columns] = name_layout(layout);
  out.layout = name;
  out.reverse = layout.is_turned;
  out.columns.clear();
  out.level_labels.clear();
  for (const std::size_t c : columns) out.columns.push_back(column(c));
  if (layout.has_children) std::swap(out.columns[0], out.columns[1]);
  for (const TableLayout::Level& level : layout.levels) {
    out.level_labels.push_back(level.label ? std::optional(column(*level.label)) : std::nullopt);
  }
  if (layout.skip > 0) out.header = true;
  if (layout.titles.empty() && layout.kind != Kind::paths) out.header = false;
  if (layout.own_records || layout.among_records) out.id = column(layout.child);
  if (layout.label && out.label.empty() && out.layout != "stairs" && !layout.chooses_label)
    out.label = {column(*layout.label)};
  if (!layout.label && layout.kind == Kind::pairs && e.find_label(layout.child))
    out.no_label = true;
  if (const auto definition = layout.definition()) out.definition = column(*definition);
  return out;
}

ReadOptions repeating_options(const Evidence& e, const TableLayout& layout) {
  // Given columns are read strictly, so odd weights and records without a child need a trial.
  const bool is_lenient =
      layout.kind == Kind::pairs && (layout.weight || e[layout.child].filled < e.rows());
  ReadOptions named = e.options;  // for roles that no option names, such as a second parent
  if (layout.kind == Kind::pairs && named.columns.empty()) named.layout = "edges";
  for (const ReadOptions& options : {spell_out(e, layout), named}) {
    if (layout.is_turned && options.columns.empty()) continue;  // it would be detected again
    try {
      if (detect_header(e.sample, options).skip != layout.skip) continue;
      const TableLayout again =
          layout.is_turned ? detect_reversed_layout({e.sample, options}) : given_layout(e, options);
      if (!have_same_roles(again, layout)) continue;
      if (is_lenient) (void)read_rows(e.sample, e.sample, again);
      return options;
    } catch (const Error&) {
      continue;
    }
  }
  return e.options;
}

}  // namespace spiraltorch::read
