// `Hierarchy::subtree`, including the changes to the statements of the subtree.
#include <algorithm>
#include <memory>
#include <set>

#include "hierarchy/node_iris.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/vocabulary.hpp"

namespace spiraltorch {
namespace {

// Completes a subtree's statements. Its root keeps its IRI and becomes a top concept. Parents
// outside the subtree are counted.
void complete_statements(const Hierarchy& whole, std::int32_t root,
                         const std::vector<std::int32_t>& ids, NodeNames& names) {
  const Statements& known = statements_of(whole);
  const auto out = std::make_shared<Statements>(statements_of(names));
  if (known.traits.names_are_paths && !has_id(whole, root)) {
    const std::string base = "path:", iri = node_iris(whole, base)[at(root)];
    if (iri.starts_with(base)) out->root_path = iri.substr(base.size());
  }
  if (known.rows.empty()) return void(names.statements = out);

  const auto leads_outside = [&](const Edge& e) {
    return e.child != root && ids[at(e.child)] >= 0 && ids[at(e.parent)] < 0;
  };
  out->left_out["edges to parents outside the subtree"] +=
      std::ranges::count_if(whole.edges(), leads_outside);

  // A concept without a scheme gets the schemes of its nearest ancestor that has some.
  const NodeGraph& graph = graph_of(whole);
  std::set<std::string_view> schemes = known.schemes_of(root);
  for (const std::int32_t above : graph.reach(graph.parents, root)) {
    if (schemes.empty()) schemes = known.schemes_of(above);
  }
  for (const std::string_view scheme : schemes) {
    if (graph.parents.size(root) == 0) break;
    out->add(ids[at(root)], {TextRole::other, vocabulary::kTopOf, scheme, {}, ValueKind::resource});
  }
  out->sort();
  names.statements = out;
}

}  // namespace

Hierarchy Hierarchy::subtree(std::string_view root) const {
  const NodeGraph& graph = graph_of(*this);
  std::vector<bool> inside(nodes().size(), false);
  const std::int32_t top = index(root, "subtree");
  for (const std::int32_t node : graph.reach(graph.children, top)) inside[at(node)] = true;
  HierarchyBuilder builder("subtree");
  builder.trust_names();
  std::vector<std::int32_t> ids(nodes().size(), -1);
  const auto id = [&](std::int32_t i) {
    if (ids[at(i)] >= 0) return ids[at(i)];
    ids[at(i)] = builder.node(nodes()[at(i)]);
    if (label(i) != nodes()[at(i)]) builder.names().set_label(ids[at(i)], label(i));
    return ids[at(i)];
  };
  for (const Edge& e : edges_) {
    if (!inside[at(e.child)] || !inside[at(e.parent)]) continue;
    const std::int32_t child = id(e.child);
    builder.distinct_edge(child, id(e.parent), e.weight);
  }
  builder.add_further_texts(parts(), ids);
  if (names_->statements && ids[at(top)] >= 0)
    complete_statements(*this, top, ids, builder.names());
  return builder.finish();
}

}  // namespace spiraltorch
