// The manifold that is recorded with points, in their mark and in their file. It is not part of the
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
  double rim = kBallMax;  ///< the clipping radius, if the space is a ball

  [[nodiscard]] const char* manifold() const noexcept {
    return is_lorentz ? "lorentz" : "poincare";
  }
  friend bool operator==(const RecordedSpace&, const RecordedSpace&) = default;
};

/// The space of a matrix's rows, or nullopt unless they are known to be points.
using KnownSpace = std::optional<RecordedSpace>;

/// The space that a caller specifies. Members without a value are taken from the points.
struct StatedSpace {
  std::optional<std::string> manifold{};
  std::optional<double> curvature{};

  /// Builds it from the members of an options struct. Default values count as unspecified, because
  /// the struct does not record whether they were set explicitly.
  [[nodiscard]] SPIRALTORCH_API static StatedSpace unless_default(const std::string& manifold,
                                                                  double curvature);
  /// Returns the specified value, or else the recorded one. The fallback is the ball of curvature
  /// −1.
  [[nodiscard]] SPIRALTORCH_API std::string manifold_for(const KnownSpace& recorded) const;
  [[nodiscard]] SPIRALTORCH_API double curvature_for(const KnownSpace& recorded) const;
  /// Returns the manifold and the curvature, and throws if they differ from `recorded`. It clears
  /// `recorded`, so that an explicit default value is not overridden later.
  [[nodiscard]] SPIRALTORCH_API std::pair<std::string, double> settle(std::string_view op,
                                                                      KnownSpace& recorded) const;
};

/// Returns the space in a tensor's mark if its rows are points. `in_space` sets it.
[[nodiscard]] SPIRALTORCH_API KnownSpace space_of(const Tensor& points) noexcept;
SPIRALTORCH_API Tensor in_space(Tensor points, const KnownSpace& space);

/// Returns the fixed space of a tensor's rows, even if only some are known to be its points.
[[nodiscard]] SPIRALTORCH_API KnownSpace space_of_some_rows(const Tensor& rows) noexcept;

/// Returns the space that a file records for one of its matrices.
[[nodiscard]] KnownSpace stored_space(const SafetensorsFile& file, const std::string& name);

/// Throws `curvature_mismatch` if points are used in a space other than their recorded one,
/// including "euclidean".
SPIRALTORCH_API void check_same_space(std::string_view op, const KnownSpace& recorded,
                                      std::string_view manifold, double curvature);

}  // namespace spiraltorch::detail
