// The tar reader.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/archive_reader.hpp"

namespace spiraltorch::io {

/// Supports the long names of the GNU and POSIX (pax) formats.
class TarArchive final : public Archive {
 public:
  explicit TarArchive(ArchiveBytes bytes);
  [[nodiscard]] std::unique_ptr<ByteSource> open(std::size_t file) const override;

 private:
  /// The values of extended headers, which apply to the next member.
  struct Before {
    std::string name{};
    std::optional<std::uint64_t> size{};
    bool sparse = false;
  };
  struct Entry {
    std::uint64_t begin = 0;
    std::uint64_t size = 0;
    bool sparse = false;
  };
  [[nodiscard]] std::uint64_t number(std::string_view field) const;
  void take_file(std::string_view header, const Entry& entry, std::string name);
  void read_before(char type, std::uint64_t at, std::uint64_t size, Before& before) const;
  void check_sum(std::string_view header) const;
  void read_records(std::string_view records, Before& before) const;

  std::vector<Entry> entries_;
};

}  // namespace spiraltorch::io
