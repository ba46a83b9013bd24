#include "hierarchy/totals.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/index.hpp"

namespace spiraltorch {
namespace {

constexpr double kRoundingOfTotals = 1e-3;  // relative, since reports print rounded amounts

struct RowGroup {
  std::size_t parent = 0, depth = 0;
  std::size_t last = 0;  // the last of its descendants, or itself
  double sum = 0.0;      // of its leaves
  bool has_children = false, is_candidate = false, is_closed = false;
};

// Describes each node's subtree without the candidates. The last entry is the whole table.
std::vector<RowGroup> row_groups(const HierarchyBuilder& builder,
                                 const std::vector<double>& amounts,
                                 const std::vector<std::int32_t>& candidates) {
  const std::size_t count = amounts.size();
  std::vector<RowGroup> out(count + 1, {.parent = count});
  for (const Edge& e : builder.edges()) {
    out[at(e.child)].parent = at(e.parent);
    out[at(e.parent)].has_children = out[count].has_children = true;
  }
  for (const std::int32_t node : candidates) {
    out[at(node)].is_candidate = !out[at(node)].has_children;
  }
  for (std::size_t i = 0; i < count; ++i) {
    out[i].depth = out[out[i].parent].depth + 1;
  }
  for (std::size_t i = count; i-- > 0;) {
    RowGroup &own = out[i], &above = out[own.parent];
    own.last = std::max(own.last, i);
    if (!own.is_candidate) {
      above.sum += own.has_children ? own.sum : amounts[i];
      above.last = std::max(above.last, own.last);
    }
  }
  return out;
}

}  // namespace

std::vector<std::int32_t> confirmed_totals(const HierarchyBuilder& builder,
                                           std::vector<double> amounts,
                                           std::vector<std::int32_t> candidates) {
  const NodeNames& names = builder.names();
  amounts.resize(names.size());
  std::vector<RowGroup> groups = row_groups(builder, amounts, candidates);

  // Find the group that each candidate would summarise.
  std::map<std::pair<std::size_t, std::string_view>, std::size_t> siblings;
  for (std::int32_t i = 0; at(i) < amounts.size(); ++i) {
    siblings[{groups[at(i)].parent, names.label(i)}] = at(i);
  }
  const auto group_of = [&](std::int32_t node) -> RowGroup& {
    const std::string_view label = names.label(node);
    const std::size_t parent = groups[at(node)].parent;
    for (const auto name : {label.substr(0, label.rfind(' ')), label.substr(label.find(' ') + 1)}) {
      const auto found = siblings.find({parent, name});
      if (found != siblings.end() && !groups[found->second].is_candidate) {
        return groups[found->second];
      }
    }
    return groups[parent];
  };

  // Find the levels at which some group does not end with a candidate.
  for (const std::int32_t node : candidates) {
    group_of(node).is_closed |= groups[at(node)].is_candidate && at(node) > group_of(node).last;
  }
  std::set<std::pair<std::size_t, bool>> open_levels;
  for (const RowGroup& group : groups) {
    if (!group.is_closed && !group.is_candidate) {
      open_levels.emplace(group.depth, group.has_children);
    }
  }

  std::erase_if(candidates, [&](std::int32_t node) {
    const RowGroup& group = group_of(node);
    const bool adds_up =
        std::abs(amounts[at(node)] - group.sum) < kRoundingOfTotals * std::abs(group.sum);
    const bool closes =
        at(node) > group.last && !open_levels.contains({group.depth, group.has_children});
    return !adds_up && !closes;
  });
  return candidates;
}

}  // namespace spiraltorch
