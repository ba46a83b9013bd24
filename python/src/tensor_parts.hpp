#pragma once

#include <spiraltorch/tensor/index_tensor.hpp>
#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// The parts of Tensor's binding that stand in files of their own.
void bind_tensor_index(nb::class_<st::Tensor>& c);
void bind_tensor_writes(nb::class_<st::Tensor>& c);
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
/// Reads the key of a complex tensor; TypeError for other keys, `out_of_range` for numbers.
std::pair<AxisIndex, AxisIndex> read_key(nb::handle key, st::Shape shape);

/// Binds `x[key]` and loops, for a tensor, an index tensor or a mask.
template <class T>
void def_selection(nb::class_<T>& c);
