// Repeated and random access to a text file.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/per_process.hpp"
#include "io/bytes.hpp"

namespace spiraltorch::io {

/// A text that several threads can read repeatedly, whole or by byte range of its decoded content.
/// A compressed or non-UTF-8 file is copied to a temporary file when a range is first requested. A
/// pipe is copied immediately.
class StoredText {
 public:
  /// Throws `io` if the file cannot be read. `op` must be a string literal.
  StoredText(const char* op, std::string path, std::optional<std::string> encoding = {});

  [[nodiscard]] std::unique_ptr<ByteSource> whole() const;
  /// Returns a source for the bytes [begin, end) of the decoded text.
  [[nodiscard]] std::unique_ptr<ByteSource> part(std::uint64_t begin, std::uint64_t end) const;

  [[nodiscard]] const char* op() const noexcept { return op_; }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  [[nodiscard]] std::unique_ptr<ByteSource> stream() const;

  const char* op_;
  std::string path_;
  std::optional<std::string> encoding_;
  mutable ForkMutex mutex_;
  mutable std::shared_ptr<const File> file_;  // the file itself if it is plain UTF-8, else its copy
  std::uint64_t offset_ = 0;  // where the text begins in `file_`, after a byte order mark
};

}  // namespace spiraltorch::io
