// Helpers for the text representation of nested modules.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/module.hpp"

namespace spiraltorch::nn {

/// Indents all lines but the first by two spaces.
[[nodiscard]] std::string indented(std::string_view block);

/// Formats a container like a constructor call: "Sequential([", one module per line, "])".
[[nodiscard]] std::string listed(std::string_view type, const std::vector<ModulePtr>& modules);

}  // namespace spiraltorch::nn
