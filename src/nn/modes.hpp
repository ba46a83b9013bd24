// Saving, setting and restoring the training and evaluation modes of a model's modules.
#pragma once

#include <vector>

#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The mode that a module had at some time.
struct SavedMode {
  Module* module;
  bool is_training;
  bool is_default;

  /// Calls the module's `train`, which also sets the modules below it.
  void restore() const;
};

/// Lists each module once, after all those below it. Restoring in reverse gives each its own mode.
[[nodiscard]] std::vector<SavedMode> modes_of(Module& model);

/// Puts a model into evaluation mode in a way that trainers undo, also where it becomes a part.
void evaluate_by_default(Module& model);

/// Returns the parts that are in evaluation mode, unless `evaluate_by_default` put them there.
[[nodiscard]] std::vector<ModulePtr> parts_in_evaluation(const Module& model);

/// Puts a model into training mode, except for these parts.
void train_all_but(Module& model, const std::vector<ModulePtr>& parts);

}  // namespace spiraltorch::nn
