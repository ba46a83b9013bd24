// Wraps the functions of manifolds, which read a vector as one point.
#pragma once

#include <algorithm>
#include <utility>

#include "dimensions.hpp"

/// Returns the dimensions of points that are computed from these: a matrix if any of them is one.
template <class... Points>
[[nodiscard]] int ndim_of_all(const Points&... points) {
  return std::max({1, ndim_of(points)...});
}

/// Returns a column with a number for each row of the points: a vector, or a number for one point.
[[nodiscard]] inline st::Tensor one_for_each(st::Tensor column, int ndim_of_points,
                                             bool keepdim = false) {
  return with_ndim(std::move(column), keepdim ? ndim_of_points : ndim_of_points - 1);
}

/// Wraps a method that maps points to points, and runs it without the interpreter lock.
template <class Space, class... Points>
auto of_points(st::Tensor (Space::*method)(Points...) const) {
  return [method](const Space& space, Points... points) {
    const Unlock unlock;
    return with_ndim((space.*method)(points...), ndim_of_all(points...));
  };
}

template <class Space>
st::Tensor distances(const Space& space, const st::Tensor& x, const st::Tensor& y, bool squared,
                     bool keepdim) {
  return one_for_each(space.dist(x, y, squared), ndim_of_all(x, y), keepdim);
}

template <class Space>
st::Tensor conformal_factors(const Space& space, const st::Tensor& x, bool keepdim) {
  return one_for_each(space.conformal_factor(x), ndim_of_all(x), keepdim);
}

template <class Space>
st::Tensor mapped_points(const Space& space, const st::Tensor& matrix, const st::Tensor& x) {
  return with_ndim(space.mobius_matvec(matrix, x), ndim_of_all(x));
}
