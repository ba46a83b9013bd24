#pragma once

#include <sys/stat.h>

#include <cstdint>

// File operations that differ between Linux and macOS.
namespace spiraltorch::system {

/// Copies a former file's access control list. Returns false if that fails.
[[nodiscard]] bool copy_access_list(const char* former, int file);
/// Extends a file and allocates its space. Returns 0 or an errno value.
[[nodiscard]] int extend(int file, std::uint64_t bytes);
[[nodiscard]] timespec status_change_of(const struct stat& status);
[[nodiscard]] timespec modification_of(const struct stat& status);

}  // namespace spiraltorch::system
