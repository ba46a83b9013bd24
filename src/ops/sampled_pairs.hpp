// Checks, sums and gradients for operations on each query's sampled rows of a table.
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

/// The gradient of a pair's result is cross·y + query·x with respect to its query x, and cross·x +
/// row·y with respect to its row y.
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

  /// Returns the result's shape, (n,k).
  [[nodiscard]] Shape shape() const { return shape_; }
  /// Whether `visit` and `recorded` support these operands.
  [[nodiscard]] bool is_on_host() const { return table_.device().is_cpu() && shape_.size() > 0; }
  /// The query and the row of each pair as two (n·k,c) tensors, for existing operations.
  [[nodiscard]] std::pair<Tensor, Tensor> copies() const;

  /// A callback that receives a query's index, its squared norm and the sums of its k pairs.
  using Visitor = std::function<void(std::int64_t, double, std::span<const PairSums>)>;
  /// Calls `visitor` for each query, in parallel.
  void visit(bool differences, const Visitor& visitor) const;

  /// A callback that receives the result's gradient, and writes the slopes of all pairs.
  using Slopes = std::function<void(const float* gradient, std::span<PairSlopes>)>;
  /// Records `result` for autograd as a function of the queries and the table, and returns it.
  [[nodiscard]] Tensor recorded(Tensor result, Slopes slopes) const;

 private:
  std::string_view op_;
  Tensor queries_;
  Tensor table_;
  Shape shape_;
  std::int64_t first_col_;
  IndexTensor given_rows_;
  std::shared_ptr<const std::vector<std::int64_t>> rows_;  // an immutable copy, for the CPU
};

/// The elements of a new tensor on the host.
[[nodiscard]] inline float* elements_of(const Tensor& x) {
  return static_cast<float*>(host_view(*x.buffer()));
}

}  // namespace spiraltorch::ops
