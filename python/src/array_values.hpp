// Arrays whose memory does not hold their values: masked, conjugated or negated ones, and PyTorch's
// dual tensors.
#pragma once

// Inspects array and tensor objects. dlpack.cpp, arrays.cpp and operands.cpp build on this file, in
// that order.

#include <nanobind/ndarray.h>

#include <memory>
#include <optional>
#include <spiraltorch/tensor/exchange.hpp>
#include <utility>

#include "bind.hpp"

/// Keeps a Python-owned object alive from any thread.
template <class Owner>
[[nodiscard]] std::shared_ptr<Owner> keep_alive(Owner owner) {
  return {new Owner(std::move(owner)), [](Owner* p) {
            if (Py_IsInitialized() == 0) {  // the process is exiting, so skip the release
              if (nb::is_alive()) nb::set_leak_warnings(false);
              return;
            }
            const Lock lock;
            delete p;
          }};
}

/// Whether the CPU can read the array's memory, which may be pinned for a GPU.
template <class Array>
[[nodiscard]] bool is_in_host_memory(const Array& array) {
  return st::device_of_dlpack(array.device_type(), 0) == st::DeviceId{};
}

/// The argument `copy`: None shares if possible, True copies, and False shares or raises `no_copy`.
using st::CopyPolicy;
[[nodiscard]] CopyPolicy copy_policy(nb::handle copy);

/// The type, sizes and strides of an array on any device; read-only.
[[nodiscard]] st::detail::StridedArray strided_layout_of(const char* op,
                                                         const nb::ndarray<nb::ro>& array);
/// The same for at most two axes.
[[nodiscard]] st::ArrayView layout_of(const char* op, const nb::ndarray<nb::ro>& array);

/// Returns the Tensor that a Python object wraps, or null for other objects.
[[nodiscard]] st::Tensor* tensor_in(nb::handle object);

/// Whether it is a dual tensor of PyTorch's forward-mode differentiation.
[[nodiscard]] bool is_dual(nb::handle object);
/// Throws `graph` for a dual tensor, whose tangent would be lost.
void refuse_dual(const char* op, nb::handle object);
/// Like `refuse_dual`, but also throws `graph` for a tensor that another library's autograd tracks.
void check_untracked(const char* op, nb::handle object);

/// Throws `dtype` for a sparse matrix of SciPy or of this library, where a dense array is expected.
void refuse_sparse(const char* op, nb::handle object);

/// A plain copy of a masked, conjugated or negated array; null for any other object. Throws
/// `no_copy` if the policy forbids the copy.
[[nodiscard]] nb::object written_out(nb::handle object,
                                     st::CopyPolicy copy = st::CopyPolicy::if_needed);

/// An integer argument; TypeError for other objects, `invalid_value` beyond 64 bits.
[[nodiscard]] std::int64_t integer(const char* op, const char* what, nb::handle object);
