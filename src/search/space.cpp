#include "search/space.hpp"

#include <cmath>

#include "search/tree.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Converts points to the unit ball, which the trees use.
namespace spiraltorch::search {
namespace {

constexpr double kOffSheet = 1e-3;  // relative tolerance for the time coordinate
// beyond this time coordinate, points round to the ball's boundary
constexpr double kLastTime = 1e15;

bool is_inside(const double* point, std::int64_t dim) { return square_of(point, dim) < 1.0; }

// Maps a point of the hyperboloid to the unit ball. The time coordinate is recomputed from the
// other coordinates.
bool place_hyperboloid(const double* from, std::int64_t dim, double radius, double* to) {
  double square = radius * radius;
  for (std::int64_t j = 1; j <= dim; ++j) square += from[j] * from[j];
  const double time = std::sqrt(square);
  for (std::int64_t j = 0; j < dim; ++j) to[j] = from[j + 1] / (time + radius);
  return std::isinf(time) || std::abs(from[0] - time) <= kOffSheet * time;
}

bool place_ball(const double* from, std::int64_t dim, double radius, double* to) {
  for (std::int64_t j = 0; j < dim; ++j) to[j] = from[j] / radius;
  return is_inside(to, dim);
}

}  // namespace

std::vector<double> Space::placed(std::string_view op, const PointRows& points) const {
  if (points.rows * points.cols() != std::ssize(points.values)) {
    fail(Errc::length_mismatch, op,
         text("points: got ", points.values.size(), " numbers, expected equally many for each of ",
              points.rows, " points"));
  }
  detail::check_same_space(op, points.space, manifold(), curvature);
  if (points.rows > 0 && points.cols() != width()) {
    fail(Errc::shape_mismatch, op,
         text("points: got ", points.cols(), " numbers each, expected ", width()));
  }
  std::vector<double> out(static_cast<std::size_t>(points.rows * dim));
  for (std::int64_t i = 0; i < points.rows; ++i) {
    check_interrupt();
    const double* from = &points.values[static_cast<std::size_t>(i * width())];
    double* to = &out[static_cast<std::size_t>(i * dim)];
    double sum = 0.0;
    for (std::int64_t j = 0; j < width(); ++j) sum += std::abs(from[j]);
    if (!std::isfinite(sum)) {
      fail(Errc::non_finite, op,
           text("points: got a number that is not finite in row ", i, ", expected finite ones"));
    }
    if (model == Model::flat && !place_ball(from, dim, radius, to)) {
      fail(Errc::invalid_value, op,
           text("points: got row ", i, " far from the origin, expected distances below ", radius));
    } else if (model == Model::ball && !place_ball(from, dim, radius, to)) {
      fail(Errc::invalid_value, op,
           text("points: got row ", i, " outside the ball, expected points inside the radius ",
                radius, " (manifold 'lorentz' takes points of the hyperboloid)"));
    } else if (model == Model::hyperboloid && !place_hyperboloid(from, dim, radius, to)) {
      fail(Errc::invalid_value, op,
           text("points: got row ", i, " off the hyperboloid, expected time² = ", radius * radius,
                " + the squares of the others, time first"));
    } else if (model == Model::hyperboloid &&
               !(from[0] <= kLastTime * radius && is_inside(to, dim))) {
      fail(Errc::invalid_value, op,
           text("points: got row ", i, " with the time ", from[0], ", expected at most ",
                kLastTime * radius, ": float64 cannot distinguish points that are farther out"));
    }
  }
  return out;
}

}  // namespace spiraltorch::search
