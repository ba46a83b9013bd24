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

// Each is absent for features, logits, indices and trained curvatures.
struct LayerSpaces {
  std::optional<LayerSpace> input{}, output{};
};

template <class Layer>
std::optional<LayerSpace> space_if(const Module& module, bool is_lorentz = false) {
  const auto* layer = find_type<const Layer>(&module);
  return layer != nullptr ? std::optional(LayerSpace{layer->curvature(), is_lorentz})
                          : std::nullopt;
}

std::optional<LayerSpace> space_of_ball(const AnyBall& ball, std::string_view argument) {
  const auto* fixed = std::get_if<PoincareBall>(&ball);
  return fixed != nullptr ? std::optional(LayerSpace{fixed->curvature(), false, argument})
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
    const LayerSpace space{projector->curvature(), false, "topos"};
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
std::optional<LayerSpace> learnable_space_if(const Module& module, bool is_lorentz) {
  const auto* layer = find_type<const Layer>(&module);
  if (layer == nullptr) {
    return std::nullopt;
  }
  const bool is_trained = layer->log_curvature().requires_grad();
  return LayerSpace{is_trained ? 0.0 : layer->frozen().curvature(), is_lorentz};
}

std::optional<LayerSpace> output_space(const Module& layer) {
  for (const auto& space : {learnable_space_if<LearnableBall>(layer, false),
                            learnable_space_if<LearnableLorentz>(layer, true)}) {
    if (space) return space;
  }
  return spaces_of(layer).output;
}

std::optional<LayerSpace> input_space(const Module& layer) {
  const auto* graph = find_type<const HyperbolicGraphLayer>(&layer);
  return graph != nullptr && graph->options().euclidean_input ? std::nullopt
                                                              : spaces_of(layer).input;
}

template <class Owner>
std::string class_name_of(const Owner& owner) {
  const std::string repr = owner.repr();
  return repr.substr(0, repr.find('('));
}

bool spaces_agree(const LayerSpace& a, const LayerSpace& b) {
  return a.is_lorentz == b.is_lorentz &&
         (a.curvature == 0.0 || b.curvature == 0.0 || curvatures_match(a.curvature, b.curvature));
}

std::string points_text(const LayerSpace& space) {
  return text("points of ", space.is_lorentz ? "the hyperboloid" : "the ball",
              space.curvature == 0.0 ? "" : text(" of curvature ", space.curvature));
}

std::string remedy_for(const LayerSpace& given, const LayerSpace& taken) {
  return given.is_lorentz == taken.is_lorentz ? text("set its argument `", taken.argument, "`")
                                              : "convert them with to_lorentz or to_poincare";
}

template <class Owner>
void check_marked_space(const Owner& owner, const Tensor& points, const LayerSpace& own) {
  const detail::Mark mark = detail::mark_of(points);
  const LayerSpace given{mark.space.curvature, mark.space.is_lorentz};
  if (mark.has_space() && !spaces_agree(given, own) && detail::InputWarning::claim(owner)) {
    warn(text('[', class_name_of(owner), "] it is made for ", points_text(own), ", but got ",
              points_text(given), ": ", remedy_for(given, own)));
  }
}

// `path` is empty or ends with a dot.
void check_against_session(const Module& layer, std::string_view path, double of_session) {
  auto [input, output] = spaces_of(layer);
  if (input && output && input->argument == output->argument) {
    output.reset();
  }
  for (const auto& space : {input, output}) {
    if (!space || curvatures_match(space->curvature, of_session)) continue;
    warn(text("[prepare_module] ", class_name_of(layer),
              path.empty() ? "" : text(" '", path.substr(0, path.size() - 1), "'"),
              " has the curvature ", space->curvature, ", but the session has ", of_session,
              ". A layer does not take the session's: set its argument `", space->argument, "`"));
  }
}

}  // namespace

void check_space(const Module& layer, const Tensor& points, const LayerSpace& own) {
  check_marked_space(layer, points, own);
}

void check_space(const Loss& loss, const Tensor& points, const LayerSpace& own) {
  check_marked_space(loss, points, own);
}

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
  if (!given || !taken || spaces_agree(*given, *taken)) {
    return;
  }
  detail::InputWarning::claim(target);  // so that its first call does not repeat this
  warn(text("[Sequential] layer ", position, ", ", class_name_of(target), ", takes ",
            points_text(*taken), ", but ", class_name_of(source), " before it returns ",
            points_text(*given), ": ", remedy_for(*given, *taken)));
}

}  // namespace spiraltorch::nn
