// A read-only span parameter that also accepts a braced list.
#pragma once

#include <concepts>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <span>
#include <type_traits>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

namespace detail {
// Matches a contiguous range of T. It compiles much faster than the constraint of span's
// constructor.
template <class Range, class T>
concept InRow = requires(const Range& elements) {
  requires std::is_same_v<decltype(elements.data()), const T*>;
  { elements.size() } -> std::same_as<std::size_t>;
};
}  // namespace detail

/// A non-owning view of contiguous elements, like `std::span<const T>`. It also accepts a braced
/// list, as in `Tensor::cat_rows({x, y})`.
template <class T>
class List : public std::span<const T> {
 public:
  constexpr List() noexcept = default;
  /// Views a braced list, whose elements live until the end of the statement that contains it.
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr List(std::initializer_list<T> elements SPIRALTORCH_BOUND) noexcept
      : List(elements.begin(), elements.size()) {}
  /// Views a container, such as a vector, which must outlive the list.
  template <class Range>
    requires detail::InRow<Range, T>
  // NOLINTNEXTLINE(google-explicit-constructor)
  constexpr List(const Range& elements SPIRALTORCH_BOUND)
      : List(elements.data(), elements.size()) {}
  template <class Range>
    requires(!detail::InRow<Range, T> && std::convertible_to<const Range&,
                                                             std::span<const T>>)
  constexpr List(const Range& elements)  // NOLINT(google-explicit-constructor)
      : std::span<const T>(elements) {}
  constexpr List(const T* first, std::size_t count) noexcept : std::span<const T>(first, count) {}
  template <std::contiguous_iterator First>
    requires std::convertible_to<std::iter_reference_t<First>, const T&>
  constexpr List(First first, First last) : std::span<const T>(first, last) {}
};

}  // namespace spiraltorch
