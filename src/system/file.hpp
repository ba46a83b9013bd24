#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

// Portable file operations on file descriptors. A failure returns -1 or false and sets errno; after
// EINTR the call may be repeated.
namespace spiraltorch::system {

inline constexpr int kInput = 0, kOutput = 1, kError = 2;  ///< the standard streams

/// Conversions between UTF-8, which the library uses everywhere, and native paths.
[[nodiscard]] std::filesystem::path path_of(std::string_view utf8);
[[nodiscard]] std::string text_of(const std::filesystem::path& path);

[[nodiscard]] int open_to_read(const std::string& path);
/// Opens a file for writing without truncating it.
[[nodiscard]] int open_to_write(const std::string& path);
/// Creates a file, or fails with EEXIST. With `is_private`, only the owner can access the file
/// until `give_rights` is called.
[[nodiscard]] int create(const std::string& path, bool is_private);
/// Creates a temporary file with this path prefix, which is deleted when it is closed.
[[nodiscard]] int create_nameless(const std::string& beginning);
/// Opens the null device.
[[nodiscard]] int open_nowhere();
/// Duplicates a descriptor, as `dup` does.
[[nodiscard]] int duplicate(int file);
/// Makes `number` refer to `file`, as `dup2` does.
void redirect(int file, int number);
bool close(int file);

[[nodiscard]] std::int64_t read(int file, void* to, std::size_t bytes);
[[nodiscard]] std::int64_t read_at(int file, std::uint64_t offset, void* to, std::size_t bytes);
[[nodiscard]] std::int64_t write(int file, const void* from, std::size_t bytes);

/// The largest atomic write to a pipe (PIPE_BUF).
[[nodiscard]] std::size_t pipe_part() noexcept;
/// `is_ready` polls whether a read or write would not block. It waits at most 0.1 s, so that the
/// caller can check for interrupts.
enum class Ready : std::uint8_t { to_read, to_write };
[[nodiscard]] bool is_ready(int file, Ready how);

struct FileFacts {
  bool is_regular = false;
  std::uint64_t size = 0;
  /// The modification time in seconds, by the clock of the machine that stores the file.
  std::int64_t modified = 0;
  std::uint32_t mode = 0, user = 0, group = 0;  ///< POSIX permissions and owner, where they exist
};
[[nodiscard]] std::optional<FileFacts> facts_of(int file);
[[nodiscard]] std::optional<FileFacts> facts_of(const std::string& path);

/// Copies the owner and permissions of a former file.
void give_rights(int file, const std::string& former_path, const FileFacts& former);
/// Preallocates space. Returns false, and leaves the file unchanged, if the disk or quota is full.
[[nodiscard]] bool make_room(int file, std::uint64_t bytes);
[[nodiscard]] bool cut(int file, std::uint64_t bytes);
/// Syncs a file to the disk. It succeeds for files that cannot be synced, such as pipes.
[[nodiscard]] bool flush(int file);
/// Syncs a folder's entries to the disk, if the system can.
void flush_folder(const std::filesystem::path& folder);

/// Renames a file, replacing the destination.
[[nodiscard]] bool replace(const std::string& from, const std::string& to);

/// Whether a path is a pipe or a device, which must not be replaced by a file.
[[nodiscard]] bool is_device(const std::string& path);
/// Whether files can be made in a folder.
[[nodiscard]] bool is_writable(const std::string& folder);
/// The descriptor that a path such as /dev/stdout refers to, or -1.
[[nodiscard]] int own_file(const std::string& path);

}  // namespace spiraltorch::system
