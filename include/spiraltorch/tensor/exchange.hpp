// Sharing and copying arrays between tensors and other libraries, by pointer or by DLPack.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// DLPack's structs, declared here so that `dlpack.h` is not needed.
struct DLManagedTensor;
struct DLManagedTensorVersioned;

/// Exchanging matrices with other libraries, by pointer or by DLPack.
namespace spiraltorch {

/// The element type of another library's matrix, in the machine's byte order.
enum class NumberType : std::uint8_t {
  float16,
  bfloat16,
  float32,
  float64,
  int8,
  int16,
  int32,
  int64,
  uint8,
  uint16,
  uint32,
  uint64,
  boolean,  ///< a byte that is 0 or 1
};

/// Returns the size of one element in bytes.
[[nodiscard]] SPIRALTORCH_API std::int64_t byte_size(NumberType type) noexcept;
/// Returns the type for a DLPack type code, width and lane count; nullopt if it is not supported.
[[nodiscard]] SPIRALTORCH_API std::optional<NumberType> number_type(int dlpack_code, int bits,
                                                                    int lanes = 1) noexcept;

namespace detail {
template <class T>
concept ForeignNumber = std::is_arithmetic_v<T> && sizeof(T) <= 8;

template <ForeignNumber T>
[[nodiscard]] constexpr NumberType number_type_of() noexcept {
  if (std::same_as<T, bool>) return NumberType::boolean;
  if (std::floating_point<T>) return sizeof(T) == 4 ? NumberType::float32 : NumberType::float64;
  const auto first = std::is_signed_v<T> ? NumberType::int8 : NumberType::uint8;
  const int step = sizeof(T) == 1 ? 0 : sizeof(T) == 2 ? 1 : sizeof(T) == 4 ? 2 : 3;
  return static_cast<NumberType>(static_cast<int>(first) + step);
}
}  // namespace detail

/// The address, type, shape and strides of another library's matrix. Strides are in bytes, may be
/// negative or 0, and default to a contiguous row-major layout.
///
/// @code
///   cv::Mat m = …;  // of bytes
///   Tensor x = from_array({m.ptr<std::uint8_t>(), m.rows, m.cols, std::int64_t(m.step)});
/// @endcode
struct SPIRALTORCH_API ArrayView {
  template <class T>
    requires detail::ForeignNumber<std::remove_const_t<T>>
  ArrayView(T* first, std::int64_t row_count, std::int64_t col_count,
            std::optional<std::int64_t> row_bytes = {}, std::optional<std::int64_t> col_bytes = {})
      : ArrayView(first, detail::number_type_of<std::remove_const_t<T>>(), row_count, col_count,
                  row_bytes, col_bytes) {
    writable = !std::is_const_v<T>;
  }
  /// Creates a read-only view, whose element type is given at run time.
  ArrayView(const void* first, NumberType number, std::int64_t row_count, std::int64_t col_count,
            std::optional<std::int64_t> row_bytes = {}, std::optional<std::int64_t> col_bytes = {});
  /// Returns a read-only view with this type, shape and strides, whose first element is `offset`
  /// bytes into `memory`. Throws `InvalidArgument` (`invalid_shape`) if an element lies outside
  /// `memory`.
  [[nodiscard]] ArrayView within(std::span<const std::byte> memory, std::int64_t offset) const;

  /// Returns whether rows follow each other without gaps.
  [[nodiscard]] bool is_contiguous() const noexcept;
  /// Returns whether a tensor can share this memory: writable, aligned, contiguous float32, and not
  /// empty.
  [[nodiscard]] bool is_shareable() const noexcept;

  const void* data;
  NumberType type;
  std::int64_t rows;
  std::int64_t cols;
  std::int64_t row_stride;
  std::int64_t col_stride;
  bool writable = false;
};

/// Whether another library's memory is shared or copied.
enum class CopyPolicy : std::uint8_t {
  if_needed,  ///< shares if possible, and otherwise copies
  always,
  never,  ///< shares, or throws `InvalidArgument` (`no_copy`)
};

/// Copies an array into a tensor, rounding to float32. A dimension may be 0.
[[nodiscard]] SPIRALTORCH_API Tensor from_array(const ArrayView& array, TensorOptions options = {});
/// Copies the elements in row-major order. Throws `InvalidArgument` (`length_mismatch`) if `to` has
/// another size.
SPIRALTORCH_API void copy_array(const ArrayView& array, std::span<float> to);
SPIRALTORCH_API void copy_array(const ArrayView& array, std::span<double> to);
/// Returns a tensor that shares the array's memory if it can, and else a copy. `owner` keeps the
/// memory alive; if it is null, the caller must. Read-only memory is never shared. Throws
/// `InvalidArgument` (`no_copy`) if `copy` forbids a copy that is needed.
[[nodiscard]] SPIRALTORCH_API Tensor adopt_array(const ArrayView& array,
                                                 std::shared_ptr<void> owner,
                                                 CopyPolicy copy = CopyPolicy::if_needed);
/// Adopts an array in the memory of `device`: the CPU, CUDA or HIP. On a GPU the array must be
/// ready on the default stream, or on that of a `StreamScope`. It is shared only if it is aligned
/// to 16 bytes, and else converted on the GPU. `owner` is held until the work on the array has
/// ended.
[[nodiscard]] SPIRALTORCH_API Tensor adopt_array(const ArrayView& array, DeviceId device,
                                                 std::shared_ptr<void> owner,
                                                 CopyPolicy copy = CopyPolicy::if_needed);

/// Returns DLPack's type and index of a device. Throws `DeviceError` for WebGPU.
[[nodiscard]] SPIRALTORCH_API std::pair<int, int> dlpack_device(DeviceId device);
/// Returns the device for a DLPack type and index; nullopt for a type other than the CPU, CUDA and
/// ROCm. Pinned host memory belongs to the CPU.
[[nodiscard]] SPIRALTORCH_API std::optional<DeviceId> device_of_dlpack(int type,
                                                                       int index) noexcept;

/// Imports a DLPack tensor, shared or copied as by `adopt_array`. Its deleter is called once it is
/// no longer needed, even if this throws. Throws `DeviceError` if it is not on the CPU, CUDA or
/// HIP, `InvalidArgument` (`invalid_shape`) if it has more than two axes, `DTypeError` if its
/// element type is not supported, and `Unsupported` if it has another major version.
[[nodiscard]] SPIRALTORCH_API Tensor from_dlpack(DLManagedTensorVersioned* array,
                                                 CopyPolicy copy = CopyPolicy::if_needed);
/// Imports a tensor of DLPack before 1.0. That format has no read-only flag, so the tensor is
/// copied unless `copy` is `never`. By passing `never`, the caller promises that the memory is
/// writable.
[[nodiscard]] SPIRALTORCH_API Tensor from_dlpack(DLManagedTensor* array,
                                                 CopyPolicy copy = CopyPolicy::if_needed);

/// Exports to a DLPack consumer, which calls the deleter on any thread. The elements are shared,
/// and marked read-only if the tensor is tracked. A tensor that a live graph needs is copied,
/// because some consumers ignore that flag. Throws `InvalidArgument` (`no_copy`) if `copy` forbids
/// this copy, and `DeviceError` if the tensor is on WebGPU. With CUDA and HIP the elements are
/// ready on the default stream; to use another stream, call `make_stream_wait` afterwards.
[[nodiscard]] SPIRALTORCH_API DLManagedTensorVersioned* to_dlpack(
    const Tensor& x, CopyPolicy copy = CopyPolicy::if_needed);
/// Exports for DLPack before 1.0, which has no read-only flag. Throws `InvalidArgument` (`graph`)
/// for a tensor that is tracked or that a live graph needs, unless `copy` is `always`.
[[nodiscard]] SPIRALTORCH_API DLManagedTensor* to_dlpack_unversioned(
    const Tensor& x, CopyPolicy copy = CopyPolicy::if_needed);
/// Exports a copy of the indices on their device. It copies because the backward pass relies on the
/// original, and some consumers ignore the read-only flag.
[[nodiscard]] SPIRALTORCH_API DLManagedTensorVersioned* to_dlpack(const IndexTensor& x);
/// Exports a copy of the indices for DLPack before 1.0.
[[nodiscard]] SPIRALTORCH_API DLManagedTensor* to_dlpack_unversioned(const IndexTensor& x);

namespace detail {
/// Exports the indices read-only and without a copy, for a consumer that demands that.
[[nodiscard]] SPIRALTORCH_API DLManagedTensorVersioned* shared_dlpack(const IndexTensor& x);

/// Another library's array with any axes. Its strides are in bytes.
struct SPIRALTORCH_API StridedArray {
  const void* data = nullptr;
  NumberType type = NumberType::float32;
  Sizes sizes{};
  Sizes strides{};
  bool writable = false;

  /// Returns the matrix of `sizes.matrix()`, if its rows are evenly spaced.
  [[nodiscard]] std::optional<ArrayView> as_matrix() const;
  /// Returns that matrix of an array on the host. It is copied into `memory` if necessary.
  [[nodiscard]] ArrayView gathered(std::vector<std::byte>& memory) const;
};

/// Works like `adopt_array`, and keeps the axes.
[[nodiscard]] SPIRALTORCH_API Tensor adopt_strided(const StridedArray& array, DeviceId device,
                                                   std::shared_ptr<void> owner, CopyPolicy copy);
}  // namespace detail

/// Calls the deleter of an exported tensor that no consumer took.
SPIRALTORCH_API void release_dlpack(DLManagedTensorVersioned* array) noexcept;
SPIRALTORCH_API void release_dlpack(DLManagedTensor* array) noexcept;

}  // namespace spiraltorch
