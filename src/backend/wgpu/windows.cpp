#include "backend/wgpu/no_desktop.hpp"
#include "backend/wgpu/survive.hpp"

namespace spiraltorch::wgpu {

// Windows has no desktop library that logs to the terminal.
QuietWithoutDesktop::QuietWithoutDesktop() = default;
QuietWithoutDesktop::~QuietWithoutDesktop() = default;

// A panic ends in abort(), which cannot be recovered from on Windows.
bool survives(void (*call)(void*), void* context) {
  call(context);
  return true;
}

}  // namespace spiraltorch::wgpu
