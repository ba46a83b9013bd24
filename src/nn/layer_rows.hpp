// Lets a layer that computes with rows act on the last axis of any input.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "nn/init.hpp"
#include "spiraltorch/tensor/samples.hpp"

namespace spiraltorch::nn {

/// A layer's input as a matrix.
struct LayerRows {
  /// Throws `shape_mismatch` unless the last axis has the length `cols`. For one column, a vector
  /// has a number for each sample.
  LayerRows(std::string_view op, const Tensor& input, std::int64_t cols)
      : sizes(cols == 1 && input.ndim() == 1 ? Sizes{input.size(), 1} : input.sizes()),
        rows(input.ndim() == 2 ? input : detail::viewed(input, sizes.matrix())) {
    if (rows.cols() != cols) check_columns(op, input, cols);
  }

  /// For a layer that reads each sample as one row if that fits, and the last axis does not.
  [[nodiscard]] static LayerRows of_head(std::string_view op, const Tensor& input,
                                         std::int64_t cols) {
    const bool is_whole =
        input.ndim() > 2 && input.cols() != cols && input.sizes().product(1, input.ndim()) == cols;
    return {op, is_whole ? detail::sample_rows(input) : input, cols};
  }

  /// Gives the layer's result the leading axes of its input.
  [[nodiscard]] Tensor unfolded(Tensor result) const {
    return sizes.ndim() == 2 ? std::move(result) : detail::unfolded(std::move(result), sizes);
  }

  Sizes sizes;
  Tensor rows;
};

/// Calls the `forward` of a layer with the rows of an input that is no matrix.
template <class Layer>
[[nodiscard]] Tensor forward_by_rows(Layer& layer, const LayerRows& input) {
  return input.unfolded(layer.forward(input.rows));
}

}  // namespace spiraltorch::nn
