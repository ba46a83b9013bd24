#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/index.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/base/interrupt.hpp"

// The spanning forest of a hierarchy.
namespace spiraltorch {
namespace {

NodeRows sorted_parents(const Hierarchy& hierarchy) {
  return transpose(rows_of_children(hierarchy));
}

// A breadth-first order in which each node follows one of its parents. A component without a root,
// as in a symmetric graph, begins with its node that has the most children.
std::vector<std::int32_t> order_by_breadth(const Hierarchy& hierarchy, const NodeRows& parents) {
  const NodeRows children = rows_of_children(hierarchy);
  std::vector<std::int32_t> first(at(hierarchy.size())), order;
  std::iota(first.begin(), first.end(), 0);
  std::ranges::stable_sort(first, {}, [&](std::int32_t node) {
    return std::pair(parents.size(node) > 0, -children.size(node));
  });
  std::vector<bool> found(first.size(), false);
  const auto add = [&](std::int32_t node) {
    if (!found[at(node)]) order.push_back(node);
    found[at(node)] = true;
  };
  for (const std::int32_t node : first) {
    std::size_t next = order.size();
    for (add(node); next < order.size(); ++next) {
      check_interrupt();
      for (const std::int32_t child : children.row(order[next])) add(child);
    }
  }
  return order;
}

}  // namespace

std::vector<std::int32_t> training_order(std::string_view op, const Hierarchy& hierarchy,
                                         bool closure) {
  const NodeRows parents = rows_of_parents(hierarchy);
  if (!closure && std::ssize(placed_order(hierarchy, parents)) < hierarchy.size()) {
    return order_by_breadth(hierarchy, parents);
  }
  return topological_order(op, hierarchy, parents);
}

Forest::Forest(const NodeRows& links, const std::vector<std::int32_t>& order,
               std::span<const std::int32_t> ancestors)
    : parent(large_list(order.size(), -1)),
      preorder(large_list(order.size(), 0)),
      sizes(large_list(order.size(), 0)) {
  const auto above = [&](std::int32_t a) {
    return ancestors.empty() ? links.size(a) : ancestors[at(a)];
  };
  std::vector<bool> before(order.size(), false);  // whether a node precedes the current one
  for (const std::int32_t node : order) {
    check_interrupt();
    std::int32_t& best = parent[at(node)];
    for (const std::int32_t a : links.row(node)) {
      if (before[at(a)] && (best < 0 || above(a) > above(best))) best = a;
    }
    before[at(node)] = true;
  }
  // holds each subtree's size at first, and later the position of its next child
  auto counts = large_list(order.size(), 1);
  for (auto node = order.rbegin(); node != order.rend(); ++node) {
    check_interrupt();
    if (parent[at(*node)] >= 0) counts[at(parent[at(*node)])] += counts[at(*node)];
  }
  std::int32_t next_root = 0;
  for (const std::int32_t node : order) {
    check_interrupt();
    std::int32_t& position = parent[at(node)] < 0 ? next_root : counts[at(parent[at(node)])];
    preorder[at(position)] = node;
    sizes[at(position)] = std::exchange(counts[at(node)], position + 1);
    position += sizes[at(position)];
  }
}

TrainingLinks::TrainingLinks(std::string_view op, const Hierarchy& hierarchy, bool closure)
    : links(closure ? ancestors_of(op, hierarchy) : sorted_parents(hierarchy)),
      forest(links, training_order(op, hierarchy, closure)) {}

void TrainingLinks::mark_parents(const Hierarchy& hierarchy) {
  const NodeRows parents = sorted_parents(hierarchy);
  direct.clear();
  for (std::int32_t node = 0; node < nodes(); ++node) {
    check_interrupt();
    const auto own = parents.row(node);
    for (const std::int32_t a : links.row(node)) {
      direct.push_back(std::binary_search(own.begin(), own.end(), a) ? 1 : 0);
    }
  }
}

std::vector<double> degree_weights(const NodeRows& links, double power) {
  std::vector<double> out(links.offsets.size() - 1, 0.0);
  for (std::size_t i = 0; i < out.size(); ++i) {
    out[i] += static_cast<double>(links.size(static_cast<std::int32_t>(i)));
  }
  for (const std::int32_t a : links.ids) out[at(a)] += 1;
  for (double& v : out) v = std::pow(v, power);
  return out;
}

}  // namespace spiraltorch
