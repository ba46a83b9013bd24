// The lengths of a tensor's axes, and arguments that name axes.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/shape.hpp"

namespace spiraltorch {

/// A tensor, an index tensor or a mask has at most so many axes.
inline constexpr int kMostAxes = 6;

/// The length of each axis. A number has none, a vector one and a matrix two. Whatever would add a
/// seventh axis throws `InvalidArgument`.
///
/// @code
///   const Tensor tokens = Tensor::randn(6, 8).reshape({2, 3, 8});
///   const std::int64_t width = tokens.sizes()[-1];
/// @endcode
class SPIRALTORCH_API Sizes {
 public:
  constexpr Sizes() noexcept = default;
  Sizes(std::initializer_list<std::int64_t> sizes) : Sizes(std::span(sizes)) {}
  Sizes(const std::vector<std::int64_t>& sizes)  // NOLINT(google-explicit-constructor)
      : Sizes(std::span(sizes)) {}
  explicit Sizes(std::span<const std::int64_t> sizes) {
    for (const std::int64_t size : sizes) push_back(size);
  }
  explicit constexpr Sizes(Shape matrix) noexcept : values_{matrix.rows, matrix.cols}, ndim_(2) {}

  [[nodiscard]] constexpr int ndim() const noexcept { return ndim_; }
  /// Returns the length of an axis, which must exist. A negative one counts from the end.
  [[nodiscard]] constexpr std::int64_t operator[](int axis) const noexcept {
    return values_[static_cast<std::size_t>(axis < 0 ? axis + ndim_ : axis)];
  }
  [[nodiscard]] constexpr std::int64_t& operator[](int axis) noexcept {
    return values_[static_cast<std::size_t>(axis < 0 ? axis + ndim_ : axis)];
  }
  [[nodiscard]] constexpr const std::int64_t* begin() const noexcept { return values_.data(); }
  [[nodiscard]] constexpr const std::int64_t* end() const noexcept { return begin() + ndim_; }

  /// Returns the product of the lengths of the axes in [first, last).
  [[nodiscard]] constexpr std::int64_t product(int first, int last) const noexcept {
    std::int64_t out = 1;
    for (int axis = first; axis < last; ++axis) out *= (*this)[axis];
    return out;
  }
  /// Returns the number of elements.
  [[nodiscard]] constexpr std::int64_t numel() const noexcept { return product(0, ndim_); }
  /// Returns the matrix that kernels see: the last axis is its columns, and all others its rows.
  [[nodiscard]] constexpr Shape matrix() const noexcept {
    return ndim_ == 0 ? Shape{1, 1} : Shape{product(0, ndim_ - 1), (*this)[-1]};
  }

  void push_back(std::int64_t size) {
    if (ndim_ == kMostAxes) refuse_another_axis();
    (*this)[ndim_++] = size;
  }
  /// Returns the axes in [first, last).
  [[nodiscard]] Sizes part(int first, int last) const {
    return Sizes(std::span(begin() + first, begin() + last));
  }
  /// Returns these sizes with others in place of the axes in [first, last).
  [[nodiscard]] Sizes replaced(int first, int last, const Sizes& others) const;
  /// Returns these sizes with another length of the last axis. A number becomes a vector.
  [[nodiscard]] Sizes with_last(std::int64_t size) const {
    return replaced(std::max(ndim_ - 1, 0), ndim_, {size});
  }

  friend constexpr bool operator==(const Sizes&, const Sizes&) = default;

 private:
  [[noreturn]] static void refuse_another_axis();

  std::array<std::int64_t, kMostAxes> values_{};  // 0 beyond the last axis
  int ndim_ = 0;
};

/// Returns "()", "(3,)" or "(2, 3, 4)".
[[nodiscard]] SPIRALTORCH_API std::string to_text(const Sizes& sizes);

/// Returns the sizes of an elementwise result, by NumPy's rules. Throws `InvalidArgument`
/// (`shape_mismatch`) if the operands do not broadcast. It also refuses (n, 1, …) beside (n, …),
/// such as a column beside a vector, because all pairs are rarely what was meant.
[[nodiscard]] SPIRALTORCH_API Sizes broadcast_sizes(std::string_view op, const Sizes& a,
                                                    const Sizes& b);

/// One axis, several or all. A negative axis counts from the end.
class Axes {
 public:
  // NOLINTBEGIN(google-explicit-constructor)
  Axes(std::int64_t axis) : listed_(std::in_place, 1, axis) {}
  Axes(std::initializer_list<std::int64_t> axes) : listed_(axes) {}
  Axes(std::vector<std::int64_t> axes) : listed_(std::move(axes)) {}
  Axes(std::nullopt_t /*all*/) {}
  // NOLINTEND(google-explicit-constructor)
  [[nodiscard]] static Axes all() { return std::nullopt; }

  /// Returns the axes as they were given, or nothing for all.
  [[nodiscard]] const std::optional<std::vector<std::int64_t>>& listed() const noexcept {
    return listed_;
  }

 private:
  std::optional<std::vector<std::int64_t>> listed_;
};

namespace detail {

/// Returns the position of an axis among `count`, or throws `out_of_range`.
[[nodiscard]] SPIRALTORCH_API int axis_position(std::string_view op, std::int64_t axis, int count);
/// Returns whether each of `count` axes is named. Throws if one is named twice.
[[nodiscard]] SPIRALTORCH_API std::array<bool, kMostAxes> named_axes(std::string_view op,
                                                                     const Axes& axes, int count);

/// Throws `invalid_shape` for a negative size, or for more elements than a tensor may have.
SPIRALTORCH_API void check_sizes(std::string_view op, const Sizes& sizes);
/// Returns sizes with `count` elements. One of the given ones may be −1, and is inferred.
[[nodiscard]] SPIRALTORCH_API Sizes inferred_sizes(std::int64_t count, Sizes given);

[[noreturn]] SPIRALTORCH_API void refuse_axes(std::string_view op, const Sizes& sizes);
/// Throws `invalid_shape` for more than two axes. A function that knows only matrices calls it.
template <class... T>
void check_matrices(std::string_view op, const T&... operands) {
  ((operands.ndim() > 2 ? refuse_axes(op, operands.sizes()) : void()), ...);
}
/// Throws `shape_mismatch` unless the sizes are equal, or one is the matrix of the other.
SPIRALTORCH_API void check_same_sizes(std::string_view op, std::string_view what, const Sizes& got,
                                      const Sizes& expected);

}  // namespace detail
}  // namespace spiraltorch
