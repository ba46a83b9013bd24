#include "spiraltorch/tensor/exchange.hpp"

#include <algorithm>
#include <array>

#include "runtime/sharing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/stream.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/origins.hpp"
#include "tensor/dlpack.hpp"

namespace spiraltorch {
namespace {

Tensor imported(const DLTensor& t, bool writable, std::shared_ptr<void> owner, CopyPolicy copy) {
  constexpr const char* kOp = "from_dlpack";
  const auto device = device_of_dlpack(t.device.device_type, t.device.device_id);
  if (!device) {
    fail(Errc::device, kOp,
         text("the array is on DLPack device type ", static_cast<int>(t.device.device_type),
              ": copy it to the CPU first"));
  }
  require(t.ndim >= 0, Errc::invalid_shape, kOp, "axes: got a negative number");
  const auto type = number_type(t.dtype.code, t.dtype.bits, t.dtype.lanes);
  if (!type) {
    fail(Errc::dtype, kOp,
         text("elements: got DLPack type code ", static_cast<int>(t.dtype.code), " of ",
              static_cast<int>(t.dtype.bits), " bits, expected real numbers"));
  }
  const auto count = static_cast<std::size_t>(t.ndim);
  const Sizes sizes(std::span(t.shape, count));
  detail::check_sizes(kOp, sizes);
  Sizes strides =
      t.strides != nullptr ? Sizes(std::span(t.strides, count)) : detail::Region::of(sizes).strides;
  for (int axis = 0; axis < t.ndim; ++axis) strides[axis] *= byte_size(*type);
  const auto* data = static_cast<const std::byte*>(t.data);
  const detail::StridedArray array{data == nullptr ? nullptr : data + t.byte_offset, *type, sizes,
                                   strides, writable};
  return detail::adopt_strided(array, *device, std::move(owner), copy);
}

ForeignLayout layout_of(const ArrayView& array) {
  const std::int64_t size = byte_size(array.type);
  const auto address = reinterpret_cast<std::intptr_t>(array.data);
  require(address != 0 && (address | array.row_stride | array.col_stride) % size == 0,
          Errc::invalid_value, "adopt_array",
          "the address and the strides of a GPU array must be multiples of its element size");
  const int bits = static_cast<int>(8 * size);
  int code = kDLInt;
  while (number_type(code, bits) != array.type) ++code;
  return {code, bits, {array.rows, array.cols}, array.row_stride / size, array.col_stride / size};
}

template <class Managed>
void release(Managed* array) noexcept {
  if (array != nullptr && array->deleter != nullptr) array->deleter(array);
}

template <class Managed>
std::shared_ptr<Managed> owned(Managed* array) {
  require(array != nullptr, Errc::invalid_value, "from_dlpack", "array: got null, expected one");
  return {array, release<Managed>};
}

// The state that a DLPack consumer owns. If the consumer may write to the memory, autograd graphs
// save copies of it.
template <class Managed>
struct Export {
  std::shared_ptr<Buffer> buffer;
  std::optional<detail::OutsideWriter> writer{};
  detail::Region layout{};
  Managed managed{};  // NOLINT(bugprone-invalid-enum-default-initialization): `exported` fills it
};

template <class Managed, class Matrix>
Export<Managed>* exported(const std::shared_ptr<Buffer>& buffer, const Matrix& x, DLDataType type) {
  const DeviceId device = buffer->device();
  const auto [device_type, index] = dlpack_device(device);
  if (!device.is_cpu()) sharing_of("to_dlpack", device).mark_exported(*buffer);
  auto out = std::make_unique<Export<Managed>>(Export<Managed>{.buffer = buffer});
  out->layout = detail::Region::of(x.sizes());
  DLTensor& t = out->managed.dl_tensor;
  t.data = address_of(*buffer);
  t.device = {static_cast<DLDeviceType>(device_type), index};
  t.ndim = x.ndim();
  t.dtype = type;
  t.shape = &out->layout.sizes[0];
  t.strides = &out->layout.strides[0];
  out->managed.manager_ctx = out.get();
  out->managed.deleter = [](Managed* self) {
    delete static_cast<Export<Managed>*>(self->manager_ctx);
  };
  return out.release();
}

template <class Managed>
Managed* exported(const Tensor& x, bool read_only) {
  detail::pin(x);
  std::unique_ptr<Export<Managed>> out(exported<Managed>(x.buffer(), x, {kDLFloat, 32, 1}));
  if (!read_only) out->writer.emplace(x);
  return &out.release()->managed;
}

template <class Managed>
Managed* exported(const IndexTensor& x, bool copies) {
  std::shared_ptr<Buffer> buffer = x.buffer();
  if (copies) {
    buffer = Buffer::allocate(x.device(), x.buffer()->bytes());
    copy_bytes(*x.buffer(), 0, *buffer, 0, buffer->bytes());
  }
  const auto bits = static_cast<std::uint8_t>(8 * size_of(x.type()));
  return &exported<Managed>(buffer, x, {kDLInt, bits, 1})->managed;
}

}  // namespace

std::optional<NumberType> number_type(int dlpack_code, int bits, int lanes) noexcept {
  const int size = bits == 8 ? 0 : bits == 16 ? 1 : bits == 32 ? 2 : bits == 64 ? 3 : -1;
  if (lanes != 1 || size < 0) return {};
  const auto sized = [size](NumberType first) {
    return static_cast<NumberType>(static_cast<int>(first) + size);
  };
  switch (dlpack_code) {
    case kDLInt:
      return sized(NumberType::int8);
    case kDLUInt:
      return sized(NumberType::uint8);
    case kDLFloat:
      if (size == 0) return {};
      return size == 1   ? NumberType::float16
             : size == 2 ? NumberType::float32
                         : NumberType::float64;
    case kDLBfloat:
      return size == 1 ? std::optional(NumberType::bfloat16) : std::nullopt;
    case kDLBool:
      return size == 0 ? std::optional(NumberType::boolean) : std::nullopt;
    default:
      return {};
  }
}

std::pair<int, int> dlpack_device(DeviceId device) {
  if (device.is_cpu()) return {kDLCPU, 0};
  if (device.type == DeviceType::cuda) return {kDLCUDA, device.index};
  if (device.type == DeviceType::hip) return {kDLROCM, device.index};
  fail(Errc::device, "to_dlpack",
       text("the tensor is on ", to_text(device),
            ", which cannot share memory: move it to the CPU"));
}

std::optional<DeviceId> device_of_dlpack(int type, int index) noexcept {
  if (type == kDLCPU || type == kDLCUDAHost || type == kDLROCMHost) return DeviceId{};
  if (index < 0 || (type != kDLCUDA && type != kDLROCM)) return {};
  return DeviceId{type == kDLCUDA ? DeviceType::cuda : DeviceType::hip, index};
}

Tensor adopt_array(const ArrayView& array, DeviceId device, std::shared_ptr<void> owner,
                   CopyPolicy copy) {
  if (device.is_cpu()) return adopt_array(array, std::move(owner), copy);
  const Sharing& sharing = sharing_of("adopt_array", device);
  if (array.rows * array.cols == 0) return Tensor::empty(array.rows, array.cols, device);
  const ForeignLayout layout = layout_of(array);
  constexpr std::uintptr_t kWidestLoad = 16;
  const bool shares = copy != CopyPolicy::always && array.is_shareable() &&
                      reinterpret_cast<std::uintptr_t>(array.data) % kWidestLoad == 0;
  require(shares || copy != CopyPolicy::never, Errc::no_copy, "adopt_array",
          "sharing GPU memory needs a contiguous, writable float32 array aligned to 16 bytes");
  const auto bytes = static_cast<std::size_t>(layout.shape.size() * byte_size(array.type));
  const auto buffer = sharing.borrow(device, {owner, const_cast<void*>(array.data)}, bytes);
  if (!shares) {
    Tensor out = Tensor::empty(array.rows, array.cols, device);
    sharing.convert(*buffer, layout, *out.buffer());
    return out;
  }
  auto impl = std::make_shared<detail::TensorImpl>();
  impl->resize(Sizes(layout.shape));
  impl->storage = std::make_shared<detail::Storage>();
  impl->storage->buffer = buffer;
  impl->storage->writers = 1;  // the library that provided the memory
  return Tensor(std::move(impl));
}

std::optional<ArrayView> detail::StridedArray::as_matrix() const {
  const Shape shape = sizes.matrix();
  const int leading = std::max(sizes.ndim() - 1, 0);
  const Region rows{sizes.part(0, leading), strides.part(0, leading)};
  const std::optional<Region> joined = rows.reshaped({shape.rows});
  if (!joined) return {};
  ArrayView out(data, type, shape.rows, shape.cols, joined->strides[0],
                sizes.ndim() > 0 ? strides[-1] : byte_size(type));
  if (shape.rows <= 1) out.row_stride = shape.cols * byte_size(type);
  out.writable = writable;
  return out;
}

ArrayView detail::StridedArray::gathered(std::vector<std::byte>& memory) const {
  if (const std::optional<ArrayView> matrix = as_matrix()) return *matrix;
  const std::int64_t width = byte_size(type);
  memory.resize(static_cast<std::size_t>(sizes.numel() * width));
  std::byte* next = memory.data();
  const auto gather = [&](const auto& self, const std::byte* first, int axis) -> void {
    for (std::int64_t i = 0; i < sizes[axis]; ++i, first += strides[axis]) {
      if (axis + 1 < sizes.ndim()) {
        self(self, first, axis + 1);
      } else {
        next = std::copy_n(first, width, next);
      }
    }
  };
  gather(gather, static_cast<const std::byte*>(data), 0);
  return {static_cast<const void*>(memory.data()), type, sizes.matrix().rows, sizes[-1]};
}

Tensor detail::adopt_strided(const StridedArray& array, DeviceId device,
                             std::shared_ptr<void> owner, CopyPolicy copy) {
  if (const std::optional<ArrayView> matrix = array.as_matrix()) {
    return relabelled(adopt_array(*matrix, device, std::move(owner), copy), array.sizes);
  }
  require(device.is_cpu() && copy != CopyPolicy::never, Errc::no_copy, "from_array",
          "the array's leading axes are permuted or sliced: pass its contiguous copy");
  std::vector<std::byte> memory;
  return relabelled(from_array(array.gathered(memory), kOnHost), array.sizes);
}

Tensor from_dlpack(DLManagedTensorVersioned* array, CopyPolicy copy) {
  const auto owner = owned(array);
  if (array->version.major != 1) {  // the other fields may have another layout
    fail(Errc::unsupported, "from_dlpack",
         text("version: got ", array->version.major, ".", array->version.minor, ", expected 1"));
  }
  const bool writable = (array->flags & DLPACK_FLAG_BITMASK_READ_ONLY) == 0;
  return imported(array->dl_tensor, writable, owner, copy);
}

Tensor from_dlpack(DLManagedTensor* array, CopyPolicy copy) {
  const auto owner = owned(array);
  return imported(array->dl_tensor, copy == CopyPolicy::never, owner, copy);
}

DLManagedTensorVersioned* to_dlpack(const Tensor& x, CopyPolicy copy) {
  // Some consumers (PyTorch) write to memory that is marked read-only, so a live graph's memory is
  // never shared.
  const bool in_graph = x.is_kept_by_graph() || !x.is_leaf();
  require(!in_graph || copy != CopyPolicy::never, Errc::no_copy, "to_dlpack",
          "copy=False: got a tensor of a live graph, expected a free one");
  const bool copies = in_graph || copy == CopyPolicy::always;
  // A requested copy is writable. An implicit copy is read-only, as writes to it would be lost.
  const bool read_only = detail::is_read_only(x) && copy != CopyPolicy::always;
  auto* out = exported<DLManagedTensorVersioned>(copies ? x.detach().clone() : x, read_only);
  out->version = {1, 0};
  out->flags = (read_only ? DLPACK_FLAG_BITMASK_READ_ONLY : 0) |
               (copies ? DLPACK_FLAG_BITMASK_IS_COPIED : 0);
  return out;
}

DLManagedTensor* to_dlpack_unversioned(const Tensor& x, CopyPolicy copy) {
  const bool copies = copy == CopyPolicy::always;
  require(copies || !(x.requires_grad() || x.is_kept_by_graph()), Errc::graph, "to_dlpack",
          "this consumer has no read-only arrays, and the tensor is tracked or saved by a live "
          "graph: pass detach().clone()");
  return exported<DLManagedTensor>(copies ? x.detach().clone() : x, false);
}

DLManagedTensorVersioned* to_dlpack(const IndexTensor& x) {
  auto* out = exported<DLManagedTensorVersioned>(x, true);
  out->version = {1, 0};
  out->flags = DLPACK_FLAG_BITMASK_IS_COPIED;
  return out;
}

DLManagedTensor* to_dlpack_unversioned(const IndexTensor& x) {
  return exported<DLManagedTensor>(x, true);
}

DLManagedTensorVersioned* detail::shared_dlpack(const IndexTensor& x) {
  auto* out = exported<DLManagedTensorVersioned>(x, false);
  out->version = {1, 0};
  out->flags = DLPACK_FLAG_BITMASK_READ_ONLY;
  return out;
}

void release_dlpack(DLManagedTensorVersioned* array) noexcept { release(array); }
void release_dlpack(DLManagedTensor* array) noexcept { release(array); }

}  // namespace spiraltorch
