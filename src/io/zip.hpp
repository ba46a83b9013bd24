// The zip reader.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// Reads a zip archive through minizip. Members are stored or deflated.
class ZipArchive final : public Archive {
 public:
  static constexpr std::string_view kBeginning{"PK\x03\x04"};

  explicit ZipArchive(ArchiveBytes bytes);
  [[nodiscard]] std::unique_ptr<ByteSource> open(std::size_t file) const override;

 private:
  struct Entry {
    std::uint64_t method = 0;
    bool encrypted = false;
    std::uint64_t packed = 0;
    std::uint64_t size = 0;
    std::uint64_t record = 0;  // the offset of its record in the central directory
  };
  void check(std::size_t file) const;

  std::vector<Entry> entries_;
};

}  // namespace spiraltorch::io
