// Creating layers whose weights will be loaded.
#pragma once

#include "spiraltorch/base/api.hpp"

namespace spiraltorch::nn {

/// A scope in which the built-in layers that this thread creates leave their weights and biases
/// uninitialised. Such parameters take no memory, and draw no random numbers. Buffers are created
/// as usual, and so are parameters whose values the caller gives, such as a learnable curvature.
///
/// A parameter gets its values from `Module::load`, `Module::load_state_dict`, a trainer's
/// `resume`, or a write of all its elements, such as `copy_`. Until then, whatever needs its values
/// throws `InvalidArgument` (`invalid_value`).
///
/// @code
///   const nn::SkipInit skip;
///   nn::Linear layer(4096, 4096);
///   layer.load("layer.safetensors");
/// @endcode
class SPIRALTORCH_API SkipInit {
 public:
  [[nodiscard]] SkipInit() noexcept;
  ~SkipInit();
  SkipInit(const SkipInit&) = delete;
  SkipInit& operator=(const SkipInit&) = delete;

 private:
  bool before_;
};

}  // namespace spiraltorch::nn
