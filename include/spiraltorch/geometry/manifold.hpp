#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"

namespace spiraltorch {

/// Flat space. It has the ball's most common operations, so that a Euclidean twin is the same
/// program.
struct Euclidean {
  /// Returns ‖x − y‖ of corresponding rows as (r, 1), or its square. A single row is repeated.
  [[nodiscard]] SPIRALTORCH_API static Tensor dist(const Tensor& x, const Tensor& y,
                                                   bool squared = false);
  /// Returns the (r, s) distances of all pairs of rows; y is x by default. Throws `InvalidArgument`
  /// if a coordinate is not finite.
  [[nodiscard]] SPIRALTORCH_API static Tensor dist_matrix(const Tensor& x,
                                                          const std::optional<Tensor>& y = {});
  /// The exponential and the logarithmic map return a copy.
  [[nodiscard]] static Tensor expmap0(const Tensor& v) { return v.clone(); }
  [[nodiscard]] static Tensor logmap0(const Tensor& y) { return y.clone(); }

  friend bool operator==(const Euclidean&, const Euclidean&) = default;
};

/// Where the rows of a parameter live.
using Manifold = std::variant<Euclidean, PoincareBall, Lorentz>;

/// 0 for flat space.
[[nodiscard]] SPIRALTORCH_API double curvature_of(const Manifold& manifold) noexcept;
/// The ball's rim (`PoincareBall::rim`), 1 for the other manifolds.
[[nodiscard]] SPIRALTORCH_API double rim_of(const Manifold& manifold) noexcept;
/// ", rim=0.999999" of a ball whose rim is not the usual one, else nothing.
[[nodiscard]] SPIRALTORCH_API std::string shown_rim(const PoincareBall& ball);
/// "Euclidean()", "PoincareBall(curvature=-1)", "Lorentz(curvature=-1)".
[[nodiscard]] SPIRALTORCH_API std::string to_text(const Manifold& manifold);

namespace detail {
/// Returns the record that the points of a parameter on this manifold carry.
[[nodiscard]] KnownSpace record_of(const Manifold& manifold) noexcept;
/// Throws `curvature_mismatch` if a hyperbolic manifold is given points that carry another one.
void check_same_manifold(std::string_view op, const Tensor& points, const Manifold& manifold);
}  // namespace detail

}  // namespace spiraltorch
