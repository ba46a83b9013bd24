#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace spiraltorch::system {

/// Returns numbers that change when a file is replaced, even by one with the same size and
/// modification time. Returns zeros if the file cannot be found.
[[nodiscard]] std::array<std::uint64_t, 2> identity_of(const std::string& path);

/// File metadata that changes with every write, except for two writes within the same tick of the
/// file system's clock.
struct FileStamp {
  std::uint64_t device = 0, inode = 0, size = 0;
  std::int64_t changed = 0;   ///< last status change (ns since 1970); programs cannot set it
  std::int64_t modified = 0;  ///< last change of the contents, in the same unit
  bool operator==(const FileStamp&) const = default;
};
/// Returns a file's stamp, or nothing if the system does not record these times.
[[nodiscard]] std::optional<FileStamp> stamp_of(int file);
/// Opens a file for reading. A system without stamps denies writers while it is open, and fails
/// with EBUSY if there is one already.
[[nodiscard]] int open_without_writers(const std::string& path);
/// Whether some process has a file open for writing. It is false if the system does not tell, as
/// on macOS, and on Linux for the files of another user.
[[nodiscard]] bool has_writer(const std::string& path);
/// Whether this value of `errno` says that another machine has replaced an open file, as on NFS.
[[nodiscard]] bool is_stale(int error) noexcept;

}  // namespace spiraltorch::system
