#pragma once

#include <spiraltorch/tensor/index_tensor.hpp>
#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// The parts of Tensor's binding that stand in files of their own.
void bind_tensor_index(nb::class_<st::Tensor>& c);
void bind_tensor_exchange(nb::class_<st::Tensor>& c);
void bind_tensor_reductions(nb::class_<st::Tensor>& c);
void bind_tensor_sampling(nb::class_<st::Tensor>& c);
/// Mask, and the functions that make one or take one.
void bind_masks(nb::module_& m, nb::class_<st::Tensor>& c);
/// Shows the garbage collector the custom functions in a tensor's graph.
int traverse_tensor(PyObject* self, visitproc visit, void* arg);
/// Type slots: that, and the buffer protocol.
nb::type_slots tensor_slots();

/// One index of an axis: a number or a slice.
struct AxisIndex {
  st::Slice slice;
  bool is_number = false;
};
/// A tuple of two numbers selects an element, and a list or an array selects rows.
using ElementKey = nb::typed<nb::tuple, std::int64_t, std::int64_t>;
/// Passes on to the next overload for another tuple.
inline std::pair<std::int64_t, std::int64_t> element_of(const ElementKey& key) {
  std::pair<std::int64_t, std::int64_t> out;
  if (!nb::try_cast(key, out)) throw nb::next_overload();
  return out;
}
inline bool lists_rows(nb::handle key) {
  const bool is_array = nb::hasattr(key, "shape") && nb::len(nb::object(key.attr("shape"))) > 0;
  return is_array || nb::isinstance<nb::list>(key) || nb::isinstance<st::IndexTensor>(key);
}
/// Reads `t[key]`'s key as (rows, columns); TypeError for other keys, `out_of_range` for numbers.
std::pair<AxisIndex, AxisIndex> read_key(nb::handle key, st::Shape shape);
