// The operations that PoincareBall and LearnableBall share.
#pragma once

#include <cmath>
#include <spiraltorch/geometry/group_means.hpp>
#include <string>
#include <type_traits>
#include <vector>

#include "manifold.hpp"

/// Returns an IndexTensor as it is, and converts the whole numbers of a list, an array or a tensor.
inline st::IndexTensor groups_of(nb::handle object, std::int64_t rows) {
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  const std::vector<double> given = numbers("group_means", object, rows);
  std::vector<std::int64_t> groups;
  for (const double value : given) {
    if (value != std::floor(value) || std::abs(value) > 0x1p53) {
      st::fail(st::Errc::invalid_value, "group_means",
               st::text("group of row ", groups.size(), ": got ", value, ", expected an integer"));
    }
    groups.push_back(static_cast<std::int64_t>(value));
  }
  return st::IndexTensor::from_values(1, std::ssize(groups), groups, st::ElementType::i64,
                                      st::DeviceId{});
}

template <class Space>
// NOLINTNEXTLINE(readability-function-size): one parameter for each keyword argument
void view_points(const Space& ball, const st::Tensor& points, GivenPath path,
                 std::optional<std::vector<std::string>> names, GivenNumbers values, bool line,
                 double size) {
  const std::string file = path_of(path);
  const st::BallViewOptions options{
      std::move(names).value_or(std::vector<std::string>{}),
      optional_numbers("view", values).value_or(std::vector<double>{}), line, size};
  const Unlock unlock;
  if constexpr (std::is_same_v<Space, st::PoincareBall>) {
    ball.view(points, file, options);
  } else {
    ball.frozen().view(points, file, options);
  }
}

inline constexpr const char* kGroupMeansDoc =
    "The Fréchet mean of each group of rows.\n\n"
    "Parameters\n----------\n"
    "x : Tensor of shape (r, c)\n"
    "    Points.\n"
    "groups : r integers\n"
    "    The group of each row, from 0 to g - 1 with none left out.\n"
    "weights : r numbers, optional\n"
    "    The non-negative weight of each row; equal by default.\n"
    "tol : float, default 1e-9\n"
    "    The iteration ends when the scaled gradient is smaller.\n"
    "max_iter : int, default 1000\n"
    "    An error is raised after this many iterations.\n\n"
    "Returns\n-------\n"
    "Tensor of shape (g, c)\n"
    "    The means, in the order of the groups.";

inline constexpr const char* kBallViewDoc =
    "Draws points in the unit disk, as an SVG file.\n\n"
    "Parameters\n----------\n"
    "points : Tensor of shape (r, c)\n"
    "    The first two coordinates are drawn.\n"
    "path : str or path\n"
    "    The file to write.\n"
    "names : r strings, optional\n"
    "    Labels. One that would cover another or a point appears only as a tooltip.\n"
    "values : r numbers, optional\n"
    "    The values that colour the points.\n"
    "line : bool, default False\n"
    "    Whether geodesics join consecutive rows.\n"
    "size : float, default 640\n"
    "    The width and height in pixels.";

inline constexpr const char* kBallMeanDoc =
    "The point that minimises the weighted sum of squared distances.\n\n"
    "Parameters\n----------\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n"
    "weights : r numbers, optional\n"
    "    The non-negative weight of each row; equal by default.\n"
    "tol : float, default 1e-9\n"
    "    The iteration ends when the scaled gradient is smaller.\n"
    "max_iter : int, default 1000\n"
    "    An error is raised after this many iterations.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    One row.";

inline constexpr const char* kBallScalarDoc =
    "Multiplies the distance of each point from the origin: t ⊗ x.\n\n"
    "Parameters\n----------\n"
    "t : float or Tensor of shape (r,)\n"
    "    The factor, for all rows or for each.\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    Points, of the shape of `x`.";

inline constexpr const char* kBallMidpointDoc =
    "A weighted midpoint in closed form, which lies near the Fréchet mean.\n\n"
    "Parameters\n----------\n"
    "x : Tensor\n"
    "    Points, one in each of r rows.\n"
    "weights : r numbers, optional\n"
    "    The non-negative weight of each row; equal by default.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    One row: the normalised centroid on the hyperboloid.";

inline constexpr const char* kBallMatvecDoc =
    "A linear map in the tangent space at the origin: expmap0(logmap0(x) @ m).\n\n"
    "Parameters\n----------\n"
    "m : Tensor of shape (c, q)\n"
    "    The matrix.\n"
    "x : Tensor of shape (r, c)\n"
    "    Points.\n\n"
    "Returns\n-------\n"
    "Tensor of shape (r, q)\n"
    "    Points.";

template <class Space, class... Bases>
void def_ball_operations(nb::class_<Space, Bases...>& c) {
  c.def("rim", &Space::rim, "The largest √κ‖x‖ of a point.");
  def_geodesics(c,
                "The exponential map at the origin, tanh(√κ‖v‖)/(√κ‖v‖)·v.\n\n"
                "Parameters\n----------\n"
                "v : Tensor of shape (r, c)\n"
                "    Tangent vectors at the origin, such as ordinary features.\n\n"
                "Returns\n-------\n"
                "Tensor of shape (r, c)\n"
                "    Points at the distance 2‖v‖ from the origin, clipped to the rim.");
  def_model(c, {kBallScalarDoc, kBallMidpointDoc, kBallMeanDoc});
  c.def("project", of_points(&Space::project), "x"_a,
        "Returns `x`, with each row that lies beyond `rim` scaled back to that radius.");
  c.def("mobius_add", of_points(&Space::mobius_add), "x"_a, "y"_a,
        "Möbius addition x ⊕ y, which moves y as the origin moves to x.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor\n"
        "    Points, one in each row. A single row is repeated.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    Points.");
  c.def("mobius_matvec", &Space::mobius_matvec, "m"_a, "x"_a, Unlocked(), kBallMatvecDoc);
  c.def("gyration", of_points(&Space::gyration), "a"_a, "b"_a, "v"_a,
        "Rotates the rows of `v` by gyr[a, b], for the points in the rows of `a` and `b`.");
  c.def("product_dist", &Space::product_dist, "x"_a, "y"_a, Unlocked(),
        "The distance in a product of balls, with one ball for each row.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor of shape (r, c)\n"
        "    Points.\n\n"
        "Returns\n-------\n"
        "float\n"
        "    The root of the sum of the rows' squared distances. It has no gradient.");
  c.def("conformal_factor", conformal_factors<Space>, "x"_a, nb::kw_only(), "keepdim"_a = false,
        Unlocked(),
        "Returns 2/(1 - κ‖x‖²) for the r points of `x`: a vector, or with `keepdim` a column.");
  c.def("to_lorentz", of_points(&Space::to_lorentz), "x"_a,
        "Converts the (r, c) points `x` to (r, c + 1) points of the hyperboloid, time\n"
        "first.");
  c.def(
      "group_means",
      [](const Space& ball, const st::Tensor& x,
         Given<"IndexTensor | spiraltorch.typing.Numbers"> groups, GivenNumbers weights, double tol,
         std::int64_t max_iter) {
        const st::IndexTensor of_rows = groups_of(groups, x.rows());
        const st::geometry::GroupMeansOptions options{weights_of(weights), tol, max_iter};
        const Unlock unlock;
        if constexpr (std::is_same_v<Space, st::PoincareBall>) {
          return st::geometry::group_means(x, of_rows, ball, options);
        } else {
          return ball.group_means(x, of_rows, options);
        }
      },
      "x"_a, "groups"_a, "weights"_a = nb::none(), "tol"_a = 1e-9, "max_iter"_a = 1000,
      kGroupMeansDoc);
  c.def("view", view_points<Space>, "points"_a, "path"_a, "names"_a = nb::none(),
        "values"_a = nb::none(), "line"_a = false, "size"_a = 640.0, kBallViewDoc);
}
