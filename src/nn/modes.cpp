#include "nn/modes.hpp"

#include <unordered_set>

namespace spiraltorch::nn {
namespace {

void add_modes(Module& module, std::unordered_set<const Module*>& seen,
               std::vector<SavedMode>& modes) {
  if (!seen.insert(&module).second) return;
  for (const ModulePtr& child : module.children()) add_modes(*child, seen, modes);
  modes.push_back({&module, module.training(), detail::ModeAccess::is_default(module)});
}

}  // namespace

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
    return part->training() || detail::ModeAccess::is_default(*part);
  });
  return parts;
}

void train_all_but(Module& model, const std::vector<ModulePtr>& parts) {
  model.train();
  if (parts.empty()) return;

  // Parents go first, because each module's `train` also sets its submodules.
  std::unordered_set<const Module*> evaluated;
  for (const ModulePtr& part : parts) evaluated.insert(part.get());
  const std::vector<SavedMode> modes = modes_of(model);
  for (auto mode = modes.rbegin(); mode != modes.rend(); ++mode) {
    const bool is_trained = mode->is_training && !evaluated.contains(mode->module);
    if (mode->module->training() != is_trained) mode->module->train(is_trained);
  }
}

}  // namespace spiraltorch::nn
