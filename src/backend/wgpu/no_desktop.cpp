#include "backend/wgpu/no_desktop.hpp"

#include <dlfcn.h>

#include <cstdarg>
#include <cstdio>
#include <cstdlib>

namespace spiraltorch::wgpu {
namespace {

thread_local int quiet = 0;

// Logs as libwayland does, except in threads that are listing adapters.
void log_line(const char* format, va_list values) {
  if (quiet == 0) (void)std::vfprintf(stderr, format, values);
}

// Replaces libwayland's log function, unless the program had loaded libwayland before and may have
// set its own.
void take_log() {
  constexpr const char* kLibrary = "libwayland-client.so.0";
  if (dlopen(kLibrary, RTLD_LAZY | RTLD_NOLOAD) != nullptr) return;
  void* library = dlopen(kLibrary, RTLD_LAZY | RTLD_LOCAL);
  if (library == nullptr) return;
  using SetHandler = void (*)(void (*)(const char*, va_list));
  const auto set = reinterpret_cast<SetHandler>(dlsym(library, "wl_log_set_handler_client"));
  // The function must outlive libwayland, so this library is never unloaded.
  Dl_info own{};
  if (set == nullptr || dladdr(reinterpret_cast<const void*>(&log_line), &own) == 0) return;
  (void)dlopen(own.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE);
  set(log_line);
}

}  // namespace

QuietWithoutDesktop::QuietWithoutDesktop() {
  if (std::getenv("XDG_RUNTIME_DIR") == nullptr) {
    [[maybe_unused]] static const bool taken = (take_log(), true);
  }
  ++quiet;
}

QuietWithoutDesktop::~QuietWithoutDesktop() { --quiet; }

}  // namespace spiraltorch::wgpu
