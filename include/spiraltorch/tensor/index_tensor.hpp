#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

namespace detail {
struct IndexAccess;

/// Truth values are no row numbers.
template <class T>
concept Integer = std::integral<T> && !std::same_as<T, bool>;

/// An integer of a list in braces. Floating-point numbers do not convert to it, so that their
/// lists select a caller's other overloads. Constants are taken by value: a reference would need a
/// lambda to capture them, and a static member to have a definition.
struct ListedInteger {
  // NOLINTBEGIN(google-explicit-constructor, bugprone-forwarding-reference-overload)
  template <std::integral T>
  constexpr ListedInteger(T number) noexcept : value(static_cast<std::int64_t>(number)) {}
  template <std::convertible_to<std::int64_t> T>
    requires std::is_enum_v<T>
  constexpr ListedInteger(T number) noexcept : value(static_cast<std::int64_t>(number)) {}
  template <class T>
    requires(!std::is_scalar_v<std::remove_cvref_t<T>>) &&
            requires(T&& number) { std::int64_t{std::forward<T>(number)}; }
  constexpr ListedInteger(T&& number) : value{std::forward<T>(number)} {}
  // NOLINTEND(google-explicit-constructor, bugprone-forwarding-reference-overload)
  std::int64_t value;
};
}  // namespace detail

/// A row-major array of integers, with up to six axes: rows to select, edges, or the columns that
/// top-k selection found. It is int32, or int64 where an element may exceed that. Copies share
/// their storage, and axes may be 0. `ops/indices.hpp` converts it from and to other arrays.
///
/// @code
///   const IndexTensor edges(3, 2, {0, 1, 1, 2, 2, 0});
///   const IndexTensor batch = edges.slice({0, 2}, {});
///   const Tensor sources = ops::index_select(Tensor::randn(3, 8), batch.slice({}, {0, 1}));
/// @endcode
class SPIRALTORCH_API IndexTensor {
 public:
  /// Without rows and columns, until it is assigned to; so is one that was moved from.
  IndexTensor() noexcept;
  /// Copies rows·cols integers in row-major order to the default device. Throws `InvalidArgument`
  /// if their number differs or one exceeds int64. Call it with parentheses: `IndexTensor{1, 1,
  /// {7}}` is the row 1, 1, 7.
  IndexTensor(std::int64_t rows, std::int64_t cols,
              std::initializer_list<detail::ListedInteger> values);
  template <std::same_as<std::int64_t> T>
  IndexTensor(std::int64_t rows, std::int64_t cols, std::initializer_list<T> values)
      : IndexTensor(narrowest({rows, cols}, values, true)) {}
  template <detail::Integer T>
  IndexTensor(std::int64_t rows, std::int64_t cols, const std::vector<T>& values)
      : IndexTensor(narrowest({rows, cols}, {values.begin(), values.end()}, std::is_signed_v<T>)) {}
  /// Makes one row of a list, as in `index_select(x, {7, 8, 30})`.
  IndexTensor(std::initializer_list<detail::ListedInteger> values)
      : IndexTensor(1, std::ssize(values), values) {}
  template <std::same_as<std::int64_t> T>
  IndexTensor(std::initializer_list<T> values) : IndexTensor(1, std::ssize(values), values) {}
  template <detail::Integer T>
  IndexTensor(const std::vector<T>& values)  // NOLINT(google-explicit-constructor)
      : IndexTensor(1, std::ssize(values), values) {}
  /// Makes a row of each pair, such as an edge.
  template <detail::Integer T>
  IndexTensor(const std::vector<std::pair<T, T>>& pairs)  // NOLINT(google-explicit-constructor)
      : IndexTensor(std::ssize(pairs), 2, flattened(pairs)) {}
  /// Uninitialised memory. `invalid_shape` for a negative axis; `dtype` unless i32 or i64.
  [[nodiscard]] static IndexTensor empty(std::int64_t rows, std::int64_t cols, ElementType type,
                                         DeviceId device = {});
  /// Copies rows·cols integers; `length_mismatch` otherwise, `invalid_value` for one beyond `type`.
  [[nodiscard]] static IndexTensor from_values(std::int64_t rows, std::int64_t cols,
                                               const std::vector<std::int64_t>& values,
                                               ElementType type = ElementType::i32,
                                               DeviceId device = default_device());

  IndexTensor(const IndexTensor& other) noexcept;
  IndexTensor(IndexTensor&& other) noexcept;
  IndexTensor& operator=(const IndexTensor& other) noexcept;
  IndexTensor& operator=(IndexTensor&& other) noexcept;
  ~IndexTensor();

  /// The length of each axis. `rows`, `cols` and `shape` describe `sizes().matrix()`.
  [[nodiscard]] const Sizes& sizes() const noexcept { return sizes_; }
  [[nodiscard]] int ndim() const noexcept { return sizes_.ndim(); }
  [[nodiscard]] std::int64_t rows() const noexcept { return shape_.rows; }
  [[nodiscard]] std::int64_t cols() const noexcept { return shape_.cols; }
  [[nodiscard]] std::int64_t size() const noexcept { return shape_.size(); }
  [[nodiscard]] Shape shape() const noexcept { return shape_; }
  [[nodiscard]] ElementType type() const noexcept { return type_; }
  /// "int32" or "int64".
  [[nodiscard]] std::string dtype() const;
  [[nodiscard]] DeviceId device() const noexcept { return buffer_->device(); }
  [[nodiscard]] const std::shared_ptr<Buffer>& buffer() const noexcept { return buffer_; }
  /// Flat row-major copy.
  [[nodiscard]] std::vector<std::int64_t> data() const;
  [[nodiscard]] std::vector<std::vector<std::int64_t>> tolist() const;
  /// The element of a (1,1) tensor, else `shape_mismatch`.
  [[nodiscard]] std::int64_t item() const;
  /// Negative positions count from the end; `out_of_range`.
  [[nodiscard]] std::int64_t at(std::int64_t i, std::int64_t j) const;
  [[nodiscard]] std::int64_t operator()(std::int64_t i, std::int64_t j) const { return at(i, j); }
  /// Returns a copy of the rows and columns that Python's slices would select, in time proportional
  /// to its size. `{0, 1}` is the first row or column, while `{0}` runs from there to the end.
  [[nodiscard]] IndexTensor slice(Slice rows, Slice cols) const;
  /// Returns a (1,cols) copy of a row. Negative numbers count from the end. Throws `OutOfRange`.
  [[nodiscard]] IndexTensor row(std::int64_t i) const;
  /// Returns a copy of the listed rows, as `row` does of one.
  [[nodiscard]] IndexTensor operator[](const IndexTensor& rows) const;
  /// Returns a copy with rows and columns exchanged.
  [[nodiscard]] IndexTensor transpose() const;
  /// The same tensor if it is there already, else a copy.
  [[nodiscard]] IndexTensor to(DeviceId device) const;
  /// The smallest and the largest element, (0, -1) without elements. Host memory is read each time,
  /// for others may write it; a device's at most once a tensor, its copies included.
  [[nodiscard]] std::pair<std::int64_t, std::int64_t> bounds() const;
  [[nodiscard]] std::string repr() const;
  [[nodiscard]] KernelOperand operand() const;

 private:
  friend struct detail::IndexAccess;
  struct Bounds;
  IndexTensor(std::shared_ptr<Buffer> buffer, Shape shape, ElementType type);
  [[nodiscard]] static IndexTensor narrowest(Shape shape, const std::vector<std::int64_t>& values,
                                             bool were_signed);
  template <class T>
  [[nodiscard]] static std::vector<T> flattened(const std::vector<std::pair<T, T>>& pairs) {
    std::vector<T> out;
    out.reserve(2 * pairs.size());
    for (const auto& [first, second] : pairs) {
      out.push_back(first);
      out.push_back(second);
    }
    return out;
  }

  std::shared_ptr<Buffer> buffer_;
  std::shared_ptr<Bounds> bounds_;  // of memory on a device
  Sizes sizes_{Shape{}};
  Shape shape_;
  ElementType type_;
  bool is_flat_column_ = false;  // see dimensions.hpp
};

}  // namespace spiraltorch
