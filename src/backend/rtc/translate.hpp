// The translator from WGSL to CUDA C++.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "backend/gpu/device.hpp"

namespace spiraltorch::rtc {

/// A kernel in CUDA C++, which hipRTC takes as well.
struct Translation {
  std::string text;           ///< source that follows prelude.cuh
  std::uint32_t threads = 0;  ///< of a workgroup
};

/// CUDA C++ that takes the place of parts of a kernel's WGSL.
struct NativeParts {
  /// The type `Pair`, `x_of` and `y_of` for its halves, and functions that replace their namesakes.
  std::string_view pairs{};
  /// `native_main(Kernel&)`, which runs instead of main.
  std::string_view main{};
};

/// The name of every translated kernel.
inline constexpr const char* kEntry = "spiraltorch_kernel";

/// Turns a kernel's WGSL into C++: private variables become members of one object, bindings its
/// pointers. It knows the part of WGSL that the texts of `backend/gpu` use; `internal` names what
/// it does not know. Shifts count modulo 32 and cases end where they end, as WGSL has it.
[[nodiscard]] Translation translate(std::string_view name, std::string_view wgsl,
                                    const NativeParts& parts = {});

}  // namespace spiraltorch::rtc
