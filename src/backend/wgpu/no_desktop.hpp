// Suppresses libwayland's message on machines without a desktop.
#pragma once

#include "base/non_copyable.hpp"

namespace spiraltorch::wgpu {

/// Where no desktop runs (XDG_RUNTIME_DIR is unset), Mesa's Vulkan layer has libwayland look for
/// one at each listing of adapters, and libwayland prints that it found none. It prints nothing on
/// this thread while an object of this class lives. The environment stays as it is: other threads
/// read it.
class QuietWithoutDesktop : NonCopyable {
 public:
  QuietWithoutDesktop();
  ~QuietWithoutDesktop();
};

}  // namespace spiraltorch::wgpu
