// The layer is a one-step program, so the table of operations determines the available methods.
#include "spiraltorch/nn/manifold_map.hpp"

#include <algorithm>
#include <utility>

#include "base/shown.hpp"
#include "nn/layer_types.hpp"
#include "nn/recorded/program.hpp"
#include "nn/row_wise.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {
namespace {

// The name that Python's `Lambda` gives to the owner of its method.
constexpr const char* kManifoldPart = "module";

Json program_of_method(const std::string& method, Json manifold) {
  const std::string name = "manifold." + method;
  Json step = Json::array({name, std::move(manifold), Json{{"value", 0}}});
  const auto found = detail::operations().find(name);
  while (found != detail::operations().end() && step.size() <= found->second.parameters.size()) {
    step.push_back({});
  }
  const Json input{{"type", "tensor"}, {"rows", Json()}, {"cols", Json()}};
  return {{"version", 1},
          {"inputs", Json::array({input})},
          {"constants", Json::array()},
          {"steps", Json::array({step})},
          {"output", Json{{"value", 1}}}};
}

std::optional<AnyManifold> as_manifold(const ModulePtr& part) {
  if (auto ball = std::dynamic_pointer_cast<LearnableBall>(part)) return ball;
  if (auto hyperboloid = std::dynamic_pointer_cast<LearnableLorentz>(part)) return hyperboloid;
  return {};
}

AnyManifold as_manifold(const Manifold& fixed) {
  return std::visit([](const auto& manifold) { return AnyManifold(manifold); }, fixed);
}

}  // namespace

ManifoldMap::ManifoldMap(const AnyManifold& manifold, std::string method)
    : method_(std::move(method)) {
  const auto keep = [this]<class Given>(const Given& given) -> Json {
    if constexpr (std::is_convertible_v<Given, ModulePtr>) {
      register_module(kManifoldPart, ModulePtr(given));
      return {{"member", Json::array({kManifoldPart})}};
    } else {
      fixed_.emplace<Given>(given);
      return {{"manifold", detail::manifold_as_json(fixed_)}};
    }
  };
  try {
    program_ = std::make_shared<detail::Program>(
        program_of_method(method_, std::visit(keep, manifold)), *this);
  } catch (const JsonError&) {
    fail(Errc::invalid_value, "ManifoldMap",
         text("method: got '", shown(method_), "', expected a method of this manifold that takes ",
              "one tensor, such as 'expmap0'"));
  }
}

Tensor ManifoldMap::forward(const Tensor& input) {
  check_not_moved_from();
  if (input.ndim() <= 2) return program_->forward("ManifoldMap", *this, input);

  // The program takes matrices, in which a method such as a mean would mix the samples' points.
  if (!std::ranges::contains(kRowWiseMaps, method_)) detail::check_matrices("ManifoldMap", input);
  return detail::unfolded(forward(detail::folded(input)), input.sizes());
}

AnyManifold ManifoldMap::manifold() const {
  const std::vector<ModulePtr> parts = children();
  return as_manifold(parts.empty() ? nullptr : parts.front()).value_or(as_manifold(fixed_));
}

std::string ManifoldMap::repr() const {
  const std::vector<ModulePtr> parts = children();
  return text("ManifoldMap(", parts.empty() ? to_text(fixed_) : parts.front()->repr(), ", '",
              method_, "')");
}

}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

// A learnable manifold is a submodule, and its setting is null.
nn::LayerSettings RecordedLayers::settings_of_map(const nn::Module& module) {
  const auto& layer = dynamic_cast<const nn::ManifoldMap&>(module);
  const auto stored = []<class Given>(const Given& manifold) {
    if constexpr (std::is_convertible_v<Given, nn::ModulePtr>) {
      return Json();
    } else {
      return manifold_as_json(Manifold(std::in_place_type<Given>, manifold));
    }
  };
  return {
      .compared = {{"manifold", std::visit(stored, layer.manifold())}, {"method", layer.method()}}};
}

nn::ModulePtr RecordedLayers::map_from_settings(const nn::LayerArguments& a) {
  const Json& fixed = a.settings->at("manifold");
  const std::optional<nn::AnyManifold> manifold =
      fixed.is_null() ? nn::as_manifold(a.parts.empty() ? nullptr : a.parts.front().second)
                      : nn::as_manifold(manifold_from_json(fixed));
  if (!manifold) throw JsonError("no manifold");
  return std::make_shared<nn::ManifoldMap>(*manifold, a.word("method"));
}

}  // namespace spiraltorch::detail
