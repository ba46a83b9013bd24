// Reads the arguments that name an axis.
#pragma once

#include <spiraltorch/tensor/tensor.hpp>

#include "dimensions.hpp"

/// Reads `axis` or PyTorch's `dim`, of which at most one may be given. The default is `Axis::all`.
/// A vector is stored as a row, so its only axis is `Axis::cols`.
[[nodiscard]] st::Axis axis_in(const char* op, nb::handle axis, nb::handle dim, int ndim = 2);

/// Throws unless `dim` is the last axis, for functions that work along rows alone.
void check_last_dim(const char* op, std::int64_t dim, const char* name = "dim");

/// Calls `reduce(x, axis)` without the interpreter lock, and drops that axis unless it is kept.
template <class T, class Reduce>
[[nodiscard]] auto reduced(const T& x, st::Axis axis, bool keepdim, const Reduce& reduce) {
  const int ndim = ndim_of(x);
  const Unlock unlock;
  return with_ndim(reduce(x, axis), keepdim                              ? ndim
                                    : axis == st::Axis::all || ndim == 0 ? 0
                                                                         : ndim - 1);
}

/// Binds a reduction with the arguments of both NumPy and PyTorch.
template <class T, class Reduce>
void def_reduction(nb::class_<T>& c, const char* name, Reduce reduce, const char* doc) {
  c.def(
      name,
      [name, reduce](const T& x, GivenInteger axis, GivenInteger dim, bool keepdim, bool keepdims) {
        return reduced(x, axis_in(name, axis, dim, ndim_of(x)), keepdim || keepdims, reduce);
      },
      "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(), "keepdim"_a = false,
      "keepdims"_a = false, doc);
}
