#include "train/rollback.hpp"

#include <algorithm>
#include <cstddef>

#include "base/interruptions.hpp"
#include "nn/stated_scores.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/loss_scores.hpp"

namespace spiraltorch::train {
namespace {

std::string metadata_entry(const nn::Module& module, const char* key) {
  const auto found = module.metadata().find(key);
  return found != module.metadata().end() ? found->second : "";
}

}  // namespace

SavedSettings::SavedSettings(nn::ModulePtr module)
    : modules_(module->descendants()),
      modes_(nn::modes_of(*module)),
      preprocessing_(nn::PreprocessingAccess::of(*module)) {
  modules_.push_back(std::move(module));
  for (const nn::ModulePtr& part : modules_)
    scores_.push_back(metadata_entry(*part, nn::kScoresKey));
}

// Only a change waits for the lock, because a prediction on another thread may hold it for long.
void SavedSettings::restore() const {
  const NoInterrupt whole;
  nn::Module& model = *modules_.back();
  const auto is_restored = [&](const auto& entry) {
    return nn::PreprocessingAccess::of(model).*entry.second == preprocessing_.*entry.second;
  };
  const auto scores_in = [](const nn::ModulePtr& part) {
    return metadata_entry(*part, nn::kScoresKey);
  };
  if (!std::ranges::all_of(nn::Preprocessing::kEntries, is_restored) ||
      !std::ranges::equal(modules_, scores_, {}, scores_in)) {
    const detail::ModelLock lock(model, detail::ModelLock::Purpose::write);
    nn::PreprocessingAccess::set(model, preprocessing_);
    for (std::size_t i = 0; i < modules_.size(); ++i) {
      modules_[i]->set_metadata(nn::kScoresKey, scores_[i]);
    }
  }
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
  for (auto& [norm, saved] : followed_) saved = metadata_entry(*norm, nn::kFollowedVariance);
}

bool SavedStatistics::has_changed() const {
  const auto is_other_buffer = [](const auto& one) {
    return one.second.defined() && one.first.data() != one.second.data();
  };
  const auto is_other_entry = [](const auto& one) {
    return metadata_entry(*one.first, nn::kFollowedVariance) != one.second;
  };
  return std::ranges::any_of(buffers_, is_other_buffer) ||
         std::ranges::any_of(followed_, is_other_entry);
}

// Skips statistics that an autograd graph holds. They are unchanged, because a layer saves them for
// its backward pass only if it does not update them.
void SavedStatistics::restore() {
  const NoGrad guard;
  const InterruptOnlyWaits whole;
  if (!has_changed()) return;
  const detail::ModelLock lock(module_, detail::ModelLock::Purpose::write);
  for (auto& [buffer, saved] : buffers_) {
    if (!saved.defined() || buffer.is_kept_by_graph()) continue;
    buffer.copy_(saved);
  }
  for (const auto& [norm, saved] : followed_) norm->set_metadata(nn::kFollowedVariance, saved);
}

UnfinishedWork::UnfinishedWork(UnfinishedWork*& slot)
    : slot_(slot), outer_(std::exchange(slot, this)) {}

UnfinishedWork::~UnfinishedWork() {
  if (std::uncaught_exceptions() > exceptions_) set_rng_state(generator_);
  slot_ = outer_;
}

void UnfinishedWork::restart() {
  generator_ = rng_state();
  statistics_ = nullptr;
}

BeforeUnfinishedWork::BeforeUnfinishedWork(const UnfinishedWork* work) {
  if (work == nullptr) return;
  whole_.emplace();
  if (work->statistics_ != nullptr) {
    statistics_.emplace(*work->statistics_).save();
    work->statistics_->restore();
  }
  generator_ = rng_state();
  set_rng_state(work->generator_);
}

BeforeUnfinishedWork::~BeforeUnfinishedWork() {
  if (generator_) set_rng_state(*generator_);
  if (statistics_) statistics_->restore();
}

}  // namespace spiraltorch::train
