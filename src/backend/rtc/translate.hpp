// The translator from WGSL to CUDA C++.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "backend/gpu/device.hpp"

namespace spiraltorch::rtc {

/// A kernel in CUDA C++, which hipRTC also accepts.
struct Translation {
  std::string text;           ///< source that follows prelude.cuh
  std::uint32_t threads = 0;  ///< threads per workgroup
};

/// CUDA C++ that takes the place of parts of a kernel's WGSL.
struct NativeParts {
  /// Defines the type `Pair`, its accessors `x_of` and `y_of`, and functions that replace the WGSL
  /// functions of the same names.
  std::string_view pairs{};
  /// `native_main(Kernel&)`, which runs instead of main.
  std::string_view main{};
  /// Whether the kernel takes an `ArgumentList`. It then calls `run(workgroup, thread)`, not main.
  bool takes_list = false;
};

/// The name of every kernel in its source. A macro appends the kernel's own name to it.
inline constexpr const char* kEntry = "spiraltorch_kernel";

/// Translates a kernel's WGSL into C++. Private variables become members of one object, and
/// bindings become its pointers. Only the WGSL subset that `backend/gpu` uses is supported;
/// anything else throws an `internal` error. As in WGSL, shifts are modulo 32 and cases do not fall
/// through.
[[nodiscard]] Translation translate(std::string_view name, std::string_view wgsl,
                                    const NativeParts& parts = {});

}  // namespace spiraltorch::rtc
