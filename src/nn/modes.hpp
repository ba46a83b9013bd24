// Saving, setting and restoring the training and evaluation modes of a model's modules.
#pragma once

#include <vector>

#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The key under which a frozen batch norm that follows its batches stores its last running
/// variance. It follows them while it has that variance, so loading other statistics ends this.
inline constexpr const char* kFollowedVariance = "followed_variance";

/// Returns whether the module is a `BatchNorm` or a `PoincareBatchNorm`.
[[nodiscard]] bool has_running_statistics(const Module& module);

/// A module's saved training or evaluation mode.
struct SavedMode {
  Module* module;
  bool is_training;
  bool is_default;

  /// Calls the module's `train`, which also sets its submodules.
  void restore() const;
};

/// Returns the mode of each module once, after those of its submodules. Restoring the list in
/// reverse gives each module its own mode.
[[nodiscard]] std::vector<SavedMode> modes_of(Module& model);

/// Puts a model into evaluation mode as a default. Trainers override this default, even if the
/// model becomes a submodule.
void evaluate_by_default(Module& model);

/// Returns the module's mode in this thread's innermost call of `in_evaluation` that has it, or
/// null.
[[nodiscard]] bool* mode_of_thread(const Module& module) noexcept;

/// Returns whether `Module::train` must skip a module, because this thread is ending a call of
/// `in_evaluation` while another call still uses the module, or is inside `train_all_but`.
[[nodiscard]] bool stays_in_evaluation(const Module& module);

/// Returns the submodules in evaluation mode, except those set by `evaluate_by_default`, and batch
/// norms that have no statistics to evaluate with.
[[nodiscard]] std::vector<ModulePtr> parts_in_evaluation(const Module& model);

/// Puts a model into training mode, except for the submodules in `parts`.
void train_all_but(Module& model, const std::vector<ModulePtr>& parts);

}  // namespace spiraltorch::nn
