// Python's side of DLPack: capsules, and the protocol's rules for streams.
#include "dlpack.hpp"

#include <nanobind/ndarray.h>

#include <algorithm>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/ops/rank_into.hpp>
#include <spiraltorch/runtime/stream.hpp>
#include <spiraltorch/tensor/detail.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "array_values.hpp"
#include "dimensions.hpp"

namespace {

// DLPack's special stream numbers. All other values are stream handles.
constexpr std::intptr_t kNoOrdering = -1;
std::intptr_t default_stream(st::DeviceId device) {
  return device.type == st::DeviceType::cuda ? 1 : 0;
}

void* as_pointer(std::intptr_t handle) {
  return reinterpret_cast<void*>(handle);  // NOLINT(performance-no-int-to-ptr)
}

// Wraps an array in a single-use capsule, which releases it unless a consumer has renamed it.
template <class Managed>
nb::object capsule_of(Managed* array, const char* name) {
  nb::object out = nb::steal(PyCapsule_New(array, name, [](PyObject* capsule) {
    const char* given = PyCapsule_GetName(capsule);
    if (std::string_view(given).starts_with("used_")) return;
    st::release_dlpack(static_cast<Managed*>(PyCapsule_GetPointer(capsule, given)));
  }));
  if (out.is_valid()) return out;
  st::release_dlpack(array);
  nb::raise_python_error();
}

nb::object option(const nb::kwargs& options, const char* name) {
  return options.contains(name) ? nb::object(options[name]) : nb::none();
}

void order_consumer(st::DeviceId device, nb::handle stream) {
  if (device.is_cpu() || stream.is_none()) return;
  std::intptr_t handle = 0;
  if (!nb::try_cast(stream, handle) || handle < kNoOrdering) {
    throw nb::type_error(
        "[__dlpack__] stream must be None, -1 or the handle of a stream as an int");
  }
  if (handle == kNoOrdering || handle == default_stream(device)) return;
  st::make_stream_wait(device, as_pointer(handle));
}

nb::object capsule_of(const st::Tensor& x, bool is_versioned, CopyPolicy copy) {
  return is_versioned ? capsule_of(st::to_dlpack(x, copy), "dltensor_versioned")
                      : capsule_of(st::to_dlpack_unversioned(x, copy), "dltensor");
}

// Indices are shared only on demand, because some consumers ignore the read-only flag.
nb::object capsule_of(const st::IndexTensor& x, bool is_versioned, CopyPolicy copy) {
  const bool shares = copy == CopyPolicy::never;
  if (is_versioned) {
    return capsule_of(shares ? st::detail::shared_dlpack(x) : st::to_dlpack(x),
                      "dltensor_versioned");
  }
  if (!shares) return capsule_of(st::to_dlpack_unversioned(x), "dltensor");
  throw nb::buffer_error(
      "[__dlpack__] indices are read-only, so copy=False needs max_version=(1, 0) or later");
}

template <class Matrix>
nb::object exported(Matrix x, const nb::kwargs& options) {
  const CopyPolicy copy = copy_policy(option(options, "copy"));
  const nb::object wanted = option(options, "dl_device");
  const auto is_wanted = [&](st::DeviceId id) { return wanted.equal(nb::cast(dlpack_device(id))); };
  if (!wanted.is_none() && !x.device().is_cpu() && is_wanted({}) && copy != CopyPolicy::never) {
    x = moved(x, {});
  }
  if (!wanted.is_none() && !is_wanted(x.device())) {
    throw nb::buffer_error(
        "[__dlpack__] dl_device must be the CPU, which may need a copy, or the "
        "tensor's own device");
  }
  const nb::object version = option(options, "max_version");
  const bool is_versioned = !version.is_none() && nb::cast<std::pair<int, int>>(version).first >= 1;
  nb::object out = capsule_of(x, is_versioned, copy);
  order_consumer(x.device(), option(options, "stream"));
  return out;
}

std::optional<st::DeviceId> gpu_of(nb::handle object) {
  if (!nb::hasattr(object.type(), "__dlpack_device__")) return {};
  try {
    const nb::object pair = object.attr("__dlpack_device__")();
    const auto device =
        st::device_of_dlpack(nb::cast<int>(nb::int_(pair[0])), nb::cast<int>(nb::int_(pair[1])));
    return device && !device->is_cpu() ? device : std::nullopt;
  } catch (const nb::python_error& error) {
    if (!error.matches(PyExc_Exception)) throw;
    return {};  // such as an array on several devices: other protocols may read it
  }
}

nb::object capsule_for_default_stream(nb::handle object, st::DeviceId device) {
  const nb::object method = object.attr("__dlpack__");
  try {
    return method("stream"_a = default_stream(device), "max_version"_a = nb::make_tuple(1, 0));
  } catch (const nb::python_error& error) {
    if (!error.matches(PyExc_TypeError)) throw;
  }
  return method("stream"_a = default_stream(device));
}

using AnyArray = nb::ndarray<nb::ro>;

st::Tensor adopted(const AnyArray& array, bool writable, CopyPolicy copy) {
  const auto device = st::device_of_dlpack(array.device_type(), array.device_id());
  st::require(device.has_value(), st::Errc::device, "from_array",
              "the array is not on the CPU or a CUDA or HIP device: copy it to the CPU first");
  st::detail::StridedArray strided = strided_layout_of("from_array", array);
  strided.writable = writable;
  return st::detail::adopt_strided(strided, *device, keep_alive(array), copy);
}

AnyArray opened(nb::handle capsule) {
  AnyArray array;
  if (!nb::try_cast(capsule, array, false)) {
    throw nb::type_error("[from_array] __dlpack__ did not return a DLPack capsule of numbers");
  }
  return array;
}

// Wraps an operand from another library's autograd graph. That library already guards it against
// in-place changes.
st::Tensor guarded_operand(const AnyArray& array) {
  st::Tensor x = as_rows(adopted(array, true, CopyPolicy::if_needed));
  st::detail::check_matrices("from_array", x);
  x.impl()->storage->writers = 0;
  return x;
}

// Allocates the memory of a StreamScope as flat float32 PyTorch tensors.
class TorchMemory {
 public:
  explicit TorchMemory(nb::handle empty) : empty_(empty) {}

  std::shared_ptr<void> allocate(std::size_t bytes) {
    const Lock lock;
    const nb::object tensor = empty_((bytes + sizeof(float) - 1) / sizeof(float));
    void* address = as_pointer(nb::cast<std::intptr_t>(tensor.attr("data_ptr")()));
    made_.emplace_back(address, tensor);
    return {keep_alive(tensor), address};
  }

  /// Returns the PyTorch tensor that holds a live result, resized to its shape. Unlike a view, it
  /// may be modified in place after a custom function has returned it.
  template <class Matrix>
  [[nodiscard]] nb::object tensor_of(const Matrix& x) const {
    const void* address = st::address_of(*x.buffer());
    const auto found = std::find_if(made_.rbegin(), made_.rend(),
                                    [address](const auto& one) { return one.first == address; });
    st::require(found != made_.rend(), st::Errc::internal, "torch", "a result is not PyTorch's");
    return found->second.attr("resize_")(x.rows(), x.cols());
  }

 private:
  nb::handle empty_;
  std::vector<std::pair<void*, nb::handle>> made_;  // an address may recur; the newest entry wins
};

nb::object bridge_call(const nb::callable& function, const nb::list& capsules, std::intptr_t stream,
                       nb::handle empty) {
  std::vector<AnyArray> arrays;
  for (const nb::handle capsule : capsules) arrays.push_back(opened(capsule));
  TorchMemory memory(empty);
  std::optional<st::StreamScope> scope;
  if (!empty.is_none()) {
    const AnyArray& first = arrays.at(0);
    scope.emplace(st::device_of_dlpack(first.device_type(), first.device_id()).value(),
                  as_pointer(stream),
                  [&memory](std::size_t bytes) { return memory.allocate(bytes); });
  }
  nb::list operands;
  for (const AnyArray& array : arrays) operands.append(guarded_operand(array));
  const nb::object results = function(operands);
  nb::list out;
  for (const nb::handle result : results) {
    const auto convert = [&](const auto& x) {
      return scope ? memory.tensor_of(x) : capsule_of(st::to_dlpack_unversioned(x), "dltensor");
    };
    if (const st::Tensor* x = tensor_in(result)) {
      out.append(convert(x->detach()));
    } else {
      out.append(result.is_none() ? nb::none() : convert(nb::cast<const st::IndexTensor&>(result)));
    }
  }
  return out;
}

// Flat arguments are the quickest to pass. NOLINTNEXTLINE(readability-function-size)
bool bridge_select(std::intptr_t input, int type, std::int64_t rows, std::int64_t cols,
                   std::int64_t k, bool largest, bool sorted, std::intptr_t values,
                   std::intptr_t indices, int gpu, std::intptr_t stream, nb::handle empty) {
  const st::DeviceId device{st::DeviceType::cuda, gpu};
  TorchMemory memory(empty);
  const st::StreamScope scope(device, as_pointer(stream),
                              [&memory](std::size_t bytes) { return memory.allocate(bytes); });
  const Unlock unlock;
  return st::select_into(largest ? st::RankKind::topk : st::RankKind::bottomk,
                         {as_pointer(input), static_cast<st::NumberType>(type), rows, cols}, device,
                         k, {as_pointer(values), static_cast<std::int64_t*>(as_pointer(indices))},
                         sorted);
}

}  // namespace

std::optional<st::Tensor> try_gpu_array(nb::handle object, CopyPolicy copy, bool only_read) {
  const auto device = gpu_of(object);
  if (!device) return {};
  const nb::object capsule = capsule_for_default_stream(object, *device);
  // Before DLPack 1.0 a capsule has no read-only flag. It is treated as writable if it comes from
  // PyTorch, or if the caller takes responsibility by passing copy=False.
  bool writable = only_read;
  if (PyCapsule_IsValid(capsule.ptr(), "dltensor_versioned") == 0) {
    writable = only_read || copy == CopyPolicy::never || nb::hasattr(object, "data_ptr");
  } else if (nb::ndarray<> array; nb::try_cast(capsule, array, false)) {
    return adopted(AnyArray(array), true, copy);
  }
  return adopted(opened(capsule), writable, copy);
}

nb::object dlpack_capsule(const st::Tensor& x, const nb::kwargs& options) {
  return exported(x, options);
}

nb::object dlpack_capsule(const st::IndexTensor& x, const nb::kwargs& options) {
  return exported(x, options);
}

void bind_bridge_call(nb::module_& m) {
  // Calls `function` with a list of tensors that share the capsules' memory. On a GPU it runs on
  // `stream` and its results are tensors made by `empty(count)`; on the CPU they are capsules.
  m.def("_bridge_call", bridge_call, "function"_a, "capsules"_a, "stream"_a = 0,
        "empty"_a = nb::none());
  // Calls `select_into` on the addresses of contiguous CUDA arrays, which is faster than capsules.
  m.def("_bridge_select", bridge_select);
}
