// The table of built-in layers: how each reports its settings, and is constructed from them.
#pragma once

#include <string>
#include <string_view>
#include <typeinfo>

#include "nn/layer_settings.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A row of the table of built-in layers.
struct LayerType {
  std::string_view name;
  const std::type_info* type;
  bool is_composite;  ///< whether its constructor creates its submodules
  LayerSettings (*settings)(const Module&);
  ModulePtr (*make)(const LayerArguments&);
};

/// Returns null for a module that is not built in.
[[nodiscard]] const LayerType* layer_type_of(const Module& module);
/// Returns null for an unknown name.
[[nodiscard]] const LayerType* layer_type_named(std::string_view name);

/// Returns the name of a C++ class, without its namespaces and template arguments.
[[nodiscard]] std::string short_class_name(const std::type_info& type);

}  // namespace spiraltorch::nn
