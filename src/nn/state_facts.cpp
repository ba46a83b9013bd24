#include "nn/state_facts.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <vector>

#include "nn/description.hpp"
#include "nn/layer_types.hpp"
#include "nn/state_names.hpp"
#include "nn/stated_scores.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::string_view kIndependentKey = "scores::independent_logits";

// Returns the fixed curvatures of a built-in layer with weights, by the names of their keys.
std::map<std::string, double> curvature_settings(const Module& layer) {
  std::map<std::string, double> out;
  const LayerType* type = layer_type_of(layer);
  if (type == nullptr || type->name == "RecordedModule") return out;
  const Json settings = type->settings(layer).compared;
  for (const auto& [name, value] : settings.items()) {
    if (!name.ends_with("curvature") || !value.is_number()) continue;
    std::string key(name);
    std::ranges::replace(key, '.', '_');
    out.emplace(std::move(key), value.get<double>());
  }
  return out;
}

}  // namespace

StateFacts::StateFacts(const Module& module, const NamedParameters& named) {
  std::map<std::uintptr_t, std::string_view> layers;
  for (const auto& [name, parameter] : named) {
    layers.emplace(parameter.identity(), layer_of(name));
    if (const double curvature = curvature_of(parameter.manifold()); curvature != 0.0) {
      curvatures_.emplace(text(layer_of(name), "::curvature"), curvature);
    }
  }

  const auto add_settings = [&](const Module& layer) {
    const NamedParameters own = detail::ModuleParts::parameters(layer);
    const auto found = own.empty() ? layers.end() : layers.find(own.front().second.identity());
    if (found == layers.end()) return;
    for (const auto& [key, curvature] : curvature_settings(layer)) {
      curvatures_.emplace(text(found->second, "::", key), curvature);
    }
  };
  add_settings(module);
  for (const ModulePtr& layer : module.descendants()) add_settings(*layer);

  // A key for plain logits would appear in the state of almost every model during its training.
  if (stated_scores(module) == kIndependentLogits) is_independent_ = true;

  // A module's own tensor keeps its name.
  for (const auto& [name, parameter] : named) taken_.insert(name);
  for (const auto& [name, buffer] : module.named_buffers()) taken_.insert(name);
}

void StateFacts::add_to(StateDict& state) const {
  const TensorOptions beside{.device = state.empty() ? DeviceId{} : state.front().second.device()};
  for (const auto& [key, curvature] : curvatures_) {
    if (has(key)) state.emplace_back(key, Tensor::full(1, 1, curvature, beside));
  }
  if (is_independent_ && has(kIndependentKey)) {
    state.emplace_back(kIndependentKey, Tensor::full(1, 1, 1.0, beside));
  }
}

bool StateFacts::has(std::string_view name) const {
  return (name == kIndependentKey || curvatures_.contains(name)) && !taken_.contains(name);
}

void StateFacts::read(std::string_view op, std::string_view name, const Tensor& value) {
  check_same_shape(op, name, value.shape(), {1, 1});
  const double stored = value.item();
  if (name == kIndependentKey) {
    is_independent_ = stored != 0.0;
    return;
  }

  // A moving average of states, or float16, rounds the key.
  constexpr double kTolerance = 1e-3;
  const double own = curvatures_.find(name)->second;
  if (std::abs(stored / own - 1.0) <= kTolerance) return;
  fail(Errc::curvature_mismatch, op,
       text("'", name, "': got ", static_cast<float>(stored), ", expected ", own,
            ". Create the layer with the stored curvature, or delete this key to use its weights "
            "in another space"));
}

void StateFacts::restore_scores(Module& module) const {
  if (!is_independent_ || *is_independent_ == (stated_scores(module) == kIndependentLogits)) return;
  state_scores(module, *is_independent_ ? kIndependentLogits : "");
}

}  // namespace spiraltorch::nn
