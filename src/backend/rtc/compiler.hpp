#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "backend/rtc/calls.hpp"
#include "backend/rtc/platform.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/library.hpp"

namespace spiraltorch::rtc {

/// 90 for "sm_90".
[[nodiscard]] int number_of(std::string_view arch);

/// NVRTC or hipRTC, opened at run time.
class Compiler {
 public:
  Compiler(DeviceType type, Library library);
  /// The first installed one that fits a device and its driver, cached. Without one, null and the
  /// reason, which names the package to install.
  [[nodiscard]] static const Compiler* find(const Platform& platform, DeviceId device,
                                            std::string& reason);

  /// "13.0".
  [[nodiscard]] std::string version() const;
  /// Version and options: part of what names a kept kernel.
  [[nodiscard]] std::string key() const;

  /// What the driver loads, or the compiler's words.
  struct Result {
    std::string code;
    std::string log;
  };
  /// For "sm_90" or "gfx90a". A card that is newer than NVRTC gets the newest code that NVRTC
  /// knows, as PTX, which the driver finishes.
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
  std::vector<int> known_;  ///< architectures of NVRTC: 75, 80, …
  std::string error_;       ///< why it cannot be used; empty where it can
  int major_ = 0, minor_ = 0;
  std::vector<const char*> options_;  ///< for every card
};

}  // namespace spiraltorch::rtc
