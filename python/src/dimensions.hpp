// The sizes of the tensors, index tensors and masks that Python holds.
#pragma once

#include <cstdint>
#include <functional>
#include <spiraltorch/tensor/complex_tensor.hpp>
#include <spiraltorch/tensor/dimensions.hpp>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "bind.hpp"

using st::detail::as_rows;
using st::detail::as_samples;
using st::detail::flat_column;
using st::detail::like;
using st::detail::ndim_of;
using st::detail::with_ndim;

template <class T>
[[nodiscard]] st::Sizes dims_of(const T& x) {
  return st::detail::sizes_of(x);
}
[[nodiscard]] inline st::Sizes dims_of(const st::ComplexTensor& x) { return st::Sizes(x.shape()); }

[[nodiscard]] nb::typed<nb::tuple, int, nb::ellipsis> shape_tuple(const st::Sizes& sizes);
/// Reads integers that are given one by one, or as one sequence.
[[nodiscard]] std::vector<std::int64_t> given_integers(const char* op, const char* what,
                                                       const nb::args& given);
/// Returns the sizes of nested sequences, from their first items.
[[nodiscard]] st::Sizes nested_sizes(nb::handle sequence);
/// Calls visit(row) for each innermost sequence of nested ones. Throws `length_mismatch` unless
/// they have these sizes, of which there is at least one.
void each_row(const char* op, nb::handle nested, const st::Sizes& sizes,
              const std::function<void(nb::handle)>& visit);

/// Refuses the operands of a NumPy function if `broadcast_sizes` finds them ambiguous. One may be
/// any array or list.
void check_no_vector_beside_column(const char* op, nb::handle a, nb::handle b);

/// Throws `invalid_shape` unless x is a matrix, which alone has `what`.
void check_matrix(const char* what, const st::Sizes& x);
/// Throws `shape_mismatch` unless x has one element, which alone has a truth value.
void check_truth(const st::Sizes& x);

/// Returns the product of a matrix with a matrix or a vector. `multiply` takes the right factor.
template <class Multiply>
[[nodiscard]] st::Tensor product_with(int left_ndim, const st::Tensor& right,
                                      const Multiply& multiply) {
  const int right_ndim = ndim_of(right);
  st::detail::check_matrices("matmul", right);
  st::require(left_ndim > 0 && right_ndim > 0, st::Errc::invalid_shape, "matmul",
              "operand: got a number, expected a vector or a matrix. To scale, write `a * b`");
  return with_ndim(multiply(as_samples(right)), left_ndim + right_ndim - 2);
}

/// Returns x on a device.
template <class T>
[[nodiscard]] T moved(const T& x, st::DeviceId device) {
  return x.to(device);
}

/// Returns an element as a Python number that also has `item()`.
[[nodiscard]] Result<"spiraltorch.typing.Number"> element_object(double value);
[[nodiscard]] Result<"spiraltorch.typing.Whole"> element_object(std::int64_t value);

/// Binds `reshape`, `permute`, `split` and their kin.
template <class T>
void def_reshaping(nb::class_<T>& c);

/// Gives a matrix the sizes that a pickle states: their tuple, or the number of axes of a vector or
/// a number. Throws `invalid_value` if they do not fit.
template <class T>
[[nodiscard]] T with_stored_sizes(T matrix, nb::handle stored) {
  const bool is_count = nb::isinstance<nb::int_>(stored);
  const st::Sizes sizes = !is_count ? st::Sizes(nb::cast<std::vector<std::int64_t>>(stored))
                          : nb::cast<int>(stored) == 0 ? st::Sizes()
                                                       : st::Sizes{matrix.size()};
  st::detail::check_sizes("Tensor", sizes);
  st::require(
      sizes.matrix() == matrix.shape() && (!is_count || nb::cast<int>(stored) == sizes.ndim()),
      st::Errc::invalid_value, "Tensor", "the pickled state is damaged");
  return st::detail::relabelled(std::move(matrix), sizes);
}

/// Returns what `with_stored_sizes` takes.
[[nodiscard]] inline nb::object stored_sizes(const st::Sizes& sizes) {
  return sizes.ndim() < 2 ? nb::object(nb::int_(sizes.ndim())) : nb::object(shape_tuple(sizes));
}

/// Binds pickling. Unless it is a matrix, the state is a pair of a matrix's state and the sizes.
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
    if (x.ndim() == 2) return nb::tuple(nb::cast(get(x)));
    return nb::make_tuple(get(x), stored_sizes(x.sizes()));
  });
  c.def("__setstate__", [=](Place self, const State& state) { construct(self, make(state)); });
  using StoredSizes = std::variant<int, std::vector<std::int64_t>>;
  c.def("__setstate__", [=](Place self, const std::pair<State, StoredSizes>& state) {
    construct(self, with_stored_sizes(make(state.first), nb::cast(state.second)));
  });
}
