// Running a module over batches in evaluation mode.
#pragma once

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "train/batch.hpp"

namespace spiraltorch {

/// Visits the outputs for `batches` (a loader's epoch 0) in evaluation mode and without gradients,
/// then restores each module's mode. `evaluate`, `predict` and metrics are built on it.
SPIRALTORCH_API void each_output(const nn::ModulePtr& module, const EpochSource& batches,
                                 const train::VisitOutput& visit);

}  // namespace spiraltorch
