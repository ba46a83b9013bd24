// To describe a new layer, add its `settings`, its `make` and its row in the table. Stored names
// must never change, and a setting that is added later needs a default for older files.
#include "nn/layer_types.hpp"

#include <cxxabi.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <span>
#include <type_traits>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/image_settings.hpp"
#include "nn/recorded/rows.hpp"
#include "nn/sequence_settings.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/hyperbolic_head.hpp"
#include "spiraltorch/nn/learnable_ball.hpp"
#include "spiraltorch/nn/learnable_lorentz.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/lorentz.hpp"
#include "spiraltorch/nn/module_list.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/nn/zspace_projector.hpp"
#include "spiraltorch/zspace/ngram_encoder.hpp"

namespace spiraltorch::nn {
namespace {

// In the order of the enumerators.
constexpr std::array<std::string_view, 3> kInitNames{"kaiming", "xavier", "zeros"};
constexpr std::array<std::string_view, 2> kGeluNames{"none", "tanh"};

// The n-gram frequencies of a projector's encoder are stored in the file's header, which must stay
// small.
constexpr std::size_t kMostStoredNgrams = 100'000;

template <class T>
Json value_or_null(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

template <class Enum>
Enum enumerator_of(const std::string& word, std::span<const std::string_view> names) {
  const auto found = std::ranges::find(names, word);
  if (found == names.end()) throw JsonError(text("the unknown option '", shown(word), "'"));
  return static_cast<Enum>(found - names.begin());
}

template <class Layer = Module>
std::shared_ptr<Layer> part_named(const LayerArguments& a, std::string_view name) {
  for (const auto& [own, part] : a.parts) {
    auto layer = own == name ? std::dynamic_pointer_cast<Layer>(part) : nullptr;
    if (layer != nullptr) return layer;
  }
  throw JsonError(text("no suitable part '", name, "'"));
}

std::vector<ModulePtr> all_parts(const LayerArguments& a) {
  std::vector<ModulePtr> out;
  out.reserve(a.parts.size());
  for (const auto& [name, part] : a.parts) out.push_back(part);
  return out;
}

// Stores a graph layer's fixed ball as two settings. They are null for a learnable ball, which is a
// submodule.
void store_ball(std::string_view name, const AnyBall& ball, Json& settings) {
  const auto* fixed = std::get_if<PoincareBall>(&ball);
  settings.set(text(name, ".curvature"), fixed != nullptr ? Json(fixed->curvature()) : Json());
  settings.set(text(name, ".rim"), fixed != nullptr ? Json(fixed->rim()) : Json());
}

AnyBall stored_ball(const LayerArguments& a, std::string_view name) {
  if (const auto curvature = a.optional<double>(text(name, ".curvature"))) {
    return PoincareBall(*curvature, a.number(text(name, ".rim")));
  }
  // If a layer's input and output balls are the same, it registers only the input ball.
  const bool is_part =
      std::ranges::any_of(a.parts, [name](const auto& part) { return part.first == name; });
  return part_named<LearnableBall>(a, is_part ? name : "ball");
}

void store_encoder(const TextEncoder& encoder, Json& settings) {
  const std::type_info& type = has_type(encoder) ? typeid(encoder) : typeid(TextEncoder);
  settings.set("encoder.curvature", encoder.curvature());
  if (type == typeid(LanguageWaveEncoder)) {
    settings.set("encoder.class", "LanguageWaveEncoder");
    settings.set("encoder.temperature",
                 dynamic_cast<const LanguageWaveEncoder&>(encoder).temperature());
    return;
  }
  const auto* ngrams = find_type<const NgramEncoder>(&encoder);
  if (ngrams == nullptr) {
    settings.set("encoder.custom", short_class_name(type));
    return;
  }
  const NgramFrequencies frequencies = ngrams->frequencies();
  if (frequencies.counts.size() > kMostStoredNgrams) {
    settings.set("encoder.custom", text("NgramEncoder with over ", kMostStoredNgrams, " n-grams"));
    return;
  }
  Json counts = Json::array();
  for (const auto& [hash, count] : frequencies.counts) counts.push_back(Json::array({hash, count}));
  settings.set("encoder.class", "NgramEncoder");
  settings.set("encoder.dim", value_or_null(ngrams->dim()));
  settings.set("encoder.texts", frequencies.texts);
  settings.set("encoder.counts", std::move(counts));
}

std::shared_ptr<const TextEncoder> stored_encoder(const LayerArguments& a) {
  if (const auto* original = find_type<const ZSpaceProjector>(a.original)) {
    return original->text_encoder().clone();
  }
  const double curvature = a.number("encoder.curvature");
  if (a.word("encoder.class") == "LanguageWaveEncoder") {
    return std::make_shared<LanguageWaveEncoder>(curvature, a.number("encoder.temperature"));
  }
  NgramFrequencies frequencies{.texts = a.integer("encoder.texts")};
  for (const Json& pair : a.settings->at("encoder.counts")) {
    frequencies.counts.emplace(pair.at(0).get<std::uint64_t>(), pair.at(1).get<std::int64_t>());
  }
  return NgramEncoder::from_frequencies(a.integer("encoder.dim"), curvature, frequencies).clone();
}

}  // namespace
}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

struct BuiltInLayers {
  using Settings = nn::LayerSettings;
  using Arguments = nn::LayerArguments;
  template <class Layer>
  using Tag = std::type_identity<Layer>;

  // Layers without settings.

  template <class Layer>
    requires std::is_default_constructible_v<Layer>
  static Settings settings(const Layer& /*layer*/) {
    return {};
  }
  template <class Layer>
  static Layer make(Tag<Layer> /*tag*/, const Arguments& /*a*/) {
    return Layer();
  }

  // Containers.

  static nn::Sequential make(Tag<nn::Sequential> /*tag*/, const Arguments& a) {
    return nn::Sequential(nn::all_parts(a));
  }
  static nn::ModuleList make(Tag<nn::ModuleList> /*tag*/, const Arguments& a) {
    return nn::ModuleList(nn::all_parts(a));
  }

  static Settings settings(const nn::Residual& /*layer*/) { return {}; }
  static nn::Residual make(Tag<nn::Residual> /*tag*/, const Arguments& a) {
    return nn::Residual(nn::part_named(a, "module"));
  }

  static Settings settings(const nn::TiedLinear& /*layer*/) { return {}; }
  static nn::TiedLinear make(Tag<nn::TiedLinear> /*tag*/, const Arguments& a) {
    return nn::TiedLinear(nn::part_named<nn::Embedding>(a, "embedding"));
  }

  static Settings settings(const nn::Packed& layer) {
    const nn::PackedOptions& o = layer.options();
    return {.compared = {{"token_dim", o.token_dim},
                         {"seq_len", nn::value_or_null(o.seq_len)},
                         {"padding", nn::value_or_null(o.padding)}}};
  }
  static nn::Packed make(Tag<nn::Packed> /*tag*/, const Arguments& a) {
    return nn::Packed(nn::part_named(a, "module"), {.token_dim = a.integer("token_dim"),
                                                    .seq_len = a.optional<std::int64_t>("seq_len"),
                                                    .padding = a.optional<double>("padding")});
  }

  // Euclidean layers.

  static Settings settings(const nn::Linear& layer) {
    const nn::LinearOptions& o = layer.options_;
    return {.uncompared = {{"input_dim", layer.weight_.rows()},
                           {"output_dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"bias", o.bias},
                           {"init", nn::kInitNames.at(static_cast<std::size_t>(o.init))},
                           {"gain", o.gain}}};
  }
  static nn::Linear make(Tag<nn::Linear> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("output_dim"),
            a.word("name"),
            {.bias = a.flag("bias"),
             .init = nn::enumerator_of<nn::Init>(a.word("init"), nn::kInitNames),
             .gain = a.number("gain")}};
  }

  static Settings settings(const nn::Embedding& layer) {
    return {.uncompared = {{"count", layer.weight_.rows()},
                           {"dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"std", layer.deviation_}}};
  }
  static nn::Embedding make(Tag<nn::Embedding> /*tag*/, const Arguments& a) {
    return {a.integer("count"), a.integer("dim"), a.word("name"), a.number("std")};
  }

  static Settings settings(const nn::Gelu& layer) {
    return {
        .compared = {{"approximate", nn::kGeluNames.at(static_cast<std::size_t>(layer.kind_))}}};
  }
  static nn::Gelu make(Tag<nn::Gelu> /*tag*/, const Arguments& a) {
    return nn::Gelu(nn::enumerator_of<nn::GeluKind>(a.word("approximate"), nn::kGeluNames));
  }

  static Settings settings(const nn::Softmax& layer) {
    return {.compared = {{"dim", layer.dim()}}};
  }
  static nn::Softmax make(Tag<nn::Softmax> /*tag*/, const Arguments& a) {
    return nn::Softmax(a.settings->value<std::int64_t>("dim", -1));
  }

  static Settings settings(const nn::LogSoftmax& layer) {
    return {.compared = {{"dim", layer.dim()}}};
  }
  static nn::LogSoftmax make(Tag<nn::LogSoftmax> /*tag*/, const Arguments& a) {
    return nn::LogSoftmax(a.settings->value<std::int64_t>("dim", -1));
  }

  static Settings settings(const nn::Dropout& layer) { return {.uncompared = {{"p", layer.p()}}}; }
  static nn::Dropout make(Tag<nn::Dropout> /*tag*/, const Arguments& a) {
    return nn::Dropout(a.number("p"));
  }

  static Settings settings(const nn::LayerNorm& layer) {
    return {.uncompared = {{"dim", layer.dim_},
                           {"name", layer.name_},
                           {"affine", layer.weight_.has_value()},
                           {"bias", layer.bias_.has_value()}},
            .compared = {{"eps", layer.eps_}}};
  }
  static nn::LayerNorm make(Tag<nn::LayerNorm> /*tag*/, const Arguments& a) {
    return nn::LayerNorm(a.integer("dim"), a.number("eps"), a.word("name"),
                         {.affine = a.flag("affine"), .bias = a.flag("bias")});
  }

  static Settings settings(const nn::RMSNorm& layer) {
    return {.uncompared = {{"dim", layer.dim_},
                           {"name", layer.name_},
                           {"affine", layer.weight_.has_value()}},
            .compared = {{"eps", nn::value_or_null(layer.eps_)}}};
  }
  static nn::RMSNorm make(Tag<nn::RMSNorm> /*tag*/, const Arguments& a) {
    return nn::RMSNorm(a.integer("dim"), a.optional<double>("eps"), a.word("name"),
                       {.affine = a.flag("affine")});
  }

  // Layers for sequences.

  static Settings settings(const nn::LearnedPositions& layer) {
    return {.uncompared = {{"max_len", layer.weight_.rows()},
                           {"dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"std", layer.deviation_}}};
  }
  static nn::LearnedPositions make(Tag<nn::LearnedPositions> /*tag*/, const Arguments& a) {
    return {a.integer("max_len"), a.integer("dim"), a.word("name"), a.number("std")};
  }

  static Settings settings(const nn::SinusoidalPositions& layer) {
    const nn::StateDict buffers = layer.named_buffers();
    const Shape table = buffers.empty() ? Shape() : buffers.front().second.shape();
    return {.uncompared = {{"max_len", table.rows}, {"dim", table.cols}}};
  }
  static nn::SinusoidalPositions make(Tag<nn::SinusoidalPositions> /*tag*/, const Arguments& a) {
    return {a.integer("max_len"), a.integer("dim")};
  }

  static Settings settings(const nn::RotaryPositions& layer) {
    return {.compared = {{"head_dim", layer.head_dim_}, {"base", layer.base_}}};
  }
  static nn::RotaryPositions make(Tag<nn::RotaryPositions> /*tag*/, const Arguments& a) {
    return nn::RotaryPositions(a.integer("head_dim"), a.number("base"));
  }

  static Settings settings(const nn::MultiheadAttention& layer) {
    const nn::MultiheadOptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.dim_},
                           {"bias", o.bias},
                           {"batch_first", o.batch_first},
                           {"kv_heads", nn::value_or_null(o.kv_heads)}},
            .compared = {{"heads", layer.heads_},
                         {"causal", layer.causal_},
                         {"rotary_base", nn::value_or_null(o.rotary_base)}}};
  }
  static nn::MultiheadAttention make(Tag<nn::MultiheadAttention> /*tag*/, const Arguments& a) {
    return {a.integer("dim"),
            a.integer("heads"),
            a.flag("causal"),
            {.kv_heads = a.optional<std::int64_t>("kv_heads"),
             .rotary_base = a.optional<double>("rotary_base"),
             .bias = a.flag("bias"),
             .batch_first = a.settings->value<bool>("batch_first", false)}};
  }

  static Settings settings(const nn::GatedFeedForward& layer) {
    const nn::GatedFeedForwardOptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.dim_},
                           {"dim_feedforward", layer.hidden_},
                           {"dropout", o.dropout},
                           {"bias", o.bias}},
            .compared = {{"activation", o.activation}}};
  }
  static nn::GatedFeedForward make(Tag<nn::GatedFeedForward> /*tag*/, const Arguments& a) {
    const nn::GatedFeedForwardOptions options{
        .activation = a.word("activation"), .dropout = a.number("dropout"), .bias = a.flag("bias")};
    return {a.integer("dim"), a.integer("dim_feedforward"), options};
  }

  static Settings settings(const nn::TransformerBlock& layer) {
    const nn::TransformerOptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.dim_},
                           {"dim_feedforward", nn::value_or_null(o.dim_feedforward)},
                           {"dropout", o.dropout},
                           {"bias", o.bias},
                           {"norm", o.norm},
                           {"gated", o.gated},
                           {"kv_heads", nn::value_or_null(o.kv_heads)}},
            .compared = {{"heads", layer.heads_},
                         {"activation", o.activation},
                         {"layer_norm_eps", o.layer_norm_eps},
                         {"norm_first", o.norm_first},
                         {"causal", o.causal},
                         {"rotary_base", nn::value_or_null(o.rotary_base)}}};
  }
  static nn::TransformerBlock make(Tag<nn::TransformerBlock> /*tag*/, const Arguments& a) {
    const nn::TransformerOptions options{
        .dim_feedforward = a.optional<std::int64_t>("dim_feedforward"),
        .dropout = a.number("dropout"),
        .activation = a.word("activation"),
        .layer_norm_eps = a.number("layer_norm_eps"),
        .norm_first = a.flag("norm_first"),
        .causal = a.flag("causal"),
        .bias = a.flag("bias"),
        .norm = a.word("norm"),
        .gated = a.flag("gated"),
        .kv_heads = a.optional<std::int64_t>("kv_heads"),
        .rotary_base = a.optional<double>("rotary_base")};
    return {a.integer("dim"), a.integer("heads"), options};
  }

  // Layers of the ball.

  static Settings settings(const ZSpaceProjector& layer) {
    const OpenTopos& topos = layer.topos();
    Settings out{.uncompared = {{"topos.tolerance", topos.tolerance()},
                                {"topos.max_depth", topos.max_depth()},
                                {"topos.max_volume", topos.max_volume()}},
                 .compared = {{"topos.curvature", topos.curvature()},
                              {"topos.saturation", topos.saturation()},
                              {"scale", nn::value_or_null(layer.options().scale)},
                              {"inverse", layer.options().inverse}}};
    nn::store_encoder(layer.text_encoder(), out.uncompared);
    return out;
  }
  static ZSpaceProjector make(Tag<ZSpaceProjector> /*tag*/, const Arguments& a) {
    const OpenTopos topos(a.number("topos.curvature"), a.number("topos.tolerance"),
                          a.number("topos.saturation"), a.integer("topos.max_depth"),
                          a.integer("topos.max_volume"));
    return {topos,
            *nn::stored_encoder(a),
            {.scale = a.optional<double>("scale"), .inverse = a.flag("inverse")}};
  }

  // The curvature is not compared here, because loading checks the ball that the file records for
  // each parameter.
  static Settings settings(const nn::PoincareEmbedding& layer) {
    return {.uncompared = {{"count", layer.weight_.rows()},
                           {"dim", layer.weight_.cols()},
                           {"curvature", layer.curvature()},
                           {"init_radius", layer.init_radius_},
                           {"name", layer.name_},
                           {"rim", layer.ball_.rim()}}};
  }
  static nn::PoincareEmbedding make(Tag<nn::PoincareEmbedding> /*tag*/, const Arguments& a) {
    return {a.integer("count"),      a.integer("dim"), a.number("curvature"),
            a.number("init_radius"), a.word("name"),   a.number("rim")};
  }

  // The stored curvature is only the initial value.
  static Settings settings(const nn::LearnableBall& layer) {
    return {.uncompared = {{"curvature", layer.first_}, {"name", layer.name_}},
            .compared = {{"rim", layer.rim()}}};
  }
  static nn::LearnableBall make(Tag<nn::LearnableBall> /*tag*/, const Arguments& a) {
    return nn::LearnableBall(a.number("curvature"), a.word("name"), a.number("rim"));
  }

  static Settings settings(const nn::PoincareLinear& layer) {
    const nn::PoincareLinearOptions& o = layer.options_;
    return {.uncompared = {{"input_dim", layer.weight_.rows()},
                           {"output_dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"bias", o.bias},
                           {"gain", o.gain}},
            .compared = {{"curvature", layer.curvature()}, {"rim", o.rim}}};
  }
  static nn::PoincareLinear make(Tag<nn::PoincareLinear> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("output_dim"),
            a.number("curvature"),
            a.word("name"),
            {.bias = a.flag("bias"), .gain = a.number("gain"), .rim = a.number("rim")}};
  }

  static Settings settings(const nn::PoincareFC& layer) {
    return {.uncompared = {{"input_dim", layer.weight_.rows()},
                           {"output_dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"gain", layer.options_.gain}},
            .compared = {{"curvature", layer.curvature()}, {"rim", layer.options_.rim}}};
  }
  static nn::PoincareFC make(Tag<nn::PoincareFC> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("output_dim"),
            a.number("curvature"),
            a.word("name"),
            {.gain = a.number("gain"), .rim = a.number("rim")}};
  }

  static Settings settings(const nn::PoincareMLR& layer) {
    const nn::PoincareMLROptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.weight_.rows()},
                           {"classes", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"gain", o.gain}},
            .compared = {
                {"curvature", layer.curvature()}, {"rim", o.rim}, {"logit_scale", o.logit_scale}}};
  }
  static nn::PoincareMLR make(Tag<nn::PoincareMLR> /*tag*/, const Arguments& a) {
    return {
        a.integer("dim"),
        a.integer("classes"),
        a.number("curvature"),
        a.word("name"),
        {.gain = a.number("gain"), .rim = a.number("rim"), .logit_scale = a.number("logit_scale")}};
  }

  static Settings settings(const nn::PoincareBatchNorm& layer) {
    const nn::PoincareBatchNormOptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.bias_.cols()},
                           {"name", layer.name_},
                           {"momentum", o.momentum}},
            .compared = {{"curvature", layer.curvature()}, {"eps", o.eps}, {"rim", o.rim}}};
  }
  static nn::PoincareBatchNorm make(Tag<nn::PoincareBatchNorm> /*tag*/, const Arguments& a) {
    return nn::PoincareBatchNorm(
        a.integer("dim"), a.number("curvature"), a.word("name"),
        {.eps = a.number("eps"), .momentum = a.number("momentum"), .rim = a.number("rim")});
  }

  // Layers of the hyperboloid.

  static Settings settings(const nn::LearnableLorentz& layer) {
    return {.uncompared = {{"curvature", layer.first_}, {"name", layer.name_}}};
  }
  static nn::LearnableLorentz make(Tag<nn::LearnableLorentz> /*tag*/, const Arguments& a) {
    return nn::LearnableLorentz(a.number("curvature"), a.word("name"));
  }

  static Settings settings(const nn::LorentzLinear& layer) {
    return {.uncompared = {{"input_dim", layer.weight_.rows() - 1},
                           {"output_dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"bias", layer.bias_.has_value()},
                           {"gain", layer.gain_}},
            .compared = {{"curvature", layer.curvature()}}};
  }
  static nn::LorentzLinear make(Tag<nn::LorentzLinear> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("output_dim"),
            a.number("curvature"),
            a.word("name"),
            {.bias = a.flag("bias"), .gain = a.number("gain")}};
  }

  static Settings settings(const nn::LorentzMLR& layer) {
    const nn::LorentzMLROptions& o = layer.options_;
    return {.uncompared = {{"dim", layer.weight_.rows()},
                           {"classes", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"gain", o.gain}},
            .compared = {{"curvature", layer.curvature()}, {"logit_scale", o.logit_scale}}};
  }
  static nn::LorentzMLR make(Tag<nn::LorentzMLR> /*tag*/, const Arguments& a) {
    return {a.integer("dim"),
            a.integer("classes"),
            a.number("curvature"),
            a.word("name"),
            {.gain = a.number("gain"), .logit_scale = a.number("logit_scale")}};
  }

  static Settings settings(const nn::HyperbolicHead& layer) {
    const nn::HyperbolicHeadOptions& o = layer.options();
    return {.uncompared = {{"input_dim", layer.weight().rows()},
                           {"classes", layer.weight().cols()},
                           {"name", o.name},
                           {"bias", o.bias}},
            .compared = {{"curvature", o.curvature}, {"max_norm", nn::value_or_null(o.max_norm)}}};
  }
  static nn::HyperbolicHead make(Tag<nn::HyperbolicHead> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("classes"),
            {.bias = a.flag("bias"),
             .max_norm = a.optional<double>("max_norm"),
             .curvature = a.number("curvature"),
             .name = a.word("name")}};
  }

  // Graph layers.

  static Settings graph_settings(const nn::GraphLayer& layer) {
    return {.uncompared = {{"input_dim", layer.weight_.rows()},
                           {"output_dim", layer.weight_.cols()},
                           {"name", layer.name_},
                           {"bias", layer.bias_.has_value()}}};
  }

  static Settings settings(const nn::GraphConv& layer) { return graph_settings(layer); }
  static nn::GraphConv make(Tag<nn::GraphConv> /*tag*/, const Arguments& a) {
    return {
        a.integer("input_dim"), a.integer("output_dim"), a.word("name"), {.bias = a.flag("bias")}};
  }

  static Settings settings(const nn::GraphAttention& layer) {
    Settings out = graph_settings(layer);
    out.uncompared.set("heads", layer.options_.heads);
    out.uncompared.set("dropout", layer.options_.dropout);
    out.compared.set("negative_slope", layer.options_.negative_slope);
    return out;
  }
  static nn::GraphAttention make(Tag<nn::GraphAttention> /*tag*/, const Arguments& a) {
    return {a.integer("input_dim"),
            a.integer("output_dim"),
            a.word("name"),
            {.bias = a.flag("bias"),
             .heads = a.integer("heads"),
             .negative_slope = a.number("negative_slope"),
             .dropout = a.number("dropout")}};
  }

  static Settings settings(const nn::HyperbolicGraphLayer& layer) {
    Settings out = graph_settings(layer);
    out.uncompared.set("dropout", layer.options().dropout);
    out.compared.set("relu", layer.options().relu);
    out.compared.set("euclidean_input", layer.options().euclidean_input);
    nn::store_ball("ball", layer.ball(), out.compared);
    nn::store_ball("output_ball", layer.output_ball(), out.compared);
    return out;
  }
  template <std::derived_from<nn::HyperbolicGraphLayer> Layer>
  static Layer make(Tag<Layer> /*tag*/, const Arguments& a) {
    const nn::HyperbolicGraphOptions options{.output_ball = nn::stored_ball(a, "output_ball"),
                                             .bias = a.flag("bias"),
                                             .relu = a.flag("relu"),
                                             .euclidean_input = a.flag("euclidean_input"),
                                             .dropout = a.number("dropout")};
    return {a.integer("input_dim"), a.integer("output_dim"), nn::stored_ball(a, "ball"),
            a.word("name"), options};
  }
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {
namespace {

template <class Layer>
constexpr LayerType layer_row(std::string_view name, bool is_composite = false) {
  constexpr bool kIsOfImages =
      std::derived_from<Layer, ImageLayer> || std::same_as<Layer, Upsample>;
  constexpr bool kReadsInOrder =
      std::derived_from<Layer, RecurrentLayer> || std::same_as<Layer, Conv1d>;
  using Table = std::conditional_t<
      kIsOfImages, ImageSettings,
      std::conditional_t<kReadsInOrder, SequenceSettings, detail::BuiltInLayers>>;
  constexpr bool kMayBeFlat = std::derived_from<Layer, detail::FlatSetting>;
  const auto settings = [](const Module& module) {
    const auto& layer = dynamic_cast<const Layer&>(module);
    LayerSettings out = Table::settings(layer);
    if constexpr (kMayBeFlat) out.uncompared.set("flat", layer.is_flat);
    return out;
  };
  const auto make = [](const LayerArguments& a) -> ModulePtr {
    auto layer = std::make_shared<Layer>(Table::make(std::type_identity<Layer>(), a));
    if constexpr (kMayBeFlat) layer->is_flat = a.settings->template value<bool>("flat", true);
    return layer;
  };
  return {name, &typeid(Layer), is_composite, settings, make};
}

constexpr bool kComposite = true;

constexpr std::array kLayerTypes{
    layer_row<AvgPool2d>("AvgPool2d"),
    layer_row<BatchNorm>("BatchNorm"),
    layer_row<Conv1d>("Conv1d", kComposite),
    layer_row<Conv2d>("Conv2d"),
    layer_row<ConvTranspose2d>("ConvTranspose2d"),
    layer_row<Dropout>("Dropout"),
    layer_row<Embedding>("Embedding"),
    layer_row<FirstTokenPooling>("FirstTokenPooling"),
    layer_row<Flatten>("Flatten"),
    layer_row<GRU>("GRU", kComposite),
    layer_row<GatedFeedForward>("GatedFeedForward", kComposite),
    layer_row<Gelu>("Gelu"),
    layer_row<GlobalAvgPool2d>("GlobalAvgPool2d"),
    layer_row<GraphAttention>("GraphAttention"),
    layer_row<GraphConv>("GraphConv"),
    layer_row<HyperbolicGraphAttention>("HyperbolicGraphAttention"),
    layer_row<HyperbolicGraphConv>("HyperbolicGraphConv"),
    layer_row<HyperbolicHead>("HyperbolicHead"),
    layer_row<Identity>("Identity"),
    layer_row<LSTM>("LSTM", kComposite),
    layer_row<LastTokenPooling>("LastTokenPooling"),
    layer_row<LayerNorm>("LayerNorm"),
    layer_row<LearnableBall>("LearnableBall"),
    layer_row<LearnableLorentz>("LearnableLorentz"),
    layer_row<LearnedPositions>("LearnedPositions"),
    layer_row<Linear>("Linear"),
    layer_row<LogSoftmax>("LogSoftmax"),
    layer_row<LorentzLinear>("LorentzLinear"),
    layer_row<LorentzMLR>("LorentzMLR"),
    LayerType{"ManifoldMap", &typeid(ManifoldMap), false, detail::RecordedLayers::settings_of_map,
              detail::RecordedLayers::map_from_settings},
    layer_row<MaxPool2d>("MaxPool2d"),
    layer_row<MeanPooling>("MeanPooling"),
    layer_row<ModuleList>("ModuleList"),
    layer_row<MultiheadAttention>("MultiheadAttention", kComposite),
    layer_row<Packed>("Packed"),
    layer_row<PoincareBatchNorm>("PoincareBatchNorm"),
    layer_row<PoincareEmbedding>("PoincareEmbedding"),
    layer_row<PoincareFC>("PoincareFC"),
    layer_row<PoincareLinear>("PoincareLinear"),
    layer_row<PoincareMLR>("PoincareMLR"),
    layer_row<RMSNorm>("RMSNorm"),
    LayerType{"RecordedModule", &typeid(RecordedModule), false, detail::RecordedLayers::settings,
              detail::RecordedLayers::from_settings},
    layer_row<Relu>("Relu"),
    layer_row<Residual>("Residual"),
    layer_row<RotaryPositions>("RotaryPositions"),
    layer_row<Sequential>("Sequential"),
    layer_row<SiLU>("SiLU"),
    layer_row<Sigmoid>("Sigmoid"),
    layer_row<SinusoidalPositions>("SinusoidalPositions"),
    layer_row<Softmax>("Softmax"),
    layer_row<Tanh>("Tanh"),
    layer_row<TiedLinear>("TiedLinear"),
    layer_row<TransformerBlock>("TransformerBlock", kComposite),
    layer_row<Upsample>("Upsample"),
    layer_row<ZSpaceProjector>("ZSpaceProjector"),
};

}  // namespace

const LayerType* layer_type_of(const Module& module) {
  if (!has_type(module)) return nullptr;
  const auto* const found = std::ranges::find_if(
      kLayerTypes, [&](const LayerType& row) { return *row.type == typeid(module); });
  return found != kLayerTypes.end() ? &*found : nullptr;
}

const LayerType* layer_type_named(std::string_view name) {
  const auto* const found = std::ranges::find(kLayerTypes, name, &LayerType::name);
  return found != kLayerTypes.end() ? &*found : nullptr;
}

std::string short_class_name(const std::type_info& type) {
  const std::unique_ptr<char, void (*)(void*)> whole(
      abi::__cxa_demangle(type.name(), nullptr, nullptr, nullptr), std::free);
  std::string_view name = whole != nullptr ? whole.get() : type.name();
  name = name.substr(0, name.find('<'));
  return std::string(name.substr(name.rfind(':') + 1));
}

}  // namespace spiraltorch::nn
