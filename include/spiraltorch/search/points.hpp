// Points in double precision, as the search functions take them.
#pragma once

#include <concepts>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::search {

/// A row-major matrix of points, from a tensor or from doubles that float32 would round.
/// Functions that take it throw `InvalidArgument` (`length_mismatch`) unless the values fill `rows`
/// rows of equal length.
struct SPIRALTORCH_API PointRows {
  std::vector<double> values;
  std::int64_t rows = 0;
  /// The space that the tensor records, if any; see `nn::Parameter`.
  spiraltorch::detail::KnownSpace space{};

  PointRows(const Tensor& points);  // NOLINT(google-explicit-constructor)
  PointRows(std::vector<double> all, std::int64_t count) : values(std::move(all)), rows(count) {}
  /// Returns the number of coordinates of a point.
  [[nodiscard]] std::int64_t cols() const noexcept {
    return rows == 0 ? 0 : std::ssize(values) / rows;
  }
};

/// Supports structured bindings: `auto [values, rows] = points`.
template <std::size_t kMember, class Points>
requires std::same_as<std::remove_cvref_t<Points>, PointRows>
auto&& get(Points&& points) noexcept {
  if constexpr (kMember == 0) {
    return std::forward<Points>(points).values;
  } else {
    return std::forward<Points>(points).rows;
  }
}

}  // namespace spiraltorch::search

/// @cond
template <>
struct std::tuple_size<spiraltorch::search::PointRows> : std::integral_constant<std::size_t, 2> {};
template <std::size_t kMember>
struct std::tuple_element<kMember, spiraltorch::search::PointRows>
    : std::tuple_element<kMember, std::pair<std::vector<double>, std::int64_t>> {};
/// @endcond
