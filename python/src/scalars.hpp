#pragma once

#include "arrays.hpp"

/// A number, or a tensor as it is given.
[[nodiscard]] inline st::Scalars scalars_as_given(const char* op, nb::handle t) {
  if (const st::Tensor* tensor = tensor_in(t)) return *tensor;
  if (!is_array_like(t)) return number(op, t);
  return *try_tensor_like(t);
}

/// A number, or an (r,1) tensor. Other numbers, one a row, become such a tensor.
[[nodiscard]] inline st::Scalars scalars_of(const char* op, nb::handle t) {
  if (nb::isinstance<st::Tensor>(t) || !is_array_like(t)) return scalars_as_given(op, t);
  const st::Tensor given = *try_tensor_like(t);
  if (given.size() == 1) return given.item();
  return given.rows() == 1 ? given.reshape(given.cols(), 1) : given;
}
