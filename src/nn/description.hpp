// The description of the layers in a model's file. src/nn/README.md has the format.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::detail {

/// Points to what a module holds under one name. Both are null if there is nothing.
struct Member {
  const nn::ModulePtr* module = nullptr;
  const Tensor* tensor = nullptr;
};

/// Access to the members that a module has registered directly, excluding those of its submodules.
struct ModuleParts {
  /// Returns the submodules with their names, including duplicates. A `RecordedModule` may have one
  /// more submodule, which holds the members that it uses from enclosing modules.
  [[nodiscard]] static std::vector<std::pair<std::string, nn::ModulePtr>> modules(
      const nn::Module& module);
  [[nodiscard]] static nn::NamedParameters parameters(const nn::Module& module);
  [[nodiscard]] static const nn::StateDict& buffers(const nn::Module& module) {
    return module.buffers_;
  }
  /// Returns the names of the modules and parameters in their order, and then those of the buffers.
  [[nodiscard]] static std::vector<std::string> names(const nn::Module& module);
  [[nodiscard]] static Member member(const nn::Module& module, std::string_view name);
  /// Returns the first parameter, searching submodules too, or null if there is none.
  [[nodiscard]] static const Tensor* first_parameter(const nn::Module& module);
  [[nodiscard]] static std::string type_name(const nn::Module& module) {
    return module.type_name();
  }
  static void set_own_mode(nn::Module& module, bool training) { module.training_ = training; }
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

/// The record of one module. For a custom module, only the class and the submodules are known.
struct LayerRecord {
  std::string type{};
  bool is_custom = false;
  Json settings = Json::object();
  /// The name of each submodule, and its index in the description.
  std::vector<std::pair<std::string, std::size_t>> parts{};
  /// Maps the layer's own parameter names to the names of the model's tensors.
  std::map<std::string, std::string> parameters{};
  std::map<std::string, std::string> buffers{};
};

/// Lists each module once, after its submodules, so the last record is the whole model.
using Description = std::vector<LayerRecord>;

/// A description, and the module that each of its records describes.
struct DescribedModel {
  Description layers{};
  std::vector<const Module*> modules{};
  std::vector<ModulePtr> equivalents{};  ///< owns the layers that substitute for other modules
};

/// Describes a model's layers. `named` is the model's `named_parameters()`.
[[nodiscard]] DescribedModel describe_model(const Module& model, const NamedParameters& named);

/// Adds the description of a model, and the names of its frozen parameters, to its file's metadata.
void store_description(const Module& model, const NamedParameters& named,
                       SafetensorsMetadata& metadata);

/// Returns nothing if the file has no description. Throws `JsonError` if it is malformed.
[[nodiscard]] std::optional<Description> stored_description(const SafetensorsMetadata& metadata);

/// Names a module for a message, with the path to it: "Linear '2.inner'".
[[nodiscard]] std::string shown_layer(const Description& layers, std::size_t position);

/// Maps the names of a file's tensors to their places. A place is a name with all positions of
/// `Sequential`s, which do not count dropouts. The result is empty without a valid description.
[[nodiscard]] std::map<std::string, std::string> stored_places(const SafetensorsMetadata& metadata);

/// Freezes the parameters that were frozen when the file was written. Throws `FormatError` if
/// their list is malformed.
void restore_frozen(const std::string& path, const SafetensorsMetadata& metadata, Module& model);

/// With `strict`, throws `invalid_value` if the model would give other outputs in evaluation mode
/// than the layers saved under `prefix`. Otherwise it only warns of the layers that get weights.
void compare_settings(std::string_view op, const std::string& path,
                      const SafetensorsMetadata& metadata, const DescribedModel& model,
                      std::string_view prefix, bool strict);

}  // namespace spiraltorch::nn
