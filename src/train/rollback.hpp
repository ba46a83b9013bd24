// Undoing what training has changed in a module when a call or a step fails.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "nn/modes.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::train {

/// Saves the state that a trainer sets before its first step: the modes, and the encoding in the
/// metadata.
class SavedSettings {
 public:
  explicit SavedSettings(nn::ModulePtr module);
  void restore() const;

 private:
  std::vector<nn::ModulePtr> modules_;  // the model is last; a callback may remove a submodule
  std::vector<nn::SavedMode> modes_;
  nn::Preprocessing preprocessing_;
};

/// The running statistics of a model's batch norms, which a forward pass updates before the loss
/// and the gradients of its batch are checked.
class SavedStatistics {
 public:
  explicit SavedStatistics(nn::Module& module);
  void save();
  void restore();

 private:
  const nn::Module& module_;
  std::vector<std::pair<Tensor, Tensor>> buffers_;               // each with its saved values
  std::vector<std::pair<nn::ModulePtr, std::string>> followed_;  // see `kFollowedVariance`
};

}  // namespace spiraltorch::train
