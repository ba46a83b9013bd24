// Boolean masks, the results of comparing tensors.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

namespace detail {
struct MaskAccess;
}  // namespace detail

/// An immutable, row-major Boolean array of up to six axes. Copies share the values. Axes may be 0.
///
/// A mask combines with tensors of any device. One that a GPU has computed stays there until the
/// host reads its elements.
class SPIRALTORCH_API Mask {
 public:
  /// Creates an empty (0,0) mask.
  Mask() noexcept = default;
  /// Creates a mask from values in row-major order; nonzero is true. Throws `InvalidArgument`
  /// (`length_mismatch`) if there are not rows·cols of them.
  Mask(std::int64_t rows, std::int64_t cols, std::vector<std::uint8_t> values);

  /// Returns the length of each axis. `rows`, `cols` and `shape` describe `sizes().matrix()`.
  [[nodiscard]] const Sizes& sizes() const noexcept { return sizes_; }
  [[nodiscard]] int ndim() const noexcept { return sizes_.ndim(); }
  [[nodiscard]] std::int64_t rows() const noexcept { return shape_.rows; }
  [[nodiscard]] std::int64_t cols() const noexcept { return shape_.cols; }
  [[nodiscard]] std::int64_t size() const noexcept { return shape_.size(); }
  [[nodiscard]] Shape shape() const noexcept { return shape_; }
  /// Returns 1 for true and 0 for false, row by row, valid as long as a copy of the mask lives.
  [[nodiscard]] std::span<const std::uint8_t> span() const&;
  std::span<const std::uint8_t> span() const&& = delete;
  /// Returns an element; negative positions count from the end. Throws `OutOfRange` if there is
  /// none.
  [[nodiscard]] bool at(std::int64_t i, std::int64_t j) const;
  [[nodiscard]] bool operator()(std::int64_t i, std::int64_t j) const { return at(i, j); }

  /// Returns the value of a (1,1) mask, so that `if (loss < 0.1)` works. Throws `InvalidArgument`
  /// (`shape_mismatch`) if it has another shape.
  explicit operator bool() const;
  /// Returns the number of true elements.
  [[nodiscard]] std::int64_t count() const;
  [[nodiscard]] bool any() const { return count() > 0; }
  [[nodiscard]] bool all() const { return count() == size(); }
  /// Returns the flat row-major indices of the true elements, (1, count).
  [[nodiscard]] IndexTensor positions(DeviceId device = {}) const;
  /// Returns a tensor with 1 for true and 0 for false.
  [[nodiscard]] Tensor to_tensor(DeviceId device = {}) const;
  /// Returns the mask with rows and columns exchanged.
  [[nodiscard]] Mask transpose() const;
  [[nodiscard]] std::string repr() const;

  // The logical operators work element by element, and throw `InvalidArgument` if the shapes
  // differ. `ops::expand` broadcasts a mask.
  [[nodiscard]] Mask operator~() const;
  [[nodiscard]] Mask operator!() const { return ~*this; }
  [[nodiscard]] Mask operator&(const Mask& other) const;
  [[nodiscard]] Mask operator|(const Mask& other) const;
  [[nodiscard]] Mask operator^(const Mask& other) const;

 private:
  friend struct detail::MaskAccess;
  struct Values;

  Sizes sizes_{Shape{}};
  Shape shape_{0, 0};
  std::shared_ptr<Values> values_;
  bool is_flat_column_ = false;  // see dimensions.hpp
};

}  // namespace spiraltorch
