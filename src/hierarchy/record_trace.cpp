#include "hierarchy/record_trace.hpp"

#include <algorithm>

#include "base/index.hpp"

namespace spiraltorch {

std::int64_t RecordTrace::count_used(std::int64_t nodes, const std::vector<Edge>& edges) const {
  // Find the nodes whose record gave no edge: isolated nodes and explicitly listed roots. The
  // records of children are already counted through their edges.
  std::vector<bool> is_own_record(at(nodes), true);
  for (const Edge& e : edges) is_own_record[at(e.parent)] = false;
  for (const std::int32_t root : roots) is_own_record[at(root)] = true;
  for (const Edge& e : edges) is_own_record[at(e.child)] = false;

  return std::ranges::count(edge_sources, Source::new_record) +
         std::count(is_own_record.begin(), is_own_record.end(), true);
}

}  // namespace spiraltorch
