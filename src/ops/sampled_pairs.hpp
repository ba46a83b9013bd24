// What operations on each query's own rows of a table share: checks, sums and gradients.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/sampled_kernels.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// The gradient of a pair's result: cross·y + query·x by its query x, cross·x + row·y by its row y.
struct PairSlopes {
  double cross = 0.0;
  double query = 0.0;
  double row = 0.0;
};

/// The n·k pairs of a query and a row, numbered query by query.
class SampledPairs {
 public:
  /// Checks the operands. Sums and gradients leave out the columns before `first_col`.
  SampledPairs(std::string_view op, const Tensor& queries, const Tensor& table,
               const IndexTensor& rows, std::int64_t first_col = 0);

  /// (n,k).
  [[nodiscard]] Shape shape() const { return shape_; }
  /// Whether `visit` and `recorded` serve these operands.
  [[nodiscard]] bool is_on_host() const { return table_.device().is_cpu() && shape_.size() > 0; }
  /// The query and the row of each pair as two (n·k,c) tensors, for existing operations.
  [[nodiscard]] std::pair<Tensor, Tensor> copies() const;

  /// Gets a query's number, its squared norm and the sums of its k pairs.
  using Visitor = std::function<void(std::int64_t, double, std::span<const PairSums>)>;
  /// Calls `visitor` for each query, on threads.
  void visit(bool differences, const Visitor& visitor) const;

  /// Gets the result's gradient, and writes the slopes of all pairs.
  using Slopes = std::function<void(const float* gradient, std::span<PairSlopes>)>;
  /// Returns `result` as the outcome of an operation on the queries and the table.
  [[nodiscard]] Tensor recorded(Tensor result, Slopes slopes) const;

 private:
  std::string_view op_;
  Tensor queries_;
  Tensor table_;
  Shape shape_;
  std::int64_t first_col_;
  std::shared_ptr<const std::vector<std::int64_t>> rows_;  // a copy, which nobody changes
};

/// The elements of a new tensor on the host.
[[nodiscard]] inline float* elements_of(const Tensor& x) {
  return static_cast<float*>(host_view(*x.buffer()));
}

}  // namespace spiraltorch::ops
