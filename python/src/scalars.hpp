#pragma once

#include "arrays.hpp"
#include "dimensions.hpp"
#include "objects.hpp"

/// A number, or a tensor as it is given.
[[nodiscard]] inline st::Scalars scalars_as_given(const char* op, nb::handle t) {
  if (const st::Tensor* tensor = tensor_in(t)) return *tensor;
  if (!is_array_like(t)) return number(op, t);
  return *try_tensor_like(t);
}

/// A number, or an (r,1) tensor. Other numbers, one a row, become such a tensor.
[[nodiscard]] inline st::Scalars scalars_of(const char* op, nb::handle t) {
  if (const st::Tensor* tensor = tensor_in(t)) return as_samples(*tensor);
  if (!is_array_like(t)) return number(op, t);
  const st::Tensor given = *try_tensor_like(t);
  if (given.size() == 1) return given.item();
  return given.rows() == 1 ? given.reshape(given.cols(), 1) : given;
}

/// Returns the dimensions of the points that numbers or a number give: a matrix or a vector.
[[nodiscard]] inline int ndim_of_points(nb::handle t) { return is_row_of_numbers(t) ? 2 : 1; }
