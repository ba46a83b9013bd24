#pragma once

// Warnings about options that are set but have no effect, given the goal, the mode or the device.
// `fit` issues them before the first epoch.

#include <string_view>

#include "spiraltorch/base/device.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// Warns of options that are set but have no effect on training, given the other options.
void warn_of_unused_options(std::string_view op, const EmbeddingOptions& options);

/// Warns if the options name a GPU and the training runs on the CPU.
void warn_of_unused_device(std::string_view op, const EmbeddingOptions& options, DeviceId used);

}  // namespace spiraltorch
