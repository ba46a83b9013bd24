#include "nn/steep_parameters.hpp"

#include <set>

#include "base/type.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/lorentz.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"

namespace spiraltorch::nn {
namespace {

// Calls visit(layer) for the module and each of its descendants that is one of `Layers`.
template <class... Layers, class Visit>
void for_layers(const Module& module, const Visit& visit) {
  const auto look = [&](const Module* part) {
    ((find_type<const Layers>(part) != nullptr ? visit(static_cast<const Layers&>(*part)) : void()),
     ...);
  };
  look(&module);
  for (const ModulePtr& part : module.descendants()) {
    look(part.get());
  }
}

}  // namespace

std::vector<Parameter> steep_parameters(const Module& module) {
  std::set<std::uintptr_t> hyperbolic;
  for_layers<PoincareLinear, PoincareFC, PoincareMLR, PoincareBatchNorm, LorentzLinear, LorentzMLR,
             HyperbolicGraphLayer>(module, [&](const Module& layer) {
    for (const Parameter& parameter : layer.parameters()) {
      hyperbolic.insert(parameter.identity());
    }
  });

  std::vector<Parameter> out = module.parameters();
  while (!out.empty() && !hyperbolic.contains(out.back().identity())) {
    out.pop_back();
  }
  return out;
}

std::vector<Parameter> hyperplane_offsets(const Module& module) {
  std::vector<Parameter> out;
  for_layers<PoincareFC, PoincareMLR, LorentzMLR>(
      module, [&](const auto& layer) { out.push_back(layer.offset()); });
  return out;
}

}  // namespace spiraltorch::nn
