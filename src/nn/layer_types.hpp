// The table of built-in layers: how each reports its settings, and is constructed from them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A layer's settings, by the names of its constructor's parameters in Python. The settings of an
/// argument that is an object have names such as "topos.curvature".
struct LayerSettings {
  /// Settings that loading does not compare, because the weights' names and shapes imply them, or
  /// because they have no effect in evaluation.
  Json uncompared = Json::object();
  /// Settings that change the output for the same weights. Loading warns if one differs.
  Json compared = Json::object();

  [[nodiscard]] Json all() const;
};

/// The inputs for constructing a layer. Its accessors throw `JsonError` for a value that is missing
/// or has the wrong type.
struct LayerArguments {
  const Json* settings;
  std::vector<std::pair<std::string, ModulePtr>> parts{};
  const Module* original = nullptr;  ///< the source layer of a deep copy

  [[nodiscard]] std::int64_t integer(std::string_view name) const;
  [[nodiscard]] double number(std::string_view name) const;
  [[nodiscard]] bool flag(std::string_view name) const;
  [[nodiscard]] const std::string& word(std::string_view name) const;
  template <class T>
  [[nodiscard]] std::optional<T> optional(std::string_view name) const {
    const Json& value = settings->at(name);
    return value.is_null() ? std::nullopt : std::optional(value.get<T>());
  }
};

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
