// The launch plan of the fused training kernel for small dense networks.
#pragma once

#include <cstdint>

#include "backend/gpu/device.hpp"
#include "runtime/dense_training.hpp"

namespace spiraltorch::rtc {

inline constexpr std::int64_t kDenseThreads = 256;

/// How native/dense_steps.cuh trains a network.
struct DensePlan {
  const gpu::Shader* shader = nullptr;  ///< with the network's sizes in its text
  std::int64_t groups = 0;              ///< at most one a multiprocessor
  std::int64_t state = 0;               ///< floats of the padded weights and their moments
  std::int64_t columns = 0;             ///< of all layers' outputs, padded
};

/// The maximum number of training steps in one launch. 0 if the network is better trained operation
/// by operation.
[[nodiscard]] std::int64_t steps_of_launch(const dense::Training& training);
[[nodiscard]] DensePlan plan_dense(const dense::Training& training, std::int64_t multiprocessors);

}  // namespace spiraltorch::rtc
