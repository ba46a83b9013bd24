#include "nn/curvatures.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/type.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/learnable_ball.hpp"
#include "spiraltorch/nn/learnable_lorentz.hpp"
#include "spiraltorch/nn/lorentz.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/zspace_projector.hpp"

namespace spiraltorch::nn {
namespace {

// A space of fixed curvature, and the argument of the layer's constructor that chose it.
struct FixedSpace {
  double curvature;
  bool is_lorentz = false;
  std::string_view argument = "curvature";
  bool is_trained = false;  ///< then only the kind of space is fixed

  [[nodiscard]] std::string name() const {
    return text(is_lorentz ? "the hyperboloid" : "the ball", " of curvature ", curvature);
  }
};

// Each is absent for features, logits, indices and trained curvatures.
struct LayerSpaces {
  std::optional<FixedSpace> input{}, output{};
};

template <class Layer>
std::optional<FixedSpace> space_if(const Module& module, bool is_lorentz = false) {
  const auto* layer = find_type<const Layer>(&module);
  return layer != nullptr ? std::optional(FixedSpace{layer->curvature(), is_lorentz})
                          : std::nullopt;
}

std::optional<FixedSpace> space_of_ball(const AnyBall& ball, std::string_view argument) {
  const auto* fixed = std::get_if<PoincareBall>(&ball);
  return fixed != nullptr ? std::optional(FixedSpace{fixed->curvature(), false, argument})
                          : std::nullopt;
}

LayerSpaces spaces_of(const Module& layer) {
  for (const auto& space :
       {space_if<PoincareLinear>(layer), space_if<PoincareFC>(layer),
        space_if<PoincareBatchNorm>(layer), space_if<LorentzLinear>(layer, true)}) {
    if (space) return {space, space};
  }
  for (const auto& space : {space_if<PoincareMLR>(layer), space_if<LorentzMLR>(layer, true)}) {
    if (space) return {.input = space};
  }
  if (const auto* projector = find_type<const ZSpaceProjector>(&layer)) {
    const FixedSpace space{projector->curvature(), false, "topos"};
    return projector->options().inverse ? LayerSpaces{.input = space}
                                        : LayerSpaces{.output = space};
  }
  if (const auto* graph = find_type<const HyperbolicGraphLayer>(&layer)) {
    const bool has_one_ball = graph->ball() == graph->output_ball();
    return {space_of_ball(graph->ball(), "ball"),
            space_of_ball(graph->output_ball(), has_one_ball ? "ball" : "output_ball")};
  }
  return {.output = space_if<PoincareEmbedding>(layer)};
}

template <class Layer>
std::optional<FixedSpace> learnable_space_if(const Module& module, bool is_lorentz) {
  const auto* layer = find_type<const Layer>(&module);
  if (layer == nullptr) {
    return std::nullopt;
  }
  return FixedSpace{.curvature = layer->frozen().curvature(),
                    .is_lorentz = is_lorentz,
                    .is_trained = layer->log_curvature().requires_grad()};
}

std::optional<FixedSpace> output_space(const Module& layer) {
  for (const auto& space : {learnable_space_if<LearnableBall>(layer, false),
                            learnable_space_if<LearnableLorentz>(layer, true)}) {
    if (space) return space;
  }
  return spaces_of(layer).output;
}

std::optional<FixedSpace> input_space(const Module& layer) {
  const auto* graph = find_type<const HyperbolicGraphLayer>(&layer);
  return graph != nullptr && graph->options().euclidean_input ? std::nullopt
                                                              : spaces_of(layer).input;
}

// The layer that gets a chain's input, or that makes its output.
const Module& layer_at_end(const Module& module, bool is_output) {
  if (const auto* packed = find_type<const Packed>(&module)) {
    return layer_at_end(*packed->module(), is_output);
  }
  const auto* chain = find_type<const Sequential>(&module);
  if (chain == nullptr || chain->size() == 0) {
    return module;
  }
  return layer_at_end(*(*chain)[is_output ? chain->size() - 1 : 0], is_output);
}

std::string class_of_layer(const Module& layer) {
  const std::string repr = layer.repr();
  return repr.substr(0, repr.find('('));
}

// `path` is empty or ends with a dot.
void check_against_session(const Module& layer, std::string_view path, double of_session) {
  auto [input, output] = spaces_of(layer);
  if (input && output && input->argument == output->argument) {
    output.reset();
  }
  for (const auto& space : {input, output}) {
    if (!space || curvatures_match(space->curvature, of_session)) continue;
    warn(text("[prepare_module] ", class_of_layer(layer),
              path.empty() ? "" : text(" '", path.substr(0, path.size() - 1), "'"),
              " has the curvature ", space->curvature, ", but the session has ", of_session,
              ". A layer does not take the session's: set its argument `", space->argument, "`"));
  }
}

}  // namespace

bool has_frozen_hyperbolic_layer(const Module& module) {
  return std::ranges::any_of(module.named_descendants(), [](const auto& named) {
    const Module& layer = *named.second;
    const std::vector<Parameter> own = layer.parameters();
    const bool takes_points =
        spaces_of(layer).input || find_type<const HyperbolicGraphLayer>(&layer) != nullptr;
    return takes_points && !own.empty() &&
           std::ranges::none_of(own, [](const Parameter& p) { return p.requires_grad(); });
  });
}

void warn_of_other_curvatures(const Module& module, double of_session) {
  check_against_session(module, "", of_session);
  for (const auto& [path, layer] : module.named_descendants()) {
    check_against_session(*layer, path, of_session);
  }
}

void warn_of_other_space(const Module& first, const Module& second, std::size_t position) {
  const Module& source = layer_at_end(first, true);
  const Module& target = layer_at_end(second, false);
  const auto given = output_space(source), taken = input_space(target);
  if (!given || !taken) {
    return;
  }
  const bool is_same_model = given->is_lorentz == taken->is_lorentz;
  if (is_same_model &&
      (given->is_trained || curvatures_match(given->curvature, taken->curvature))) {
    return;
  }
  warn(text("[Sequential] layer ", position, ", ", class_of_layer(target), ", takes points of ",
            taken->name(), ", but ", class_of_layer(source), " before it returns points of ",
            given->name(), ": ",
            is_same_model ? text("set its argument `", taken->argument, "`")
                          : "convert them with to_lorentz or to_poincare"));
}

}  // namespace spiraltorch::nn
