// The zip reader.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// Reads the central directory, including ZIP64. Members are stored or deflated.
class ZipArchive final : public Archive {
 public:
  static constexpr std::string_view kBeginning{"PK\x03\x04"};

  explicit ZipArchive(ArchiveBytes bytes);
  [[nodiscard]] std::unique_ptr<ByteSource> open(std::size_t file) const override;

 private:
  struct Entry {
    unsigned method = 0;
    bool encrypted = false;
    std::uint32_t checksum = 0;
    std::uint64_t packed = 0;
    std::uint64_t size = 0;
    std::uint64_t header = 0;  // offset of the local header
  };
  struct Directory {
    std::uint64_t begin = 0;
    std::uint64_t size = 0;
  };
  [[nodiscard]] Directory find_directory() const;
  std::size_t take_entry(std::string_view directory);
  void check(std::size_t file) const;

  std::vector<Entry> entries_;
};

}  // namespace spiraltorch::io
