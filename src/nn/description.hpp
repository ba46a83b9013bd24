// What a model's file says about its layers. docs/saving.md has the format.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// Points to what a module holds under one name. Both are null if there is nothing.
struct Member {
  const nn::ModulePtr* module = nullptr;
  const Tensor* tensor = nullptr;
};

/// What a module has registered itself, without what its parts have.
struct ModuleParts {
  /// With their names, and repeated ones repeatedly. A `RecordedModule` may also have a part that
  /// holds what it uses of enclosing modules.
  [[nodiscard]] static std::vector<std::pair<std::string, nn::ModulePtr>> modules(
      const nn::Module& module);
  [[nodiscard]] static nn::NamedParameters parameters(const nn::Module& module);
  [[nodiscard]] static const nn::StateDict& buffers(const nn::Module& module) {
    return module.buffers_;
  }
  /// Returns the names of the modules and parameters in their order, and then those of the buffers.
  [[nodiscard]] static std::vector<std::string> names(const nn::Module& module);
  [[nodiscard]] static Member member(const nn::Module& module, std::string_view name);
  /// Also looks into the parts. Returns null if there is no parameter.
  [[nodiscard]] static const Tensor* first_parameter(const nn::Module& module);
  [[nodiscard]] static std::string type_name(const nn::Module& module) {
    return module.type_name();
  }
  static void set_own_mode(nn::Module& module, bool training) { module.training_ = training; }
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// One module of a model. Of a module that is not built in, only the class and the parts are known.
struct LayerRecord {
  std::string type{};
  bool is_custom = false;
  Json settings = Json::object();
  /// By name, each with its position in the description.
  std::vector<std::pair<std::string, std::size_t>> parts{};
  /// From the layer's own names to those of the model's tensors.
  std::map<std::string, std::string> parameters{};
  std::map<std::string, std::string> buffers{};
};

/// Each module once, after its parts. So the model is the last one.
using Description = std::vector<LayerRecord>;

/// A description, and the module that each of its records stands for.
struct DescribedModel {
  Description layers{};
  std::vector<const Module*> modules{};
  std::vector<ModulePtr> equivalents{};  ///< owns the layers that stand for other modules
};

/// `named` is the model's `named_parameters()`.
[[nodiscard]] DescribedModel describe_model(const Module& model, const NamedParameters& named);

/// Adds the description of a model to the metadata of its file.
void store_description(const Module& model, const NamedParameters& named,
                       SafetensorsMetadata& metadata);

/// Returns nothing if the file has no description. Throws `JsonError` if it is malformed.
[[nodiscard]] std::optional<Description> stored_description(const SafetensorsMetadata& metadata);

/// Names a module for a message, with the path to it: "Linear '2.inner'".
[[nodiscard]] std::string shown_layer(const Description& layers, std::size_t position);

/// Warns if the layers of `model` would give other outputs than those that were saved below
/// `prefix`.
void warn_of_other_settings(std::string_view op, const std::string& path,
                            const SafetensorsMetadata& metadata, const Module& model,
                            const NamedParameters& named, std::string_view prefix = {});

}  // namespace spiraltorch::nn
