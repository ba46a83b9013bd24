// Undoing what training has changed in a module when a call or a step fails.
#pragma once

#include <exception>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/non_copyable.hpp"
#include "nn/modes.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::train {

/// Saves the state that a trainer sets before its first step: the modes, and the encoding and the
/// kind of scores in the metadata.
class SavedSettings {
 public:
  explicit SavedSettings(nn::ModulePtr module);
  void restore() const;

 private:
  std::vector<nn::ModulePtr> modules_;  // the model is last; a callback may remove a submodule
  std::vector<nn::SavedMode> modes_;
  nn::Preprocessing preprocessing_;
  std::vector<std::string> scores_;  // of each module
};

/// The running statistics of a model's batch norms, which a forward pass updates before the loss
/// and the gradients of its batch are checked.
class SavedStatistics {
 public:
  explicit SavedStatistics(nn::Module& module);
  void save();
  /// It waits for other threads only if something has changed. That wait can be interrupted.
  void restore();

 private:
  [[nodiscard]] bool has_changed() const;

  const nn::Module& module_;
  std::vector<std::pair<Tensor, Tensor>> buffers_;               // each with its saved values
  std::vector<std::pair<nn::ModulePtr, std::string>> followed_;  // see `kFollowedVariance`
};

/// Work that a resumed run does again unless it is finished: the start of an epoch, a batch or a
/// validation. If the work throws, it gives its random numbers back.
class UnfinishedWork : NonCopyable {
 public:
  /// `slot` points to this object while it lives.
  [[nodiscard]] explicit UnfinishedWork(UnfinishedWork*& slot);
  ~UnfinishedWork();

  /// The work so far is finished, and the rest begins here.
  void restart();
  /// The work may change the statistics that were just saved.
  void watch(SavedStatistics& statistics) noexcept { statistics_ = &statistics; }

 private:
  friend class BeforeUnfinishedWork;

  UnfinishedWork*& slot_;
  UnfinishedWork* outer_;
  PhiloxState generator_ = rng_state();
  SavedStatistics* statistics_ = nullptr;
  int exceptions_ = std::uncaught_exceptions();
};

/// While it lives, the generator and the running statistics are as they were before the work, which
/// may be null. So a signal handler can write a checkpoint amid a step.
class BeforeUnfinishedWork : NonCopyable {
 public:
  [[nodiscard]] explicit BeforeUnfinishedWork(const UnfinishedWork* work);
  ~BeforeUnfinishedWork();

 private:
  std::optional<NoInterrupt> whole_;
  std::optional<PhiloxState> generator_;
  std::optional<SavedStatistics> statistics_;
};

}  // namespace spiraltorch::train
