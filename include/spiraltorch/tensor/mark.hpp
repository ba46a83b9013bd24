// The mark by which a result records what its rows are. It is not part of the API.
#pragma once

#include <cstdint>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"

namespace spiraltorch::detail {

/// What a tensor's rows are.
enum class Content : std::uint8_t {
  unknown,
  probabilities,
  log_probabilities,
  points,  ///< of a parameter, an embedding or a file
  computed_points,
  /// Made for a space, but not one point of a fixed space each: several side by side, points after
  /// a dropout, or those of a learnable curvature. Only layers and losses read their space.
  coordinates,
};

/// The operation that makes such values sets the mark. Those that select, join or move whole rows
/// keep it, and the results of all others have none. A change in place ends it, unless the tensor
/// is a parameter. A change through shared memory, such as a NumPy array's, keeps it.
struct Mark {
  Content content = Content::unknown;
  RecordedSpace space{};  ///< of points and coordinates; a learnable curvature is 0

  [[nodiscard]] bool has_space() const noexcept { return content >= Content::points; }
  /// The mark of these rows together with others.
  [[nodiscard]] Mark joined(const Mark& other) const noexcept;
};

[[nodiscard]] SPIRALTORCH_API Mark mark_of(const Tensor& x) noexcept;
/// Sets the mark of a new tensor, and returns it.
[[nodiscard]] SPIRALTORCH_API Tensor marked(Tensor x, const Mark& mark);
/// The same for `computed_points`.
[[nodiscard]] Tensor computed_in(Tensor x, const RecordedSpace& space);
/// The same for `coordinates` of the space that `source` has, if it has one.
[[nodiscard]] Tensor in_space_of(Tensor x, const Tensor& source);

}  // namespace spiraltorch::detail
