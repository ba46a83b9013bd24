#include "integer_arrays.hpp"

#include <nanobind/ndarray.h>

#include <climits>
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
  const st::Sizes sizes = nested_sizes(sequence);
  st::detail::check_sizes(op, sizes);
  std::vector<std::int64_t> values;
  values.reserve(static_cast<std::size_t>(sizes.numel()));
  each_row(op, sequence, sizes, [&](nb::handle row) {
    for (const nb::handle item : row) values.push_back(integer(op, what, item));
  });
  st::require(std::ssize(values) == sizes.numel(), st::Errc::length_mismatch, op,
              "the sequence changed while it was read");
  return st::detail::relabelled(st::ops::to_indices({values.data(), 1, sizes.numel()}, {}), sizes);
}

}  // namespace

std::optional<st::IndexTensor> try_integer_array(const char* op, nb::handle object, int most_axes) {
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
    return is_column ? try_integer_array(op, nb::object(object.attr("__array__")()), most_axes)
                     : std::nullopt;
  }
  const auto code = static_cast<nb::dlpack::dtype_code>(array.dtype().code);
  const bool is_integer =
      code == nb::dlpack::dtype_code::Int || code == nb::dlpack::dtype_code::UInt;
  if (!is_integer || array.ndim() == 0 || !is_in_host_memory(array)) return {};
  if (std::cmp_greater(array.ndim(), most_axes)) fail_axes(op, array.ndim());
  const st::detail::StridedArray strided = strided_layout_of(op, array);
  const Unlock unlock;
  std::vector<std::byte> memory;
  return st::detail::relabelled(st::ops::to_indices(strided.gathered(memory), {}), strided.sizes);
}

st::IndexTensor index_tensor_of(const char* op, const char* what, nb::handle object) {
  st::IndexTensor out = any_indices(op, what, object);
  st::detail::check_matrices(op, out);
  return out;
}

st::IndexTensor any_indices(const char* op, const char* what, nb::handle object) {
  if (nb::isinstance<st::IndexTensor>(object)) return nb::cast<const st::IndexTensor&>(object);
  if (const st::Tensor* tensor = tensor_in(object)) {
    return st::ops::to_indices(*tensor);
  }
  if (auto array = try_integer_array(op, object, INT_MAX)) return *std::move(array);

  refuse_sparse(op, object);
  const nb::object items = unframed(object);
  if (!is_sequence(items)) fail_type(op, object, "an array or a sequence of integers", what);
  return integers_in_sequence(op, what, items);
}
