// Loading of shared libraries at run time.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::system {

/// Opens a library. On failure it returns null and puts the reason into `error`.
[[nodiscard]] void* open_library(const std::string& path, std::string& error);
/// The path of a library with this file name that the process has already loaded, or else empty.
[[nodiscard]] std::string path_if_loaded(const std::string& name);
void close_library(void* library) noexcept;
/// The address of a function or variable, or null.
[[nodiscard]] void* find_symbol(void* library, const char* name) noexcept;
/// The path of a loaded library; empty if it is unknown.
[[nodiscard]] std::string path_of_library(void* library);
/// The path of the library or program that contains this address; empty if it is unknown.
[[nodiscard]] std::string path_of_code(const void* code);

/// The platform's file names for a library, newest first. `name` is its Linux name, such as
/// "libcuda".
[[nodiscard]] std::vector<std::string> library_files(std::string_view name);

/// The folders, relative to a package, in which this platform keeps libraries.
[[nodiscard]] std::vector<std::string> library_folders();

}  // namespace spiraltorch::system
