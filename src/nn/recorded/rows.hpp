// The interface through which model descriptions handle `RecordedModule` and `ManifoldMap`.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/json.hpp"
#include "spiraltorch/nn/manifold_map.hpp"
#include "spiraltorch/nn/recorded_module.hpp"

namespace spiraltorch::nn {
struct LayerArguments;
struct LayerSettings;
}  // namespace spiraltorch::nn

namespace spiraltorch::detail {

/// The name of the submodule in which a `RecordedModule` keeps what it uses from enclosing modules.
inline constexpr std::string_view kOuterMember = "^";

/// The rows of `RecordedModule` and `ManifoldMap` in the table of built-in layers.
struct RecordedLayers {
  [[nodiscard]] static nn::LayerSettings settings(const nn::Module& module);
  [[nodiscard]] static nn::ModulePtr from_settings(const nn::LayerArguments& a);
  [[nodiscard]] static nn::LayerSettings settings_of_map(const nn::Module& module);
  [[nodiscard]] static nn::ModulePtr map_from_settings(const nn::LayerArguments& a);
  /// Returns the member "^" of a `RecordedModule`, or null.
  [[nodiscard]] static const nn::ModulePtr* outer(const nn::Module& module) noexcept;
  /// Throws `JsonError` for a malformed program.
  [[nodiscard]] static std::shared_ptr<nn::RecordedModule> make(std::string name,
                                                                const Recordings::Members& members,
                                                                Json program);
};

}  // namespace spiraltorch::detail
