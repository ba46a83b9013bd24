#include "semantic/tree_space.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace spiraltorch::semantic {
namespace {

// Returns the sparse vector of row `name` plus `factor` times the mean of the rows `further`,
// normalised to unit length.
SparseVector sparse_sum(const TextVectors& vectors, std::int32_t name,
                        const std::vector<std::int32_t>& further, float factor) {
  std::map<std::uint32_t, float> sum(vectors.sparse[at(name)].begin(),
                                     vectors.sparse[at(name)].end());
  for (const std::int32_t row : further) {
    for (const auto& [hash, weight] : vectors.sparse[at(row)]) {
      sum[hash] += factor * weight / static_cast<float>(further.size());
    }
  }
  SparseVector out(sum.begin(), sum.end());
  const float length = std::sqrt(overlap(out, out).product);
  for (auto& ngram : out) ngram.second /= length;
  return out;
}

// Reorders rows from hierarchy ids to tree positions. The root has no id, so its row is filled
// from id 0 and then cleared.
TextVectors by_position(const Tree& tree, const TextVectors& by_id) {
  std::vector<std::int32_t> ids;
  for (const Tree::Node& node : tree.nodes) ids.push_back(std::max(node.id, 0));
  TextVectors out = by_id.select(ids);
  std::ranges::fill(Rows(out.dense)[0], 0.0F);
  out.sparse[0] = {};
  out.words[0] = {};
  return out;
}

}  // namespace

TextVectors combined(const TextVectors& vectors, const std::vector<std::int32_t>& nodes,
                     std::int64_t count, FurtherWeights weights) {
  // The first `count` rows are the names, so row `id` is the name of node `id`.
  TextVectors out = vectors.select(std::span(nodes).first(at(count)));
  const Rows to(out.dense);

  // Group the remaining rows (synonyms and definitions) by their node.
  std::vector<std::vector<std::int32_t>> further(at(count));
  for (auto row = static_cast<std::int32_t>(count); row < vectors.size(); ++row)
    further[at(nodes[at(row)])].push_back(row);

  // Add the weighted mean of each group to the node's name, and normalise the sum.
  for (std::int32_t id = 0; id < count; ++id) {
    const std::vector<std::int32_t>& rows = further[at(id)];
    if (rows.empty()) continue;
    const Tensor from = vectors.select(rows).dense;
    for (std::int64_t i = 0; i < from.rows(); ++i) {
      add_scaled(to[id], Rows(from)[i], weights.dense / static_cast<float>(rows.size()));
    }
    normalize(to[id]);
    if (weights.sparse > 0) out.sparse[at(id)] = sparse_sum(vectors, id, rows, weights.sparse);
  }
  return out;
}

std::vector<std::int32_t> first_parents(const Hierarchy& hierarchy) {
  std::vector<std::int32_t> parents(at(hierarchy.size()), -1);
  for (const Edge& edge : hierarchy.edges()) {
    if (parents[at(edge.child)] < 0) parents[at(edge.child)] = edge.parent;
  }
  return parents;
}

Tree::Tree(const std::vector<std::int32_t>& parents) : position(parents.size()) {
  // List the children of node `id` at index id + 1, so that the root (id -1) has index 0. Each list
  // is in descending order, so that the stack below yields the children in ascending order.
  std::vector<std::vector<std::int32_t>> children(parents.size() + 1);
  for (auto id = static_cast<std::int32_t>(parents.size()); id-- > 0;) {
    children[at(parents[at(id)] + 1)].push_back(id);
  }

  // Append the nodes in depth-first preorder. The stack starts with a default Node, the root.
  for (std::vector<Node> stack(1); !stack.empty();) {
    Node node = stack.back();
    stack.pop_back();
    const auto node_position = static_cast<std::int32_t>(nodes.size());
    if (node.id >= 0) position[at(node.id)] = node_position;
    for (const std::int32_t child : children[at(node.id + 1)]) {
      stack.push_back({.id = child, .parent = node_position, .depth = node.depth + 1});
      ++node.children;
    }
    nodes.push_back(node);
  }

  // Sum the subtree sizes. Children come after their parent, so one backward pass is enough.
  for (std::size_t v = nodes.size(); --v > 0;) nodes[at(nodes[v].parent)].size += nodes[v].size;
}

// This function uses two numberings. `target`, `missing` and `out[i].id` are positions in this
// tree, whereas `tip` and `out[i].parent` are positions in `out`.
Tree Tree::part(std::vector<std::int32_t> positions) const {
  // Ascending positions are in preorder, so appending to `out` keeps it in preorder too.
  std::ranges::sort(positions);
  Tree out;
  out.nodes.push_back({.id = 0, .children = nodes[0].children});

  // Add each target with the ancestors that `out` lacks. `tip` starts at the previous target.
  std::vector<std::int32_t> missing;
  for (std::int32_t tip = 0; const std::int32_t target : positions) {
    // Climb to the deepest node of `out` whose subtree contains the target.
    while (!in_subtree(out[tip].id, target)) tip = out[tip].parent;

    // Collect the path from the target up to that node, and append it from the top down.
    for (std::int32_t v = target; v != out[tip].id; v = (*this)[v].parent) missing.push_back(v);
    for (; !missing.empty(); missing.pop_back()) {
      const Node& node = (*this)[missing.back()];
      out.nodes.push_back({missing.back(), tip, /*size=*/1, node.children, node.depth});
      tip = static_cast<std::int32_t>(out.nodes.size() - 1);
    }
  }

  // Sum the subtree sizes in one backward pass, counting only the nodes of `out`.
  for (std::size_t v = out.nodes.size(); --v > 0;)
    out.nodes[at(out.nodes[v].parent)].size += out.nodes[v].size;
  return out;
}

// The tree has one node more than the hierarchy, its root, so there are tree.size() - 1 names.
TreeSpace::TreeSpace(Tree given, const NodeTexts& texts, const TextVectors& vectors,
                     FurtherWeights weights)
    : tree(std::move(given)),
      nodes(by_position(tree, combined(vectors, texts.nodes, tree.size() - 1, weights))),
      index(nodes.sparse) {}

Tensor TreeSpace::routes() const {
  Tensor out = nodes.dense.clone();
  const Rows rows(out);
  // A parent precedes its children, so its row already holds the sum along its own path.
  for (std::int32_t v = 1; v < tree.size(); ++v) add_scaled(rows[v], rows[tree[v].parent]);
  normalize_rows(out);
  return out;
}

}  // namespace spiraltorch::semantic
