// Matches the names of a stored state against a module's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// The names of a module's parameters and buffers.
struct OwnNames {
  explicit OwnNames(const Module& module);
  std::vector<std::string> parameters{};
  std::vector<std::string> buffers{};
};

/// Reports missing and unexpected names. Throws `invalid_value` by the rules of
/// `Module::load_state_dict`, with a hint if the names differ only by a prefix. `what` begins the
/// message.
[[nodiscard]] LoadReport compare_names(std::string_view op, std::string_view what,
                                       const OwnNames& own, const std::vector<std::string>& given,
                                       bool strict);

/// The names that begin with `prefix`, without it; `invalid_value` where none does.
[[nodiscard]] std::vector<std::string> names_below(std::string_view op, std::string_view prefix,
                                                   const std::vector<std::string>& names);

}  // namespace spiraltorch::nn
