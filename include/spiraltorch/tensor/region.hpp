// Regularly spaced elements of a tensor, such as a slice or a transpose. Not part of the API.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/mask.hpp"
#include "spiraltorch/tensor/sizes.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::detail {

/// Element (i, j, …) is at offset + i·strides[0] + j·strides[1] + … in the tensor's memory. Its
/// methods check their arguments, and have the meaning of the functions in ops/axes.hpp.
struct SPIRALTORCH_API Region {
  Sizes sizes{};
  Sizes strides{};
  std::int64_t offset = 0;

  /// Returns all elements of a tensor of these sizes.
  [[nodiscard]] static Region of(const Sizes& sizes);

  void add_axis(std::int64_t size, std::int64_t stride) {
    sizes.push_back(size);
    strides.push_back(stride);
  }
  /// Returns whether the elements follow each other in memory.
  [[nodiscard]] bool is_contiguous() const noexcept;
  /// Returns whether it has an element more than once.
  [[nodiscard]] bool repeats() const noexcept;
  /// Returns whether its last axis runs along whole rows of so many columns.
  [[nodiscard]] bool has_whole_rows(std::int64_t cols) const noexcept;

  [[nodiscard]] Region permuted(const Axes& order) const;
  [[nodiscard]] Region transposed(std::int64_t first, std::int64_t second) const;
  [[nodiscard]] Region flipped(const Axes& axes) const;
  [[nodiscard]] Region expanded(const Sizes& to) const;
  /// Returns `count` positions of an axis, which must have them.
  [[nodiscard]] Region narrowed(int axis, std::int64_t start, std::int64_t count) const noexcept;
  /// Returns the same elements with other sizes, if strides can express that.
  [[nodiscard]] std::optional<Region> reshaped(const Sizes& to) const;
};

/// Returns a copy of a region. That of a tensor has a gradient.
[[nodiscard]] SPIRALTORCH_API Tensor selected(const Tensor& x, const Region& region);
[[nodiscard]] SPIRALTORCH_API IndexTensor selected(const IndexTensor& x, const Region& region);
[[nodiscard]] SPIRALTORCH_API Mask selected(const Mask& x, const Region& region);

/// Copies between regions of equal sizes on one device, and checks and records nothing.
void copy_region(const Tensor& from, const Region& source, const Tensor& to, const Region& target,
                 bool accumulate = false);
/// The same for indices of one type.
void copy_region(const IndexTensor& from, const Region& source, const IndexTensor& to,
                 const Region& target);
/// Returns an untracked copy of a region.
[[nodiscard]] Tensor copy_of_region(const Tensor& x, const Region& region);

}  // namespace spiraltorch::detail
