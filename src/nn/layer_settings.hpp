// What a built-in layer reports of its settings, and is constructed from.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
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
  /// Settings that change the output for the same weights. Loading compares them.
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

}  // namespace spiraltorch::nn
