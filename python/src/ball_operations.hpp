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

template <class Space, class... Bases>
void def_ball_operations(nb::class_<Space, Bases...>& c) {
  c.def("rim", &Space::rim, "The largest √κ‖x‖ of a point.");
  def_geodesics(c, "Exponential map at the origin: tanh(√κ‖v‖)/(√κ‖v‖)·v.");
  def_model(c, {"t ⊗ x; t a number or an (r, 1) tensor.", "(1, c) normalised Lorentz centroid.",
                "(1, c) minimiser of the weighted squared distances."});
  c.def("project", &Space::project, "x"_a, Unlocked(),
        "x, or its radial projection to the boundary.");
  c.def("mobius_add", &Space::mobius_add, "x"_a, "y"_a, Unlocked(), "x ⊕ y.");
  c.def("mobius_matvec", &Space::mobius_matvec, "m"_a, "x"_a, Unlocked(),
        "exp_0(log_0(x)·m), m of shape (c, q).");
  c.def("gyration", &Space::gyration, "a"_a, "b"_a, "v"_a, Unlocked(), "The rotation gyr[a, b]v.");
  c.def("product_dist", &Space::product_dist, "x"_a, "y"_a, Unlocked(),
        "Distance in the product of balls, one a row, as a number in double.");
  c.def("conformal_factor", &Space::conformal_factor, "x"_a, Unlocked(), "(r, 1): 2/(1 - κ‖x‖²).");
  c.def("to_lorentz", &Space::to_lorentz, "x"_a, Unlocked(),
        "(r, c + 1) points of the hyperboloid, time first.");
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
      "(g, c): row k is the Fréchet mean of the rows whose group is k. groups has one number a "
      "row, from 0 to g - 1 with none left out.");
  c.def("view", view_points<Space>, "points"_a, "path"_a, "names"_a = nb::none(),
        "values"_a = nb::none(), "line"_a = false, "size"_a = 640.0,
        "Draws the first two coordinates of points in the unit disc, as an SVG file. Names and "
        "values (colours) are one a row; line joins the rows by geodesics. A name that would cover "
        "another one or a point is left out; resting the pointer on a point shows every name.");
}
