// The back-end interface for exchanging GPU memory through DLPack.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "runtime/offer.hpp"
#include "spiraltorch/base/shape.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch {

/// A matrix of any DLPack number type. Strides are in elements.
struct ForeignLayout {
  int type_code;
  int bits;
  Shape shape;
  std::int64_t row_stride;
  std::int64_t col_stride;
};

/// How a GPU back end shares memory with other libraries.
struct Sharing {
  void* (*address)(const Buffer& buffer);
  /// Wraps another library's memory in a buffer. `memory` points to it and keeps it alive.
  std::shared_ptr<Buffer> (*borrow)(DeviceId device, std::shared_ptr<void> memory,
                                    std::size_t bytes);
  /// Notes that another library may use the buffer, on any stream.
  void (*mark_exported)(const Buffer& buffer);
  /// Copies a matrix that begins at `from` to contiguous float32.
  void (*convert)(const Buffer& from, const ForeignLayout& layout, Buffer& to);
  void (*make_wait)(DeviceId device, void* stream);
};

/// Returns a device's sharing interface. Throws `device` unless it is a CUDA or HIP device of this
/// build.
[[nodiscard]] const Sharing& sharing_of(std::string_view op, DeviceId device);

}  // namespace spiraltorch
