#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

/// The outputs of a model that is being explained, and their gradients, on the host in double.
namespace spiraltorch::zspace {

using TensorFunction = std::function<Tensor(const Tensor&)>;

[[nodiscard]] std::vector<double> host_numbers(const Tensor& x);

/// Selects one output column for each row. The model gets copies of the inputs, which it may store
/// and change.
class ExplainedOutputs {
 public:
  /// Selects the column `output`, or else each row's largest output at the seed.
  ExplainedOutputs(TensorFunction model, const Tensor& seed, std::optional<std::int64_t> output);

  [[nodiscard]] const std::vector<std::int64_t>& columns() const noexcept { return columns_; }
  /// The selected output of each row.
  [[nodiscard]] std::vector<double> at(const Tensor& x) const;
  /// The gradient by x of the weighted sum of the selected outputs.
  [[nodiscard]] std::vector<double> gradient(const Tensor& x,
                                             std::span<const double> weights) const;
  /// The directional derivative of each selected output.
  [[nodiscard]] std::vector<double> along(const Tensor& x, const Tensor& direction) const;
  /// Like `at`, without checking that the outputs are finite.
  [[nodiscard]] std::vector<double> unchecked(const Tensor& x) const;
  /// Whether any backward pass so far has reached x.
  [[nodiscard]] bool has_gradient() const noexcept { return has_gradient_; }

 private:
  [[nodiscard]] Tensor checked(Tensor answer) const;
  TensorFunction model_;
  Shape shape_;
  std::vector<std::int64_t> columns_;
  mutable bool has_gradient_ = false;
};

}  // namespace spiraltorch::zspace
