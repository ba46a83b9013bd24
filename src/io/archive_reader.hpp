// The interface that the zip and tar readers implement: the names of an archive's members, and
// their bytes. Workbooks and archived tables are read through it.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/non_copyable.hpp"
#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::io {

/// The limit on decompressed size, against decompression bombs: 200 times the compressed size, and
/// at least 64 MiB.
[[nodiscard]] constexpr std::uint64_t most_unpacked(std::uint64_t packed) noexcept {
  constexpr std::uint64_t kAny = std::uint64_t{1} << 26, kTimes = 200;
  const bool fits = packed < std::numeric_limits<std::uint64_t>::max() / kTimes;
  return fits && packed * kTimes < kAny ? kAny : packed * (fits ? kTimes : 1);
}

/// An archive's file, with the context for its error messages.
struct ArchiveBytes {
  const char* op;
  std::string path;
  Errc code;
  std::shared_ptr<const File> file;

  /// Reads a byte range; FormatError if the file is shorter.
  [[nodiscard]] std::string read(std::uint64_t offset, std::uint64_t size) const;
  /// Throws the FormatError "[op] animals.zip: got X, expected Y".
  [[noreturn]] void refuse(std::string_view got, std::string_view expected) const;
};

/// The files of an archive in their stored order, without folders.
class Archive : NonCopyable {
 public:
  virtual ~Archive() = default;

  [[nodiscard]] const std::vector<std::string>& names() const noexcept { return names_; }
  /// Names of the links in a tar archive, which have no bytes of their own.
  [[nodiscard]] const std::vector<std::string>& links() const noexcept { return links_; }
  /// A member's decompressed bytes, which may outlive the archive. FormatError if it is damaged,
  /// encrypted or compressed by an unknown method.
  [[nodiscard]] virtual std::unique_ptr<ByteSource> open(std::size_t file) const = 0;
  [[nodiscard]] const ArchiveBytes& bytes() const noexcept { return bytes_; }
  /// "animals.zip: edges.csv"
  [[nodiscard]] std::string path_of(std::size_t file) const;

 protected:
  explicit Archive(ArchiveBytes bytes) : bytes_(std::move(bytes)) {}

  ArchiveBytes bytes_;
  std::vector<std::string> names_, links_;
};

}  // namespace spiraltorch::io
