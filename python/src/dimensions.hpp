// NumPy's shapes for the tensors, index tensors and masks that Python holds.
#pragma once

#include <cstdint>
#include <spiraltorch/tensor/complex_tensor.hpp>
#include <spiraltorch/tensor/dimensions.hpp>
#include <string>
#include <tuple>
#include <utility>

#include "bind.hpp"

using st::detail::as_rows;
using st::detail::as_samples;
using st::detail::kFlatColumn;
using st::detail::like;
using st::detail::ndim_of;
using st::detail::with_ndim;

/// A shape as Python sees it. `sides` has a 1 in front for each missing axis.
struct Dims {
  int ndim = 2;
  st::Shape sides{1, 1};
};

template <class T>
[[nodiscard]] Dims dims_of(const T& x) {
  return {ndim_of(x), x.shape()};
}
[[nodiscard]] inline Dims dims_of(const st::ComplexTensor& x) { return {2, x.shape()}; }

/// "()", "(3,)" or "(2, 3)".
[[nodiscard]] std::string shape_text(Dims x);
[[nodiscard]] nb::typed<nb::tuple, int, nb::ellipsis> shape_tuple(Dims x);

/// Returns the shape of an elementwise result. Throws `shape_mismatch` if the operands do not
/// broadcast, and for a vector beside a column of its length.
[[nodiscard]] Dims broadcast_dims(const char* op, Dims a, Dims b);
/// The same check for the operands of a NumPy function, of which one may be any array or list.
void check_no_vector_beside_column(const char* op, nb::handle a, nb::handle b);

/// Throws `invalid_shape` unless x is a matrix, which alone has `what`.
void check_matrix(const char* what, Dims x);
/// Throws `shape_mismatch` unless x has one element, which alone has a truth value.
void check_truth(Dims x);

/// Returns the matrix product, with NumPy's rules for vectors. `multiply` takes the right factor.
template <class Multiply>
[[nodiscard]] st::Tensor product_with(int left_ndim, const st::Tensor& right,
                                      const Multiply& multiply) {
  const int right_ndim = ndim_of(right);
  st::require(left_ndim > 0 && right_ndim > 0, st::Errc::invalid_shape, "matmul",
              "operand: got a number, expected a vector or a matrix. To scale, write `a * b`");
  return with_ndim(multiply(as_samples(right)), left_ndim + right_ndim - 2);
}

/// Returns x on a device, with its dimensions.
template <class T>
[[nodiscard]] T moved(const T& x, st::DeviceId device) {
  if constexpr (std::is_same_v<T, st::ComplexTensor>) {
    return x.to(device);
  } else {
    return like(x.to(device), x);
  }
}

/// Returns an element as a Python number that also has `item()`.
[[nodiscard]] Result<"spiraltorch.typing.Number"> element_object(double value);
[[nodiscard]] Result<"spiraltorch.typing.Whole"> element_object(std::int64_t value);

/// Binds `reshape`, `squeeze` and their kin.
template <class T>
void def_reshaping(nb::class_<T>& c);

/// Gives a row the dimensions that a pickle states. Throws `invalid_value` if they do not fit.
template <class T>
[[nodiscard]] T with_stored_ndim(T row, int ndim) {
  st::require(row.rows() == 1 && (ndim == 1 || (ndim == 0 && row.size() == 1)),
              st::Errc::invalid_value, "Tensor", "the pickled state is damaged");
  return with_ndim(std::move(row), ndim);
}

/// Binds pickling. The state of a vector or a number is a pair of a matrix's state and `ndim`.
template <class Place, class T, class State>
void def_pickling(nb::class_<T>& c, State (*get)(const T&), T (*make)(const State&)) {
  const auto construct = [](Place self, T value) {
    if constexpr (std::is_pointer_v<Place>) {
      new (self) T(std::move(value));
    } else {
      new (self.place) T(std::move(value));
    }
  };
  c.def("__getstate__", [get](const T& x) -> AnyTuple {
    return ndim_of(x) == 2 ? nb::tuple(nb::cast(get(x))) : nb::make_tuple(get(x), ndim_of(x));
  });
  c.def("__setstate__", [=](Place self, const State& state) { construct(self, make(state)); });
  c.def("__setstate__", [=](Place self, const std::pair<State, int>& state) {
    construct(self, with_stored_ndim(make(state.first), state.second));
  });
}
