#include "nn/modes.hpp"

#include <algorithm>
#include <exception>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "base/no_fork.hpp"
#include "base/non_copyable.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"

namespace spiraltorch::nn {
namespace {

void add_modes(Module& module, std::unordered_set<const Module*>& seen,
               std::vector<SavedMode>& modes) {
  if (!seen.insert(&module).second) return;
  for (const ModulePtr& child : module.children()) add_modes(*child, seen, modes);
  modes.push_back({&module, module.training(), detail::ModeAccess::is_default(module)});
}

// The modules that calls of `in_evaluation` are using, on all threads. An overridden `train` may
// change more than the mode, so only the first of these calls and the last one call it.
struct Evaluations {
  struct Use {
    int calls = 0;
    bool is_training = false;  // what `eval` has made of the module's mode
  };
  OneThread door;
  std::unordered_map<const Module*, Use> uses;
};

Evaluations& evaluations() {
  static Evaluations all;
  return all;
}

// While it lives, `Module::train` skips these modules on this thread.
class SkippedModules : NonCopyable {
 public:
  explicit SkippedModules(std::unordered_set<const Module*> modules)
      : modules_(std::move(modules)), outer_(std::exchange(current, this)) {}
  ~SkippedModules() { current = outer_; }

  [[nodiscard]] static bool has(const Module& module) {
    for (const SkippedModules* scope = current; scope != nullptr; scope = scope->outer_) {
      if (scope->modules_.contains(&module)) return true;
    }
    return false;
  }

 private:
  static inline thread_local const SkippedModules* current = nullptr;
  std::unordered_set<const Module*> modules_;
  const SkippedModules* outer_;
};

// While it lives, these modules have modes of their own on this thread.
class ThreadModes : NonCopyable {
 public:
  explicit ThreadModes(const std::vector<SavedMode>& modes) : outer_(current) {
    for (const SavedMode& mode : modes) modes_.emplace(mode.module, mode.is_training);
    current = this;
  }
  ~ThreadModes() { current = outer_; }

  [[nodiscard]] static bool* of(const Module& module) noexcept {
    for (ThreadModes* scope = current; scope != nullptr; scope = scope->outer_) {
      const auto found = scope->modes_.find(&module);
      if (found != scope->modes_.end()) return &found->second;
    }
    return nullptr;
  }

 private:
  static inline thread_local ThreadModes* current = nullptr;
  std::unordered_map<const Module*, bool> modes_;
  ThreadModes* outer_;
};

// Gives the modules their modes for an evaluation on this thread, which must have the turn.
void begin_evaluation(Module& model, const std::vector<SavedMode>& modes) {
  bool has_unused = false;
  for (const SavedMode& mode : modes) {
    const NoFork whole;
    Evaluations::Use& use = evaluations().uses[mode.module];
    if (use.calls > 0) *ThreadModes::of(*mode.module) = use.is_training;
    has_unused = use.calls++ == 0 || has_unused;
  }
  if (!has_unused) return;
  model.eval();
  for (const SavedMode& mode : modes)
    evaluations().uses[mode.module].is_training = mode.module->training();
}

// Calls `train` with the former mode for the modules that no other call uses. Returns the first
// exception of an overridden `train`, or null.
std::exception_ptr end_evaluation(const std::vector<SavedMode>& modes) {
  const auto turn = evaluations().door.take_turn();
  std::vector<SavedMode> released;
  std::unordered_set<const Module*> still_used;
  for (const SavedMode& mode : modes) {
    const auto use = evaluations().uses.find(mode.module);
    if (--use->second.calls > 0) {
      still_used.insert(mode.module);
      continue;
    }
    released.push_back(mode);
    const NoFork whole;
    evaluations().uses.erase(use);
  }

  std::exception_ptr failure;
  const SkippedModules skipped(std::move(still_used));
  for (auto mode = released.rbegin(); mode != released.rend(); ++mode) {
    try {
      mode->module->train(mode->is_training);
    } catch (...) {
      if (failure == nullptr) failure = std::current_exception();
    }
  }
  return failure;
}

}  // namespace

bool has_running_statistics(const Module& module) {
  return exact_type<BatchNorm>(module) != nullptr ||
         exact_type<PoincareBatchNorm>(module) != nullptr;
}

bool* mode_of_thread(const Module& module) noexcept { return ThreadModes::of(module); }

bool stays_in_evaluation(const Module& module) { return SkippedModules::has(module); }

void SavedMode::restore() const {
  module->train(is_training);
  detail::ModeAccess::set_is_default(*module, is_default);
}

std::vector<SavedMode> modes_of(Module& model) {
  std::unordered_set<const Module*> seen;
  std::vector<SavedMode> modes;
  add_modes(model, seen, modes);
  return modes;
}

void evaluate_by_default(Module& model) {
  model.eval();
  for (const SavedMode& mode : modes_of(model)) {
    detail::ModeAccess::set_is_default(*mode.module, true);
  }
}

std::vector<ModulePtr> parts_in_evaluation(const Module& model) {
  std::vector<ModulePtr> parts = model.descendants();
  std::erase_if(parts, [](const ModulePtr& part) {
    if (part->training() || detail::ModeAccess::is_default(*part)) return true;
    if (const auto* flat = exact_type<BatchNorm>(*part)) {
      return std::ranges::all_of(flat->running_var().data(), [](float v) { return v == 1.0F; });
    }
    const auto* norm = exact_type<PoincareBatchNorm>(*part);
    return norm != nullptr && norm->running_variance().item() == 1.0F;
  });
  return parts;
}

void train_all_but(Module& model, const std::vector<ModulePtr>& parts) {
  if (parts.empty()) return model.train();

  // A part that is wholly in evaluation mode never leaves it, because other threads may use it.
  std::unordered_set<const Module*> evaluated;
  for (const ModulePtr& part : parts) evaluated.insert(part.get());
  const auto is_evaluated = [&](const ModulePtr& part) {
    return evaluated.contains(part.get()) && !part->training();
  };
  std::unordered_set<const Module*> untouched;
  for (const ModulePtr& part : parts) {
    if (is_evaluated(part) && std::ranges::all_of(part->descendants(), is_evaluated)) {
      untouched.insert(part.get());
    }
  }
  const SkippedModules skipped(std::move(untouched));
  model.train();

  // The others return to it. Parents go first, because each module's `train` sets its submodules.
  const std::vector<SavedMode> modes = modes_of(model);
  for (auto mode = modes.rbegin(); mode != modes.rend(); ++mode) {
    const bool is_trained = mode->is_training && !evaluated.contains(mode->module);
    if (mode->module->training() != is_trained) mode->module->train(is_trained);
  }
}

}  // namespace spiraltorch::nn

void spiraltorch::detail::in_evaluation(nn::Module& model, const std::function<void()>& work) {
  const std::vector<nn::SavedMode> modes = nn::modes_of(model);
  const nn::ThreadModes of_thread(modes);
  bool has_begun = false;
  try {
    {
      const auto turn = nn::evaluations().door.take_turn();
      has_begun = true;
      nn::begin_evaluation(model, modes);
    }
    work();
  } catch (...) {
    if (has_begun)
      (void)nn::end_evaluation(modes);  // the caller gets the error that ended the work
    throw;
  }
  if (const auto failure = nn::end_evaluation(modes)) std::rethrow_exception(failure);
}
