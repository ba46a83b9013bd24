// Tells the summary rows of a table of levels from items that are only named like them.
#pragma once

#include <cstdint>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"

namespace spiraltorch {

/// Returns those of the `candidates` whose amount is the sum of their group, or that close their
/// group when all such groups are closed, as in a pivot of averages. The group of "DE Total" is its
/// sibling "DE", and otherwise the parent. Nodes are numbered in the order of the table's rows.
[[nodiscard]] std::vector<std::int32_t> confirmed_totals(const HierarchyBuilder& builder,
                                                         std::vector<double> amounts,
                                                         std::vector<std::int32_t> candidates);

}  // namespace spiraltorch
