#include "train/rollback.hpp"

#include "base/type.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::train {

SavedSettings::SavedSettings(nn::ModulePtr module)
    : modules_(module->descendants()), modes_(nn::modes_of(*module)) {
  for (const char* key : {"table", "classes", "text_encoding"}) {
    const auto found = module->metadata().find(key);
    metadata_.emplace(key, found != module->metadata().end() ? found->second : "");
  }
  modules_.push_back(std::move(module));
}

void SavedSettings::restore() const {
  for (const auto& [key, value] : metadata_) modules_.back()->set_metadata(key, value);
  for (auto mode = modes_.rbegin(); mode != modes_.rend(); ++mode) mode->restore();
}

SavedStatistics::SavedStatistics(const nn::Module& module) {
  const auto add = [this](const nn::Module& part) {
    if (find_type<const nn::PoincareBatchNorm>(&part) == nullptr) return;
    for (const auto& [name, buffer] : part.named_buffers()) buffers_.emplace_back(buffer, Tensor());
  };
  add(module);
  for (const nn::ModulePtr& part : module.descendants()) add(*part);
}

void SavedStatistics::save() {
  for (auto& [buffer, saved] : buffers_) saved = buffer.clone();
}

// Skips statistics that an autograd graph holds. They are unchanged, because a layer saves them for
// its backward pass only if it does not update them.
void SavedStatistics::restore() {
  const NoGrad guard;
  const NoInterrupt whole;
  for (auto& [buffer, saved] : buffers_) {
    if (!saved.defined() || buffer.is_kept_by_graph()) continue;
    buffer.copy_(saved);
  }
}

}  // namespace spiraltorch::train
