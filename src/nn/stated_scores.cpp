#include "nn/stated_scores.hpp"

#include <string>
#include <vector>

#include "base/type.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"

namespace spiraltorch::nn {
namespace {

// Returns a module, and after each container the part whose output it returns.
template <class Part>
std::vector<Part*> path_to_last_layer(Part& module) {
  std::vector<Part*> out{&module};
  for (;;) {
    const auto* packed = find_type<const Packed>(out.back());
    const auto* chain = find_type<const Sequential>(out.back());
    if (packed == nullptr && (chain == nullptr || chain->size() == 0)) return out;
    out.push_back(packed != nullptr ? packed->module().get() : (*chain)[chain->size() - 1].get());
  }
}

}  // namespace

const Module& scoring_layer(const Module& module) { return *path_to_last_layer(module).back(); }

std::string_view stated_scores(const Module& module) {
  for (const Module* part : path_to_last_layer(module)) {
    const auto stated = part->metadata().find(kScoresKey);
    if (stated != part->metadata().end()) return stated->second;
  }
  return {};
}

void state_scores(Module& module, std::string_view kind) {
  const std::vector<Module*> path = path_to_last_layer(module);
  for (Module* part : path) part->set_metadata(kScoresKey, "");
  path.back()->set_metadata(kScoresKey, std::string(kind));
}

}  // namespace spiraltorch::nn
