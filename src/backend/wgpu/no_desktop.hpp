// Suppresses libwayland's message on machines without a desktop.
#pragma once

#include "base/non_copyable.hpp"

namespace spiraltorch::wgpu {

/// Suppresses libwayland's log output on this thread for the object's lifetime. Without a desktop
/// (XDG_RUNTIME_DIR is unset), Mesa's Vulkan layer makes libwayland print an error whenever
/// adapters are listed. The environment is not modified, because other threads may read it.
class QuietWithoutDesktop : NonCopyable {
 public:
  QuietWithoutDesktop();
  ~QuietWithoutDesktop();
};

}  // namespace spiraltorch::wgpu
