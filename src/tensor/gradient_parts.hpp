// Gradients that are zero outside a part of their tensor. A backward function returns that part
// alone, and the pass adds all parts of a tensor into one buffer. So a loop over the slices of a
// tensor costs as much as the tensor, and not that much for each slice.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/region.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"

namespace spiraltorch::detail {

/// Rows by number. A repeated row gets the sum of its gradients.
struct ListedRows {
  IndexTensor rows;
};

/// Elements by their row-major position, which may also repeat.
struct ListedElements {
  IndexTensor positions;
};

/// Where a part lies in its tensor: in a region without repetitions, or in listed rows or elements.
using GradientPlace = std::variant<Region, ListedRows, ListedElements>;

/// Works like `record`, for an operation that reads only parts of some inputs. For an input that
/// has a place, `backward` returns the gradient of that part. `places` has one entry for each
/// input.
[[nodiscard]] Tensor record_parts(Tensor result, std::string_view op,
                                  const std::vector<Tensor>& inputs,
                                  std::vector<std::optional<GradientPlace>> places,
                                  const std::vector<Tensor>& saved, BackwardFunction backward);

/// The sum of the gradients that one tensor receives in a backward pass. It never changes a term
/// that has another handle.
class GradientSum {
 public:
  [[nodiscard]] bool empty() const noexcept { return !dense_ && pending_.empty(); }

  void add(Tensor whole);
  /// Adds a part of a tensor of this shape. The short lists of a leaf's rows stay sparse.
  void add(Tensor values, const GradientPlace& place, Shape shape, bool is_of_leaf);

  /// Removes and returns the sum, if it consists of few whole rows. Otherwise it returns none.
  [[nodiscard]] std::vector<RowGradient> take_rows();
  /// Removes and returns the sum in the tensor's shape. It must not be empty.
  [[nodiscard]] Tensor take_dense();

 private:
  struct Part {
    Tensor values;
    GradientPlace place;
  };

  /// Makes `dense_` a buffer of its own that includes the pending parts. Returns whether it is a
  /// new one that holds only zeros.
  bool add_pending(DeviceId device);

  std::optional<Tensor> dense_;
  // Small parts wait here, because a dense term may still arrive and serve as their buffer.
  std::vector<Part> pending_;
  std::int64_t pending_size_ = 0;  // their elements, without those that stay sparse
  Shape shape_;
};

}  // namespace spiraltorch::detail
