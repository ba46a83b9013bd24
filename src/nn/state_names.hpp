// Matches the names of a stored state against a module's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// A tensor of a stored state.
struct StoredName {
  std::string name;
  Shape shape{};        ///< of its matrix; zeros if no tensor has its sizes
  std::string place{};  ///< see `stored_places`; empty unless a file records it
};

/// Returns the part of a parameter's name that names its layer: "0.linear" for "0.linear::weight".
[[nodiscard]] std::string_view layer_of(std::string_view name);

/// A module's tensors.
struct NamedTensors {
  NamedParameters parameters;
  StateDict buffers;
  StateDict unstored_scaling{};  ///< of heads whose weights the state has; not among `buffers`
};

/// Returns a module's tensors under the names that a state has for them. A `Sequential` puts
/// positions before the names of parameters only if two collide, so a name may have them on one
/// side alone. Throws `invalid_value` if a stored layer fits several of the module's.
[[nodiscard]] NamedTensors under_stored_names(std::string_view op, const Module& module,
                                              const std::vector<StoredName>& stored);

/// Reports missing and unexpected names. Throws `invalid_value` by the rules of
/// `Module::load_state_dict`, with a hint if the names differ only by a prefix. `what` begins the
/// message.
[[nodiscard]] LoadReport compare_names(std::string_view op, std::string_view what,
                                       const NamedParameters& parameters, const StateDict& buffers,
                                       const std::vector<std::string>& given, bool strict);

/// Keeps the entries whose names begin with `prefix`, without it. Throws `invalid_value` if none
/// does.
[[nodiscard]] std::vector<StoredName> names_below(std::string_view op, std::string_view prefix,
                                                  const std::vector<StoredName>& stored);

}  // namespace spiraltorch::nn
