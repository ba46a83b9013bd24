// The manifold that travels with the points of a parameter, of an embedding or of a file. It is not
// part of the API.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/limits.hpp"

namespace spiraltorch {
class Tensor;
struct SafetensorsFile;
}  // namespace spiraltorch

namespace spiraltorch::detail {

/// The hyperbolic space of a matrix's rows.
struct RecordedSpace {
  bool is_lorentz = false;
  double curvature = -1.0;
  double rim = kBallMax;  ///< of a ball

  [[nodiscard]] const char* manifold() const noexcept {
    return is_lorentz ? "lorentz" : "poincare";
  }
};

/// Nothing for Euclidean data and for the results of computations.
using KnownSpace = std::optional<RecordedSpace>;

/// What a caller says of the space. Members without a value are left to the points.
struct StatedSpace {
  std::optional<std::string> manifold{};
  std::optional<double> curvature{};

  /// From a struct of options, whose members cannot tell whether their defaults were stated.
  [[nodiscard]] SPIRALTORCH_API static StatedSpace unless_default(const std::string& manifold,
                                                                  double curvature);
  /// The stated value, else the recorded one, else that of the ball of curvature −1.
  [[nodiscard]] SPIRALTORCH_API std::string manifold_for(const KnownSpace& recorded) const;
  [[nodiscard]] SPIRALTORCH_API double curvature_for(const KnownSpace& recorded) const;
  /// Returns both, and warns if they differ from the record. It clears the record, so that a stated
  /// default is then taken as it is.
  [[nodiscard]] SPIRALTORCH_API std::pair<std::string, double> settle(std::string_view op,
                                                                      KnownSpace& recorded) const;
};

[[nodiscard]] SPIRALTORCH_API const KnownSpace& space_of(const Tensor& points) noexcept;
/// Records the space of a new tensor, and returns it. A change in place removes the record, except
/// from a parameter.
SPIRALTORCH_API Tensor in_space(Tensor points, const KnownSpace& space);
/// Precedes changes through shared host memory, such as a NumPy view's. The record ends if the
/// first coordinate that is not 0 changes, as it does when the points are rescaled or converted.
void watch_space(const Tensor& points);

/// Returns the space that a file records for one of its matrices.
[[nodiscard]] KnownSpace stored_space(const SafetensorsFile& file, const std::string& name);

/// Warns if points are read in another space than their recorded one. "euclidean" is such a space.
/// In a training loop, `once` keeps each message from being repeated.
SPIRALTORCH_API void warn_of_other_space(std::string_view op, const KnownSpace& recorded,
                                         std::string_view manifold, double curvature,
                                         bool once = false);

}  // namespace spiraltorch::detail
