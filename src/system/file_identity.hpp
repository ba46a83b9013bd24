#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace spiraltorch::system {

/// Numbers that change when a file is replaced, even by one of the same size and time of
/// modification. Zeros if it cannot be found.
[[nodiscard]] std::array<std::uint64_t, 2> identity_of(const std::string& path);

/// What a write to a file changes, unless it falls into the same tick of the file system's clock as
/// the one before.
struct FileStamp {
  std::uint64_t device = 0, inode = 0, size = 0;
  std::int64_t changed = 0;   ///< the status, in nanoseconds since 1970; programs cannot set it
  std::int64_t modified = 0;  ///< the contents, in the same unit
  bool operator==(const FileStamp&) const = default;
};
/// Nothing where the system keeps no such time.
[[nodiscard]] std::optional<FileStamp> stamp_of(int file);

}  // namespace spiraltorch::system
