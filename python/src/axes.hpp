// Reads the arguments that name axes.
#pragma once

#include <optional>
#include <spiraltorch/tensor/tensor.hpp>

#include "dimensions.hpp"

using GivenAxes = Given<"int | collections.abc.Sequence[int]">;

/// Reads `axis` or PyTorch's `dim`, of which at most one may be given. The default is all axes.
[[nodiscard]] st::Axes axes_in(const char* op, nb::handle axis, nb::handle dim);
/// The same for one axis, or none.
[[nodiscard]] std::optional<std::int64_t> axis_in(const char* op, nb::handle axis, nb::handle dim);

/// Binds a reduction with the arguments of both NumPy and PyTorch.
template <class T, class Reduced>
void def_reduction(nb::class_<T>& c, const char* name,
                   Reduced (*reduce)(const T&, const st::Axes&, bool), const char* doc) {
  c.def(
      name,
      [name, reduce](const T& x, GivenAxes axis, GivenAxes dim, bool keepdim, bool keepdims) {
        const st::Axes over = axes_in(name, axis, dim);
        const Unlock unlock;
        return reduce(x, over, keepdim || keepdims);
      },
      "axis"_a = nb::none(), nb::kw_only(), "dim"_a = nb::none(), "keepdim"_a = false,
      "keepdims"_a = false, doc);
}
