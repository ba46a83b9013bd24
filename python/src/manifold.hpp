#pragma once

#include <cstdint>
#include <functional>

#include "arrays.hpp"
#include "points.hpp"
#include "scalars.hpp"

// The bindings that PoincareBall, Lorentz and their learnable versions share.

inline constexpr const char* kExpmapDoc =
    "The exponential map: follows each tangent vector along a geodesic.\n\n"
    "Parameters\n----------\n"
    "x : Tensor\n"
    "    Points, one in each row. A single row is repeated.\n"
    "v : Tensor\n"
    "    Tangent vectors at `x`, with as many columns.\n\n"
    "Returns\n-------\n"
    "Tensor\n"
    "    The points that are reached.";

template <class Space, class... Bases>
void def_distances(nb::class_<Space, Bases...>& c) {
  c.def("dist", distances<Space>, "x"_a, "y"_a, "squared"_a = false, nb::kw_only(),
        "keepdim"_a = false, Unlocked(),
        "The geodesic distances of corresponding rows.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor\n"
        "    Points along the last axis. The other axes broadcast.\n"
        "squared : bool, default False\n"
        "    Whether to return the squares.\n"
        "keepdim : bool, default False\n"
        "    Whether to keep the last axis, with the length 1.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    The distances, without the last axis.");
  c.def("dist_matrix", &Space::dist_matrix, "x"_a, "y"_a = nb::none(), Unlocked(),
        "The geodesic distances of all pairs of rows.\n\n"
        "Parameters\n----------\n"
        "x : Tensor\n"
        "    Points, one in each of r rows.\n"
        "y : Tensor, optional\n"
        "    Points, one in each of s rows; `x` by default.\n\n"
        "Returns\n-------\n"
        "Tensor of shape (r, s)\n"
        "    The distances.");
}

/// The maps between points and tangent vectors, geodesics and distances.
template <class Space, class... Bases>
void def_geodesics(nb::class_<Space, Bases...>& c, const char* expmap0) {
  c.def("expmap0", of_points(&Space::expmap0), "v"_a, expmap0);
  c.def("logmap0", of_points(&Space::logmap0), "y"_a,
        "The logarithmic map at the origin, which inverts `expmap0`.\n\n"
        "Parameters\n----------\n"
        "y : Tensor\n"
        "    Points, one in each row.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    Tangent vectors at the origin, of the shape of `y`.");
  c.def("expmap", of_points(&Space::expmap), "x"_a, "v"_a, kExpmapDoc);
  c.def("logmap", of_points(&Space::logmap), "x"_a, "y"_a,
        "The logarithmic map, which inverts `expmap`.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor\n"
        "    Points, one in each row. A single row is repeated.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    The tangent vectors at `x` that lead to `y`.");
  c.def(
      "geodesic",
      [](const Space& space, const st::Tensor& x, const st::Tensor& y, GivenOperand t) {
        const st::Scalars at = scalars_of("geodesic", t);
        st::require(x.cols() > 1 || y.cols() == 1, st::Errc::shape_mismatch, "geodesic",
                    "x: got one column, expected points as in y. The position comes last: "
                    "geodesic(x, y, t)");
        const Unlock unlock;
        return space.geodesic(x, y, at);
      },
      "x"_a, "y"_a, "t"_a,
      "A point of the geodesic through two points.\n\n"
      "Parameters\n----------\n"
      "x, y : Tensor\n"
      "    Points, one in each row. A single row is repeated.\n"
      "t : float or Tensor of shape (r,)\n"
      "    The position: 0 gives `x`, 0.5 the midpoint, and 1 gives `y`.\n\n"
      "Returns\n-------\n"
      "Tensor\n"
      "    One point for each row.");
  def_distances(c);
}

/// The docstrings that differ between the ball and the hyperboloid.
struct ModelDocs {
  const char* mobius_scalar;
  const char* gyromidpoint;
  const char* frechet_mean;
};

/// Binds the curvature, equality and repr of a model of constant curvature.
template <class Space>
void def_value(nb::class_<Space>& c) {
  c.def("curvature", &Space::curvature, "The curvature.");
  c.def("radius", &Space::radius, "1/√κ.");
  c.def("__repr__", &Space::repr);
  c.def(
      "__eq__", [](const Space& a, const Space& b) { return a == b; }, nb::is_operator(),
      nb::sig(kEquals));
  c.def("__hash__", [](const Space& space) { return std::hash<double>()(space.curvature()); });
}

/// The other operations that both models have.
template <class Space, class... Bases>
void def_model(nb::class_<Space, Bases...>& c, const ModelDocs& docs) {
  c.def("parallel_transport", of_points(&Space::parallel_transport), "x"_a, "y"_a, "v"_a,
        "Moves tangent vectors along geodesics, and keeps their lengths and angles.\n\n"
        "Parameters\n----------\n"
        "x, y : Tensor\n"
        "    The first and the last point, one in each row.\n"
        "v : Tensor\n"
        "    Tangent vectors at `x`.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    Tangent vectors at `y`.");
  c.def("egrad2rgrad", of_points(&Space::egrad2rgrad), "x"_a, "g"_a,
        "Converts Euclidean gradients to Riemannian ones.\n\n"
        "Parameters\n----------\n"
        "x : Tensor\n"
        "    Points, one in each row.\n"
        "g : Tensor\n"
        "    The gradients with respect to the coordinates of `x`, such as `x.grad`.\n\n"
        "Returns\n-------\n"
        "Tensor\n"
        "    Tangent vectors at `x`.");
  c.def(
      "mobius_scalar",
      [](const Space& space, GivenOperand t, const st::Tensor& x) {
        const st::Scalars factor = scalars_of("mobius_scalar", t);
        const Unlock unlock;
        return space.mobius_scalar(factor, x);
      },
      "t"_a, "x"_a, docs.mobius_scalar);
  c.def(
      "gyromidpoint",
      [](const Space& space, const st::Tensor& x, GivenNumbers w) {
        const auto weights = weights_of(w);
        const Unlock unlock;
        return space.gyromidpoint(x, weights);
      },
      "x"_a, "weights"_a = nb::none(), docs.gyromidpoint);
  c.def(
      "frechet_mean",
      [](const Space& space, const st::Tensor& x, GivenNumbers w, double tol, std::int64_t most) {
        const auto weights = weights_of(w);
        const Unlock unlock;
        return space.frechet_mean(x, weights, tol, most);
      },
      "x"_a, "weights"_a = nb::none(), "tol"_a = 1e-9, "max_iter"_a = 1000, docs.frechet_mean);
}
