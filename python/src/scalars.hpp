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

/// A number, or a tensor with one for each point. An array of one row has one for each row.
[[nodiscard]] inline st::Scalars scalars_of(const char* op, nb::handle t) {
  if (const st::Tensor* tensor = tensor_in(t)) return *tensor;
  if (!is_array_like(t)) return number(op, t);
  const st::Tensor given = *try_tensor_like(t);
  return given.ndim() == 2 && given.rows() == 1 ? with_ndim(given, 1) : given;
}
