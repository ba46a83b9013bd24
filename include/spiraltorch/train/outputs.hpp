// Running a module over batches in evaluation mode.
#pragma once

#include <functional>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch {

/// Receives a module's output for a batch; both are on the module's device.
using VisitOutput = std::function<void(const Tensor& output, const Batch& batch)>;

/// Visits the outputs for `batches` (a loader's epoch 0) in evaluation mode and without gradients,
/// then restores each module's mode. `evaluate`, `predict` and metrics are built on it.
SPIRALTORCH_API void each_output(const nn::ModulePtr& module, const EpochSource& batches,
                                 const VisitOutput& visit);

}  // namespace spiraltorch
