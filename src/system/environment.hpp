// Environment variables and per-user folders.
#pragma once

#include <optional>
#include <string>

namespace spiraltorch::system {

/// An environment variable in UTF-8; nothing if it is not set.
[[nodiscard]] std::optional<std::string> variable(const std::string& name);

/// The user's cache folder, or an empty string if there is none.
[[nodiscard]] std::string cache_home();

}  // namespace spiraltorch::system
