// The library's version.
#pragma once

#include <string_view>

#include "spiraltorch/base/api.hpp"

/// The version of these headers, for `#if`.
#define SPIRALTORCH_VERSION_MAJOR 0
#define SPIRALTORCH_VERSION_MINOR 15
#define SPIRALTORCH_VERSION_PATCH 0

namespace spiraltorch {

/// Returns the version of the library that a program runs with, as "0.15.0".
[[nodiscard]] SPIRALTORCH_API std::string_view version() noexcept;

}  // namespace spiraltorch
