// A tag that records what a tensor's rows represent. It is not part of the API.
#pragma once

#include <cstdint>
#include <memory>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "spiraltorch/tensor/sizes.hpp"

namespace spiraltorch::detail {

struct Preprocessing;
class RowEncoding;

/// What a tensor's rows are.
enum class Content : std::uint8_t {
  unknown,
  softmax,     ///< weights of which many may be subnormal, so that a product flushes them to 0
  table_rows,  ///< the encoded rows of a table
  points,      ///< the points of a parameter, an embedding or a file
  computed_points,
  /// Values that belong to a space, although their rows are not points of a fixed space. Examples
  /// are concatenated points, points after a dropout, and points of a learnable curvature. Only
  /// layers and losses read the space of such values.
  coordinates,
  /// Rows of a space that were joined with unmarked rows. Only `from_pretrained` reads the space.
  partly_points,
};

/// Records what a tensor's rows represent. The operation that produces the values sets the mark.
/// Operations that select, join or move whole rows keep it, and all other results are unmarked. An
/// in-place change clears the mark, unless the tensor is a parameter. A change through shared
/// memory, such as a NumPy array's, does not clear it. But such a tensor counts as unmarked while
/// one of a few sampled rows contradicts the mark, as a point outside its ball does.
struct Mark {
  Content content = Content::unknown;
  /// The space of points and coordinates. A learnable curvature is stored as 0.
  RecordedSpace space{};
  std::shared_ptr<const RowEncoding> encoding{};  ///< of `table_rows`

  [[nodiscard]] bool has_space() const noexcept {
    return content >= Content::points && content <= Content::coordinates;
  }
  /// Returns the mark of these rows joined with rows that have the mark `other`.
  [[nodiscard]] Mark joined(const Mark& other) const noexcept;
};

[[nodiscard]] SPIRALTORCH_API Mark mark_of(const Tensor& x) noexcept;
/// Returns the mark that x's elements have with other sizes. Only whole rows keep it.
[[nodiscard]] Mark mark_with_sizes(const Tensor& x, const Sizes& sizes) noexcept;
/// Sets the mark of a new tensor, and returns it.
[[nodiscard]] SPIRALTORCH_API Tensor marked(Tensor x, const Mark& mark);
/// Marks a new tensor as `computed_points` of this space, and returns it.
[[nodiscard]] Tensor computed_in(Tensor x, const RecordedSpace& space);
/// Marks a new tensor as `coordinates` of the space of `source`, if that has one, and returns it.
[[nodiscard]] Tensor in_space_of(Tensor x, const Tensor& source);

}  // namespace spiraltorch::detail
