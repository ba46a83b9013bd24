// Sources of bytes: streams that are read in chunks, and files that are read by offset.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/non_copyable.hpp"

namespace spiraltorch::io {

/// The size of the chunks in which bytes are read and decompressed.
inline constexpr std::size_t kPiece = std::size_t{1} << 18;
/// Bytes that are examined to detect a format, a dialect or the line ending.
inline constexpr std::size_t kHead = std::size_t{1} << 16;
/// The byte-order mark of UTF-8.
inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

/// A stream of bytes, read in chunks.
class ByteSource : NonCopyable {
 public:
  virtual ~ByteSource() = default;
  /// Returns the next chunk, which is valid until the next call. It is empty only at the end.
  virtual std::string_view next() = 0;
};

/// Reads the rest of a source.
[[nodiscard]] inline std::string all_bytes(ByteSource& source) {
  std::string out;
  for (auto piece = source.next(); !piece.empty(); piece = source.next()) out += piece;
  return out;
}

/// A source that views a string, which must outlive it.
class TextBytes final : public ByteSource {
 public:
  explicit TextBytes(std::string_view text) : rest_(text) {}
  std::string_view next() override { return std::exchange(rest_, {}); }

 private:
  std::string_view rest_;
};

/// A source that owns its string.
class OwnedBytes final : public ByteSource {
 public:
  explicit OwnedBytes(std::string text) : text_(std::move(text)), rest_(text_) {}
  std::string_view next() override {
    return std::exchange(rest_, rest_.substr(std::min(kPiece, rest_.size()))).substr(0, kPiece);
  }

 private:
  std::string text_;
  std::string_view rest_;
};

/// Wraps a source so that callers can peek at the upcoming bytes.
class Lookahead final : public ByteSource {
 public:
  explicit Lookahead(std::unique_ptr<ByteSource> from) : from_(std::move(from)) {}
  std::string_view next() override;
  /// Peeks at `bytes` or more bytes, or fewer near the end. The result is valid until `next`.
  std::string_view ahead(std::size_t bytes);
  /// Drops bytes that `ahead` has returned.
  void skip(std::size_t bytes) { coming_.remove_prefix(bytes); }

 private:
  std::unique_ptr<ByteSource> from_;
  std::string gathered_;
  std::string_view coming_;
};

/// A file that is read by offset, from several threads at once.
class File : NonCopyable {
 public:
  /// Throws `io` if the path cannot be opened or is not a regular file. `op` must be a string
  /// literal.
  File(const char* op, std::string path);
  /// Copies `from` into an anonymous temporary file.
  File(const char* op, ByteSource& from);
  ~File();

  /// Reads `bytes` bytes at `offset`, or fewer at the end of the file. Returns the number read.
  std::size_t read(std::uint64_t offset, char* to, std::size_t bytes) const;
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] const char* op() const noexcept { return op_; }
  [[nodiscard]] int descriptor() const noexcept { return descriptor_; }

 private:
  const char* op_;
  std::string path_;
  int descriptor_;
};

/// The path that stands for standard input.
inline constexpr std::string_view kStandardInput = "-";
/// Whether a path is a regular file, which can be read more than once.
[[nodiscard]] bool is_regular(const std::string& path);
/// The size of a regular file, for progress reports; 0 if unknown.
[[nodiscard]] std::int64_t size_to_read(const std::string& path);

/// The raw bytes of a file, a pipe or standard input. Throws `io` if it cannot be read.
[[nodiscard]] std::unique_ptr<ByteSource> open_file(const char* op, const std::string& path);
/// Returns a source for the bytes [begin, end) of a file.
[[nodiscard]] std::unique_ptr<ByteSource> open_range(std::shared_ptr<const File> file,
                                                     std::uint64_t begin, std::uint64_t end);

// Detects a file's kind from its first bytes.

/// The start of a regular file; empty for anything else.
[[nodiscard]] std::string first_bytes(const std::string& path);
[[nodiscard]] bool is_safetensors(const std::string& path);
/// Returns whether a file is a safetensors file in any version of the format "spiraltorch.`name`".
[[nodiscard]] bool has_format(const std::string& path, std::string_view name);

}  // namespace spiraltorch::io
