// The manifold that travels with points, in their mark and in their file. It is not part of the
// API.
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
  friend bool operator==(const RecordedSpace&, const RecordedSpace&) = default;
};

/// Nothing unless the rows are known to be points.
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

/// `mark_of` and `marked` for points.
[[nodiscard]] SPIRALTORCH_API KnownSpace space_of(const Tensor& points) noexcept;
SPIRALTORCH_API Tensor in_space(Tensor points, const KnownSpace& space);

/// Returns the space that a file records for one of its matrices.
[[nodiscard]] KnownSpace stored_space(const SafetensorsFile& file, const std::string& name);

/// Warns if points are read in another space than their recorded one. "euclidean" is such a space.
SPIRALTORCH_API void warn_of_other_space(std::string_view op, const KnownSpace& recorded,
                                         std::string_view manifold, double curvature);

}  // namespace spiraltorch::detail
