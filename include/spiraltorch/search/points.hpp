// Points in double precision, as the search functions take them.
#pragma once

#include <cstdint>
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

}  // namespace spiraltorch::search
