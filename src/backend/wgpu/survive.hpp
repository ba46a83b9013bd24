// Recovery from panics in wgpu-native.
#pragma once

namespace spiraltorch::wgpu {

/// Runs a call in which wgpu-native may panic, as it does after a driver reset, which would
/// otherwise end the process. Returns false if it panicked; its message is then on stderr.
[[nodiscard]] bool survives(void (*call)(void*), void* context);

template <class F>
[[nodiscard]] bool survives(F call) {
  return survives([](void* f) { (*static_cast<F*>(f))(); }, &call);
}

}  // namespace spiraltorch::wgpu
