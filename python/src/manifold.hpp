#pragma once

#include <cstdint>
#include <functional>

#include "arrays.hpp"
#include "scalars.hpp"

// The bindings that PoincareBall, Lorentz and their learnable twins share.

/// The maps between points and tangent vectors, geodesics and distances.
template <class Space, class... Bases>
void def_geodesics(nb::class_<Space, Bases...>& c, const char* expmap0) {
  c.def("expmap0", &Space::expmap0, "v"_a, Unlocked(), expmap0);
  c.def("logmap0", &Space::logmap0, "y"_a, Unlocked(), "Its inverse.");
  c.def("expmap", &Space::expmap, "x"_a, "v"_a, Unlocked(), "Exponential map at x.");
  c.def("logmap", &Space::logmap, "x"_a, "y"_a, Unlocked(),
        "The tangent vector at x whose exponential is y.");
  c.def(
      "geodesic",
      [](const Space& space, const st::Tensor& x, const st::Tensor& y, GivenOperand t) {
        const st::Scalars at = scalars_of("geodesic", t);
        const Unlock unlock;
        return space.geodesic(x, y, at);
      },
      "x"_a, "y"_a, "t"_a, "The point at t of the geodesic from x (0) to y (1).");
  c.def("dist", &Space::dist, "x"_a, "y"_a, "squared"_a = false, Unlocked(),
        "(r, 1) geodesic distances.");
  c.def("dist_matrix", &Space::dist_matrix, "x"_a, "y"_a = nb::none(), Unlocked(),
        "(r, s) distances of all pairs of rows; without y of x to itself.");
}

/// The docstrings that differ between the ball and the hyperboloid.
struct ModelDocs {
  const char* mobius_scalar;
  const char* gyromidpoint;
  const char* frechet_mean;
};

/// The curvature, equality and text of a model of constant curvature.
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
  c.def("parallel_transport", &Space::parallel_transport, "x"_a, "y"_a, "v"_a, Unlocked(),
        "v carried along the geodesic from x to y.");
  c.def("egrad2rgrad", &Space::egrad2rgrad, "x"_a, "g"_a, Unlocked(),
        "Riemannian gradient of a Euclidean differential.");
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
