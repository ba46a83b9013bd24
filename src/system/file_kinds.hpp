// What a path names. An inaccessible path names nothing; a later read or write reports its error.
#pragma once

#include <filesystem>
#include <string_view>
#include <system_error>

#include "system/file.hpp"

namespace spiraltorch::system {

[[nodiscard]] inline bool is_folder(std::string_view path) {
  std::error_code unknown;
  return std::filesystem::is_directory(path_of(path), unknown);
}

}  // namespace spiraltorch::system
