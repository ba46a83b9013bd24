#include "integer_arrays.hpp"

#include <nanobind/ndarray.h>

#include <spiraltorch/ops/indices.hpp>
#include <vector>

#include "numpy_calls.hpp"
#include "objects.hpp"
#include "rank.hpp"

namespace {

// Whether the object has a NumPy or pandas dtype that is not a plain integer type.
bool has_other_type(nb::handle object) {
  const nb::object kind = nb::getattr(nb::getattr(object, "dtype", nb::none()), "kind", nb::none());
  return !kind.is_none() && !nb::str("i").equal(kind) && !nb::str("u").equal(kind);
}

st::IndexTensor integers_in_sequence(const char* op, const char* what, nb::handle sequence) {
  const auto rows = static_cast<std::int64_t>(nb::len(sequence));
  const nb::object first = rows > 0 ? nb::borrow(*sequence.begin()) : nb::none();
  const bool nested = is_row_of_numbers(first);
  const auto cols = nested ? static_cast<std::int64_t>(nb::len(first)) : rows;
  st::check_axes(op, nested ? rows : 1, cols);
  std::vector<std::int64_t> values;
  values.reserve(static_cast<std::size_t>(nested ? rows * cols : cols));

  for (const nb::handle row : nested ? nb::borrow(sequence) : nb::make_tuple(sequence)) {
    if (!is_sequence(row) || std::cmp_not_equal(nb::len(row), cols)) {
      st::fail(st::Errc::length_mismatch, op,
               st::text(what, ", row ", std::ssize(values) / std::max<std::int64_t>(cols, 1),
                        ": expected ", cols, " integers, as in the first row"));
    }
    for (const nb::handle item : row) values.push_back(integer(op, what, item));
  }
  st::require(std::ssize(values) == (nested ? rows * cols : cols), st::Errc::length_mismatch, op,
              "the sequence changed while it was read");
  return with_ndim(st::ops::to_indices({values.data(), nested ? rows : 1, cols}, {}),
                   nested ? 2 : 1);
}

}  // namespace

std::optional<st::IndexTensor> try_integer_array(const char* op, nb::handle object) {
  if (PyList_Check(object.ptr()) != 0 || PyTuple_Check(object.ptr()) != 0 ||
      PyBytes_Check(object.ptr()) != 0 || has_other_type(object) ||
      written_out(object).is_valid()) {
    return {};
  }

  nb::ndarray<nb::ro> array;
  if (!nb::try_cast(object, array, false)) {
    PyErr_Clear();
    // A data frame's column is converted through `__array__`.
    const bool is_column = nb::hasattr(object, "to_numpy") && nb::hasattr(object, "__array__") &&
                           !nb::hasattr(object, "columns");
    return is_column ? try_integer_array(op, nb::object(object.attr("__array__")())) : std::nullopt;
  }
  const auto code = static_cast<nb::dlpack::dtype_code>(array.dtype().code);
  const bool is_integer =
      code == nb::dlpack::dtype_code::Int || code == nb::dlpack::dtype_code::UInt;
  if (!is_integer || array.ndim() == 0 || !is_in_host_memory(array)) return {};
  const st::ArrayView view = layout_of(op, array);
  return with_ndim(unlocked([&view] { return st::ops::to_indices(view, {}); }),
                   static_cast<int>(array.ndim()));
}

st::IndexTensor index_tensor_of(const char* op, const char* what, nb::handle object) {
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  if (const st::Tensor* tensor = tensor_in(object)) {
    return like(st::ops::to_indices(*tensor), *tensor);
  }
  if (auto array = try_integer_array(op, object)) return *std::move(array);

  refuse_sparse(op, object);
  const nb::object items = unframed(object);
  if (!is_sequence(items)) fail_type(op, object, "an array or a sequence of integers", what);
  return integers_in_sequence(op, what, items);
}
