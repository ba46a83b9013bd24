// The transitive closure and the depths of a hierarchy.
#include <algorithm>
#include <utility>

#include "base/large_lists.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

Hierarchy Hierarchy::closure(CyclePolicy cycles) const {
  if (cycles != CyclePolicy::raise) return without_cycles(cycles).closure();
  const AncestorLists ancestors = ancestors_of("closure", *this);
  Hierarchy out;
  out.names_ = names_;
  reserve_large(out.edges_, ancestors.ids.size());
  for (std::int32_t node = 0; std::cmp_less(node, len()); ++node) {
    check_interrupt();
    for (const std::int32_t ancestor : ancestors.row(node)) {
      out.edges_.push_back({node, ancestor, 1.0});
    }
  }
  out.report_.nodes = out.len();
  out.report_.edges = std::ssize(out.edges_);
  return out;
}

std::vector<std::int64_t> Hierarchy::depths() const {
  const NodeRows parents = rows_of_parents(*this);
  return longest_paths(topological_order("depths", *this, parents), parents);
}

std::int64_t Hierarchy::depth() const {
  const auto all = depths();
  return all.empty() ? 0 : *std::max_element(all.begin(), all.end());
}

}  // namespace spiraltorch
