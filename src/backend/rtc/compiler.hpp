// The run-time compilers of CUDA and HIP kernels.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "backend/rtc/calls.hpp"
#include "backend/rtc/platform.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {

/// Returns an architecture's number, such as 90 for "sm_90".
[[nodiscard]] int number_of(std::string_view arch);

/// NVRTC or hipRTC, opened at run time.
class Compiler {
 public:
  Compiler(DeviceType type, Library library);
  /// Returns the first installed compiler that suits a device and its driver, and caches it. If
  /// there is none, returns null and sets a reason that names the package to install.
  [[nodiscard]] static const Compiler* find(const Platform& platform, DeviceId device,
                                            std::string& reason);

  /// Returns the version, such as "13.0".
  [[nodiscard]] std::string version() const { return text(major_, '.', minor_); }
  /// The version and options, as part of a cached kernel's key.
  [[nodiscard]] std::string key() const;

  /// The compiled code, or else the compiler's error log.
  struct Result {
    std::string code;
    std::string log;
  };
  /// Compiles for an architecture such as "sm_90" or "gfx90a". For a GPU that is newer than NVRTC
  /// it emits the newest PTX, which the driver compiles.
  [[nodiscard]] Result compile(const std::string& name, const std::string& text,
                               const std::string& arch) const;

 private:
  [[nodiscard]] std::string misfit(const std::string& arch, int driver_major) const;
  [[nodiscard]] std::string target(const std::string& arch) const;
  [[nodiscard]] std::string read(void* program, int (*size)(void*, std::size_t*),
                                 int (*text)(void*, char*)) const;

  DeviceType type_;
  Library library_;
  CompilerCalls calls_;
  std::vector<int> known_;  ///< architectures that NVRTC supports: 75, 80, …
  std::string error_;       ///< why the compiler is unusable; empty if it is usable
  int major_ = 0, minor_ = 0;
  std::vector<const char*> options_;  ///< common to all GPUs
};

}  // namespace spiraltorch::rtc
