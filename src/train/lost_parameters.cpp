#include "train/lost_parameters.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "nn/parameter_history.hpp"
#include "optim/given_parameters.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::train {
namespace {

// The maximum number of other modules' steps to wait for a module's next step. That step may never
// come, for example if a loop builds a new container each time.
constexpr int kMostOtherSteps = 64;

bool may_be_lost(const nn::Parameter& parameter) {
  return parameter.requires_grad() && nn::step_tape(parameter) == nullptr &&
         !optim::was_given_to_optimizer(parameter);
}

std::uint64_t changes_of(const nn::Parameter& parameter) {
  return parameter.impl()->storage->changes.load();
}

std::string advice_on_lost(std::string_view op, const std::vector<Shape>& shapes) {
  constexpr std::size_t kShapesShown = 4;
  std::string shown;
  for (std::size_t i = 0; i < std::min(shapes.size(), kShapesShown); ++i) {
    shown += text(i > 0 ? ", " : "", to_text(shapes[i]));
  }
  if (shapes.size() > kShapesShown) {
    shown += text(" and ", shapes.size() - kShapesShown, " more");
  }
  return text("[", op,
              "] the backward pass reached parameters that neither the module nor the optimizer "
              "lists, so they are neither trained nor saved. Their shapes: ",
              shown,
              ". Register each part under its own name (C++: register_module or "
              "register_parameter; Python: an attribute), give a loss's parameters to the "
              "optimizer, or freeze them with requires_grad_");
}

}  // namespace

std::string LostParameters::after_step(std::string_view op, const nn::Module& module,
                                       const std::vector<Tensor>& unlisted) {
  // Check whether the suspects of an earlier step are lost.
  if (!suspects_.empty()) {
    if (module.instance_number() != module_number_ && ++other_steps_ < kMostOtherSteps) {
      return {};
    }
    if (const auto lost = take_lost(module); !lost.empty()) {
      return advice_on_lost(op, lost);
    }
  }

  // Record the suspects of this step.
  for (const Tensor& leaf : unlisted) {
    if (const auto parameter = nn::Parameter::of(leaf); parameter && may_be_lost(*parameter)) {
      suspects_.push_back({*parameter, changes_of(*parameter)});
    }
  }
  module_number_ = module.instance_number();
  other_steps_ = 0;
  return {};
}

std::vector<Shape> LostParameters::take_lost(const nn::Module& module) {
  // A callback may have added or unfrozen a part since the epoch began.
  std::set<std::uintptr_t> seen;
  for (const nn::Parameter& parameter : module.parameters()) {
    seen.insert(parameter.identity());
  }

  std::vector<Shape> lost;
  for (const auto& [parameter, changes] : std::exchange(suspects_, {})) {
    if (seen.insert(parameter.identity()).second && may_be_lost(parameter) &&
        changes_of(parameter) == changes) {
      lost.push_back(parameter.shape());
    }
  }
  return lost;
}

}  // namespace spiraltorch::train
