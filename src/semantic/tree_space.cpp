#include "semantic/tree_space.hpp"

#include <algorithm>
#include <cmath>
#include <map>

namespace spiraltorch::semantic {
namespace {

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
  TextVectors out = vectors.select(std::span(nodes).first(at(count)));
  const Rows to(out.dense);
  std::vector<std::vector<std::int32_t>> further(at(count));
  for (auto row = static_cast<std::int32_t>(count); row < vectors.size(); ++row)
    further[at(nodes[at(row)])].push_back(row);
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
  std::vector<std::vector<std::int32_t>> children(parents.size() + 1);  // of id + 1
  for (auto id = static_cast<std::int32_t>(parents.size()); id-- > 0;) {
    children[at(parents[at(id)] + 1)].push_back(id);
  }
  for (std::vector<Node> pending(1); !pending.empty();) {
    Node node = pending.back();
    pending.pop_back();
    const auto here = static_cast<std::int32_t>(nodes.size());
    if (node.id >= 0) position[at(node.id)] = here;
    for (const std::int32_t child : children[at(node.id + 1)]) {
      pending.push_back({.id = child, .parent = here, .depth = node.depth + 1});
      ++node.children;
    }
    nodes.push_back(node);
  }
  for (std::size_t v = nodes.size(); --v > 0;) nodes[at(nodes[v].parent)].size += nodes[v].size;
}

Tree Tree::part(std::vector<std::int32_t> positions) const {
  std::ranges::sort(positions);
  Tree out;
  out.nodes.push_back({.id = 0, .children = nodes[0].children});
  std::vector<std::int32_t> path;
  for (std::int32_t last = 0; const std::int32_t v : positions) {
    while (!in_subtree(out[last].id, v)) last = out[last].parent;
    for (std::int32_t u = v; u != out[last].id; u = (*this)[u].parent) path.push_back(u);
    for (; !path.empty(); path.pop_back()) {
      const Node& node = (*this)[path.back()];
      out.nodes.push_back({path.back(), last, 1, node.children, node.depth});
      last = static_cast<std::int32_t>(out.nodes.size() - 1);
    }
  }
  for (std::size_t v = out.nodes.size(); --v > 0;)
    out.nodes[at(out.nodes[v].parent)].size += out.nodes[v].size;
  return out;
}

TreeSpace::TreeSpace(Tree given, const NodeTexts& texts, const TextVectors& vectors,
                     FurtherWeights weights)
    : tree(std::move(given)),
      nodes(by_position(tree, combined(vectors, texts.nodes, tree.size() - 1, weights))),
      index(nodes.sparse) {}

Tensor TreeSpace::routes() const {
  Tensor out = nodes.dense.clone();
  const Rows rows(out);
  for (std::int32_t v = 1; v < tree.size(); ++v) add_scaled(rows[v], rows[tree[v].parent]);
  normalize_rows(out);
  return out;
}

}  // namespace spiraltorch::semantic
