#include "nn/hyperbolic_use.hpp"

#include <set>

#include "base/type.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/lorentz.hpp"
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

std::uint64_t& hyperbolic_passes() noexcept {
  thread_local std::uint64_t passes = 0;
  return passes;
}

std::vector<Parameter> hyperplane_offsets(const Module& module) {
  std::vector<Parameter> out;
  std::set<std::uintptr_t> seen;  // layers may share an offset
  for_layers<PoincareFC, PoincareMLR, LorentzMLR>(module, [&](const auto& layer) {
    if (seen.insert(layer.offset().identity()).second) {
      out.push_back(layer.offset());
    }
  });
  return out;
}

}  // namespace spiraltorch::nn
