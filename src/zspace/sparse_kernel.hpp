// The Gibbs kernel of scattered cells, without the pairs that carry no mass.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "zspace/soft_sums.hpp"

namespace spiraltorch::zspace {

/// A truncated kernel with the potentials absorbed into its entries (Schmitzer 2019), so that its
/// log-sum-exps need no exponential per pair. The sums are accurate while the potentials stay near
/// the absorbed ones.
class SparseKernel {
 public:
  /// A solved plan, which moves exp(rows[x] + columns[z] − scale·cost) from x to z.
  struct Plan {
    Numbers rows, columns;
    double scale;
    Numbers row_sums, column_sums;  ///< in logarithms
  };

  /// The kernel for `ratio` times the plan's scale. Returns nothing if too many pairs carry mass.
  [[nodiscard]] static std::optional<SparseKernel> of(const CostRows& costs, const Plan& plan,
                                                      double ratio);

  /// These functions compute the same sums as their namesakes in `SoftSums`.
  [[nodiscard]] Numbers to_columns(Numbers in) const;
  [[nodiscard]] Numbers to_rows(Numbers in) const;

 private:
  std::vector<std::size_t> starts_{0};  // the offset of each row's pairs
  std::vector<std::uint32_t> indices_;  // the column of each pair
  Numbers values_;  // exp(rows_[row] + columns_[column] − scale·cost) of each pair
  Numbers rows_, columns_;
};

}  // namespace spiraltorch::zspace
