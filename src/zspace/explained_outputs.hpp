// The operands of integrated gradients: a model's selected outputs, and the points of a path.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::zspace {

using TensorFunction = std::function<Tensor(const Tensor&)>;

/// The outputs of a model that is being explained, one column for each row, and their gradients.
/// The model gets copies of the inputs, which it may store and change.
class ExplainedOutputs {
 public:
  /// Selects the column `output`, or else each row's largest output at the seed. Errors name
  /// `op`. A positive `row_wise_width` says that the model treats each row alone, and is the length
  /// of its widest row.
  ExplainedOutputs(TensorFunction model, const Tensor& seed, std::optional<std::int64_t> output,
                   std::string_view op = "resonate", std::int64_t row_wise_width = 0);

  [[nodiscard]] const std::vector<std::int64_t>& columns() const noexcept { return columns_; }
  /// The selected output of each row.
  [[nodiscard]] std::vector<double> at(const Tensor& x) const;
  /// Returns the gradient with respect to x of the weighted sum of the selected outputs.
  [[nodiscard]] Tensor gradient(const Tensor& x, std::span<const double> weights) const;
  /// The directional derivative of each selected output.
  [[nodiscard]] std::vector<double> along(const Tensor& x, const Tensor& direction) const;
  /// Like `at`, without checking that the outputs are finite.
  [[nodiscard]] std::vector<double> unchecked(const Tensor& x) const;
  /// Whether any backward pass so far has reached x.
  [[nodiscard]] bool has_gradient() const noexcept { return has_gradient_; }

  /// Whether the model treats each row alone, so that it may get any rows together.
  [[nodiscard]] bool takes_batches() const noexcept { return batch_rows_ > 0; }
  /// The number of rows that such a model gets in one call.
  [[nodiscard]] std::int64_t batch_rows() const noexcept { return batch_rows_; }
  /// `at` and `gradient` for such a model. Row i of x lies on the path of the seed's row rows[i].
  [[nodiscard]] std::vector<double> at_rows(const Tensor& x,
                                            std::span<const std::int64_t> rows) const;
  [[nodiscard]] Tensor gradient_of_rows(const Tensor& x, std::span<const std::int64_t> rows) const;
  /// The same without the checks below, so that they do not wait for a GPU. The first returns a
  /// column.
  [[nodiscard]] Tensor unchecked_at_rows(const Tensor& x, std::span<const std::int64_t> rows) const;
  [[nodiscard]] Tensor unchecked_gradient_of_rows(const Tensor& x,
                                                  std::span<const std::int64_t> rows) const;

  /// These throw `non_finite` unless a row's output, or a gradient, is finite.
  void check_output(double value, std::int64_t row) const;
  void check_gradient(const Tensor& gradient) const;

 private:
  [[nodiscard]] Tensor gradient_through(const Tensor& leaf, const Tensor& answer,
                                        const Tensor& weights) const;
  [[nodiscard]] Tensor checked(Tensor answer) const;
  TensorFunction model_;
  std::string_view op_;
  Shape shape_;
  std::vector<std::int64_t> columns_;
  std::int64_t batch_rows_ = 0;
  Tensor selection_;  // for batches: 1 at each row's selected output, and 0 elsewhere
  mutable bool has_gradient_ = false;
};

/// The points of a path. They have one shape, and lie below each other in one tensor.
struct PathPoints {
  Tensor stacked;
  std::int64_t count = 0;

  [[nodiscard]] Slice rows_of(std::int64_t k) const {
    const std::int64_t rows = stacked.rows() / count;
    return {.start = k * rows, .stop = (k + 1) * rows};
  }
  [[nodiscard]] Tensor at(std::int64_t k) const { return stacked.slice(rows_of(k), {}); }
};

}  // namespace spiraltorch::zspace
