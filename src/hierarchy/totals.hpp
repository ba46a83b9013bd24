// Tells the summary rows of a table from items that are only named like them.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"

namespace spiraltorch {

/// Returns those of the `candidates` whose amount is the sum of their group, or that close their
/// group when all such groups are closed, as in a pivot of averages. The group of "DE Total" is its
/// sibling "DE", and otherwise the parent. Nodes are numbered in the order of the table's rows.
[[nodiscard]] std::vector<std::int32_t> confirmed_totals(const HierarchyBuilder& builder,
                                                         std::vector<double> amounts,
                                                         std::vector<std::int32_t> candidates);

/// The same for childless roots in a table with a row for each node. Such rows have no order that
/// marks a summary, so the amount must be a sum: of all rows, the roots or the leaves, or for
/// "DE Total" of the children of "DE".
[[nodiscard]] std::vector<std::int32_t> confirmed_root_totals(const HierarchyBuilder& builder,
                                                              std::vector<double> amounts,
                                                              std::vector<std::int32_t> candidates);

/// The number in a cell such as "$1,200.50", or 0 if it has none.
[[nodiscard]] double amount_of(std::string_view cell);

}  // namespace spiraltorch
