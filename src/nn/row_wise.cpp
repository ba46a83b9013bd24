// Which modules compute each row of their output from the same row of their input alone.
#include "nn/row_wise.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/type.hpp"
#include "nn/layer_types.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/images.hpp"
#include "spiraltorch/nn/manifold_map.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch {
namespace {

constexpr auto kRowWiseLayers =
    std::to_array<std::string_view>({"AvgPool2d",       "Conv2d",           "Dropout",
                                     "Flatten",         "GatedFeedForward", "Gelu",
                                     "GlobalAvgPool2d", "HyperbolicHead",   "LayerNorm",
                                     "LearnableBall",   "LearnableLorentz", "Linear",
                                     "LogSoftmax",      "LorentzLinear",    "LorentzMLR",
                                     "MaxPool2d",       "PoincareFC",       "PoincareLinear",
                                     "PoincareMLR",     "RMSNorm",          "Relu",
                                     "Residual",        "Sequential",       "SiLU",
                                     "Sigmoid",         "Softmax",          "Tanh",
                                     "ZSpaceProjector", "Identity",         "ConvTranspose2d",
                                     "Upsample"});
constexpr auto kRowWiseInEvaluation =
    std::to_array<std::string_view>({"BatchNorm", "PoincareBatchNorm"});

// An axis that counts from the end may be the first.
template <class Layer>
bool may_normalise_samples(const nn::Module& module) {
  const auto* layer = exact_type<Layer>(module);
  return layer != nullptr && layer->dim() < 1 && layer->dim() != -1;
}

bool treats_rows_alone(const nn::Module& module) {
  const nn::LayerType* type = nn::layer_type_of(module);
  if (type == nullptr || may_normalise_samples<nn::Softmax>(module) ||
      may_normalise_samples<nn::LogSoftmax>(module)) {
    return false;
  }
  const auto has = [](const auto& names, std::string_view name) {
    return std::ranges::find(names, name) != names.end();
  };
  const auto* map = find_type<const nn::ManifoldMap>(&module);
  const bool is_alone = has(kRowWiseLayers, type->name) ||
                        (!module.training() && has(kRowWiseInEvaluation, type->name)) ||
                        (map != nullptr && has(kRowWiseMaps, map->method()));
  return is_alone && std::ranges::all_of(module.children(), [](const nn::ModulePtr& child) {
           return treats_rows_alone(*child);
         });
}

}  // namespace

std::int64_t detail::row_wise_width(const nn::Module& module) {
  if (!treats_rows_alone(module)) return 0;
  std::int64_t width = 1;
  for (const nn::Parameter& parameter : module.parameters()) {
    width = std::max({width, parameter.rows(), parameter.cols()});
  }
  for (const nn::ModulePtr& part : module.descendants()) {
    width = std::max(width, nn::output_shape(*part).value_or(nn::ImageShape{}).size());
  }
  return std::max(width, nn::output_shape(module).value_or(nn::ImageShape{}).size());
}

}  // namespace spiraltorch
