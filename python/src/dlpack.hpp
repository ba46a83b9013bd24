// DLPack export of tensors, and the calls of the PyTorch bridge.
#pragma once

#include <optional>
#include <spiraltorch/tensor/exchange.hpp>

#include "bind.hpp"

/// Imports another library's CUDA or HIP array, ordered after the work on that library's current
/// stream. Returns nullopt for other objects. With `only_read`, immutable arrays are shared too.
[[nodiscard]] std::optional<st::Tensor> try_gpu_array(nb::handle object, st::CopyPolicy copy,
                                                      bool only_read = false);

/// `__dlpack__` of a tensor, with the protocol's keyword arguments.
[[nodiscard]] nb::object dlpack_capsule(const st::Tensor& x, const nb::kwargs& options);
[[nodiscard]] nb::object dlpack_capsule(const st::IndexTensor& x, const nb::kwargs& options);

template <class Matrix>
void def_dlpack(nb::class_<Matrix>& c) {
  c.def("__dlpack__", nb::overload_cast<const Matrix&, const nb::kwargs&>(dlpack_capsule),
        nb::sig(kToDLPack));
  c.def("__dlpack_device__", [](const Matrix& x) { return st::dlpack_device(x.device()); });
}

void bind_bridge_call(nb::module_& m);
