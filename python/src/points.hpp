// Wraps the functions of manifolds, which read a vector as one point.
#pragma once

#include <algorithm>
#include <utility>

#include "dimensions.hpp"

/// Drops the last axis of a result that has a number for each point, unless it is to be kept.
[[nodiscard]] inline st::Tensor one_for_each(st::Tensor numbers, bool keepdim = false) {
  const st::Sizes sizes = numbers.sizes().part(0, std::max(numbers.ndim() - 1, 0));
  return keepdim ? std::move(numbers) : st::detail::relabelled(std::move(numbers), sizes);
}

/// Wraps a method that maps points to points, and runs it without the interpreter lock.
template <class Space, class... Points>
auto of_points(st::Tensor (Space::*method)(Points...) const) {
  return [method](const Space& space, Points... points) {
    const Unlock unlock;
    return (space.*method)(points...);
  };
}

template <class Space>
st::Tensor distances(const Space& space, const st::Tensor& x, const st::Tensor& y, bool squared,
                     bool keepdim) {
  return one_for_each(space.dist(x, y, squared), keepdim);
}

template <class Space>
st::Tensor conformal_factors(const Space& space, const st::Tensor& x, bool keepdim) {
  return one_for_each(space.conformal_factor(x), keepdim);
}
