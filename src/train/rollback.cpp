#include "train/rollback.hpp"

#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::train {

SavedSettings::SavedSettings(nn::ModulePtr module)
    : modules_(module->descendants()),
      modes_(nn::modes_of(*module)),
      preprocessing_(nn::PreprocessingAccess::of(*module)) {
  modules_.push_back(std::move(module));
}

void SavedSettings::restore() const {
  const NoInterrupt whole;
  const detail::ModelLock lock(*modules_.back(), detail::ModelLock::Purpose::write);
  nn::PreprocessingAccess::set(*modules_.back(), preprocessing_);
  for (auto mode = modes_.rbegin(); mode != modes_.rend(); ++mode) mode->restore();
}

SavedStatistics::SavedStatistics(nn::Module& module) : module_(module) {
  std::vector<nn::ModulePtr> parts = module.descendants();
  parts.emplace_back(nn::ModulePtr(), &module);  // it outlives this object
  for (const nn::ModulePtr& part : parts) {
    if (!nn::has_running_statistics(*part)) continue;
    followed_.emplace_back(part, "");
    for (const auto& [name, buffer] : part->named_buffers()) {
      buffers_.emplace_back(buffer, Tensor());
    }
  }
}

void SavedStatistics::save() {
  for (auto& [buffer, saved] : buffers_) saved = buffer.clone();
  for (auto& [norm, saved] : followed_) {
    const auto found = norm->metadata().find(nn::kFollowedVariance);
    saved = found != norm->metadata().end() ? found->second : "";
  }
}

// Skips statistics that an autograd graph holds. They are unchanged, because a layer saves them for
// its backward pass only if it does not update them.
void SavedStatistics::restore() {
  if (followed_.empty()) return;
  const NoGrad guard;
  const NoInterrupt whole;
  const detail::ModelLock lock(module_, detail::ModelLock::Purpose::write);
  for (auto& [buffer, saved] : buffers_) {
    if (!saved.defined() || buffer.is_kept_by_graph()) continue;
    buffer.copy_(saved);
  }
  for (const auto& [norm, saved] : followed_) norm->set_metadata(nn::kFollowedVariance, saved);
}

}  // namespace spiraltorch::train
