// Read-only memory mapping of files.
#pragma once

#include <cstddef>

namespace spiraltorch::system {

/// A mapping of the first bytes of an open file.
class MappedFile {
 public:
  MappedFile() = default;
  /// Maps a file. If that fails, `data` is null.
  MappedFile(int file, std::size_t bytes);
  ~MappedFile();
  MappedFile(MappedFile&& other) noexcept;
  MappedFile& operator=(MappedFile&& other) noexcept;

  /// Whether this system allows a mapped file to be replaced.
  [[nodiscard]] static bool lets_replace() noexcept;

  [[nodiscard]] const char* data() const noexcept { return data_; }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// Drops the touched pages from this process. They may stay in the page cache.
  void forget() const noexcept;

 private:
  const char* data_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace spiraltorch::system
