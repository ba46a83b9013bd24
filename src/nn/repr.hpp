// Helpers for the text representation of nested modules.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Indents all lines but the first by two spaces.
[[nodiscard]] std::string indented(std::string_view block);

/// A container in constructor form: "Sequential([", a module a line, "])".
[[nodiscard]] std::string listed(std::string_view type, const std::vector<ModulePtr>& modules);

}  // namespace spiraltorch::nn
