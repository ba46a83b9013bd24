// The hierarchy side of growth: matches nodes to an embedding's rows by name, and builds the
// hierarchy with one more node or with more edges.
#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/grow/growing_table.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::grow {
namespace {

// Returns the row of each node of the new edges, or −1. A root may be given by its label, like a
// parent in `add`. A node without an id matches the known child of its parent with the same label.
std::vector<std::int64_t> rows_of_new_edges(const EmbeddedNodes& nodes, const Hierarchy& known,
                                            const Hierarchy& more) {
  std::vector<std::int64_t> rows = former_rows(nodes, more, nullptr);
  const NodeGraph& graph = graph_of(more);
  const bool are_paths = statements_of(more).traits.names_are_paths && !known.edges().empty();
  for (const std::int32_t i : graph.order) {
    check_interrupt();
    const std::string& name = more.nodes()[at(i)];
    if (graph[i].up < 0 && rows[at(i)] < 0 && more.label(i) == name && !known.resolve(name).empty())
      rows[at(i)] = known.index(name);
    if (graph.parents.size(i) != 1 || has_id(more, i)) continue;
    // The end of a path is not its namesake below another parent, but may be a former root.
    const auto namesake = static_cast<std::int32_t>(rows[at(i)]);
    if (are_paths && namesake >= 0 && graph_of(known)[namesake].up >= 0 &&
        std::ranges::count(graph_of(known).parents.row(namesake), rows[at(graph[i].up)]) == 0) {
      rows[at(i)] = -1;
    }
    if (rows[at(graph[i].up)] < 0) continue;
    const auto parent = static_cast<std::int32_t>(rows[at(graph[i].up)]);
    const bool uses_ids =
        rows[at(i)] >= 0 || known.nodes()[at(parent)] == more.nodes()[at(graph[i].up)];
    // A file without its hierarchy has only the derived name, such as "Drinks/Other".
    const std::string derived = text(known.label(parent), '/', more.label(i));
    for (const auto& [node, kind] : known.resolve(short_label(more, i))) {
      const bool is_child = known.edges().empty()
                                ? known.nodes()[at(node)] == derived
                                : std::ranges::count(graph_of(known).parents.row(node), parent) > 0;
      if (!is_child || kind > MatchKind::label || (uses_ids && has_id(known, node))) continue;
      rows[at(i)] = node;
      break;
    }
  }
  return rows;
}

// Refuses new edges that give an existing id a different label from the one that its node has.
void check_labels(std::string_view op, const Hierarchy& known, const Hierarchy& more,
                  std::span<const std::int64_t> rows) {
  for (std::int32_t i = 0; i < more.size(); ++i) {
    const auto node = static_cast<std::int32_t>(rows[at(i)]);
    if (node < 0 || !has_id(more, i) || !has_id(known, node)) continue;
    if (more.label(i) == more.nodes()[at(i)] || known.label(node) == known.nodes()[at(node)]) {
      continue;  // only one side has a label
    }
    const auto is_node = [&](const auto& match) {
      const auto& [found, kind] = match;
      return found == node;
    };
    if (known.label(node) == more.label(i) ||
        std::ranges::any_of(known.resolve(more.label(i)), is_node)) {
      continue;
    }
    fail(
        Errc::invalid_value, op,
        text(
            "the new edges have the label '", shown(more.label(i)), "' for ",
            label_and_name(known, node),
            ". Give a new node an unused id, or extend with the whole hierarchy to rename a node"));
  }
}

// If the known roots have labels, a new parent without one has no row, and may be a mistyped id.
void check_parents(std::string_view op, const Hierarchy& known, const Hierarchy& more,
                   std::span<const std::int64_t> rows) {
  const auto is_bare = [](const Hierarchy& h, std::int32_t i) {
    return h.label(i) == h.nodes()[at(i)];
  };
  for (std::int32_t i = 0; i < known.size(); ++i) {
    if (graph_of(known)[i].up < 0 && is_bare(known, i)) return;
  }
  for (const Edge& e : more.edges()) {
    const bool is_new_root = rows[at(e.parent)] < 0 && graph_of(more)[e.parent].up < 0;
    if (is_new_root && is_bare(more, e.parent) && has_id(more, e.child) &&
        !is_bare(more, e.child)) {
      fail(Errc::invalid_value, op,
           text("the parent '", shown(more.nodes()[at(e.parent)]), "' of ",
                label_and_name(more, e.child),
                " is unknown and has no row. Correct it, or add a row with its label"));
    }
  }
}

}  // namespace

std::vector<std::int64_t> former_rows(const EmbeddedNodes& nodes, const Hierarchy& hierarchy,
                                      const Hierarchy* former) {
  const NodeIds matched = former != nullptr ? match_nodes(*former, hierarchy, false) : NodeIds();
  std::vector<std::int64_t> out;
  out.reserve(hierarchy.nodes().size());
  std::vector<bool> is_taken(nodes.names.size(), false);
  for (const std::string& name : hierarchy.nodes()) {
    check_interrupt();
    out.push_back(former != nullptr ? matched[out.size()] : nodes.table->find(name));
    if (out.back() >= 0) is_taken[at(out.back())] = true;
  }
  // rows by name in composed Unicode form
  std::unordered_map<std::string, std::int64_t> decomposed;
  for (std::size_t row = 0; row < is_taken.size(); ++row) {
    if (is_taken[row] || !may_compose(nodes.names[row])) continue;
    decomposed.emplace(composed(nodes.names[row]), row);
  }
  for (std::size_t i = 0; i < out.size(); ++i) {
    const std::string& name = hierarchy.nodes()[i];
    if (out[i] >= 0 || (decomposed.empty() && !may_compose(name))) continue;
    const std::string whole = composed(name);
    const auto found = decomposed.find(whole);
    const std::int64_t row = found == decomposed.end() ? nodes.table->find(whole) : found->second;
    if (row < 0 || is_taken[at(row)]) continue;
    is_taken[at(row)] = true;
    out[i] = row;
  }
  return out;
}

Hierarchy with_node(std::string_view op, const Hierarchy& hierarchy, std::string_view name,
                    std::span<const std::int64_t> parents, std::span<const std::int64_t> children) {
  const auto is_in = [](std::span<const std::int64_t> nodes, std::int32_t node) {
    return std::find(nodes.begin(), nodes.end(), std::int64_t{node}) != nodes.end();
  };
  HierarchyBuilder builder(op);
  builder.begin_with(hierarchy, [&](const Edge& e) {
    return children.empty() || !is_in(children, e.child) || !is_in(parents, e.parent);
  });
  const std::int32_t node = builder.node(name);
  builder.root(node);
  for (const std::int64_t p : parents) builder.distinct_edge(node, static_cast<std::int32_t>(p));
  for (const std::int64_t c : children) builder.distinct_edge(static_cast<std::int32_t>(c), node);
  return builder.finish();
}

Hierarchy with_edges(std::string_view op, const EmbeddingState& state, const Hierarchy& more) {
  const EmbeddedNodes& nodes = *state.nodes;
  HierarchyParts parts{.nodes = nodes.names, .labels = nodes.labels};
  for (const auto& [name, row] : std::map(nodes.others.begin(), nodes.others.end())) {
    parts.aliases.emplace_back(name, static_cast<std::int32_t>(row));
  }
  const Hierarchy known =
      state.hierarchy ? *state.hierarchy : Hierarchy::from_parts(std::move(parts));
  HierarchyBuilder builder(op);
  builder.begin_with(known, [](const Edge&) { return true; });
  builder.root(0);
  const std::vector<std::int64_t> rows = rows_of_new_edges(nodes, known, more);
  check_labels(op, known, more, rows);
  check_parents(op, known, more, rows);
  std::vector<std::int32_t> ids;
  for (std::int32_t i = 0; i < more.size(); ++i) {
    std::string name = more.nodes()[at(i)];
    const std::int64_t row = rows[at(i)];
    while (row < 0 && builder.names().find(name) >= 0) {  // a namesake is named by its path
      const std::int32_t parent = graph_of(more)[i].up;
      name = parent < 0 ? text(name, '\'') : text(more.label(parent), '/', name);
    }
    ids.push_back(row < 0 ? builder.node(name) : static_cast<std::int32_t>(row));
    if (more.label(i) != name) builder.names().set_label(ids.back(), more.label(i));
  }
  builder.add_further_texts(more.parts(), ids);
  std::set<std::pair<std::int32_t, std::int32_t>> absent;
  for (const Edge& e : more.edges()) absent.emplace(ids[at(e.child)], ids[at(e.parent)]);
  for (const Edge& e : builder.edges()) absent.erase({e.child, e.parent});
  for (const Edge& e : more.edges()) {
    const std::int32_t child = ids[at(e.child)], parent = ids[at(e.parent)];
    if (absent.erase({child, parent}) > 0) builder.distinct_edge(child, parent, e.weight);
  }
  return builder.finish();
}

}  // namespace spiraltorch::grow
