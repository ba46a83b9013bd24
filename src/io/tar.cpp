#include "io/tar.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/number.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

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

// The header layout is that of POSIX ustar. Type "L" and base-256 numbers are GNU extensions.

constexpr std::size_t kTarBlock = 512;

std::string_view until_nul(std::string_view field) { return field.substr(0, field.find('\0')); }

TarArchive::TarArchive(ArchiveBytes bytes) : Archive(std::move(bytes)) {
  const std::uint64_t end = bytes_.file->size();
  Before before;
  for (std::uint64_t at = 0; at < end;) {
    const std::string header = bytes_.read(at, kTarBlock);
    if (header.find_first_not_of('\0') == std::string::npos) break;
    check_sum(header);
    at += kTarBlock;
    const char type = header[156];
    const bool about = type == 'L' || type == 'K' || type == 'x' || type == 'g';
    std::uint64_t size = number(std::string_view(header).substr(124, 12));
    if (!about && before.size) size = *before.size;
    if (type >= '1' && type <= '6') size = 0;  // links, folders and devices have no data
    if (size > end - at) bytes_.refuse("its end, too early", "all of its files (it may be cut)");
    if (about) {
      read_before(type, at, size, before);
    } else {
      take_file(header, {at, size, type == 'S' || before.sparse}, std::move(before.name));
      before = {};
    }
    at += std::min((size + kTarBlock - 1) / kTarBlock * kTarBlock, end - at);
  }
}

void TarArchive::take_file(std::string_view header, const Entry& entry, std::string name) {
  if (name.empty()) {
    const bool posix = header.substr(257).starts_with(std::string_view("ustar\0", 6));
    const std::string_view folder = posix ? until_nul(header.substr(345, 155)) : "";
    name = text(folder, folder.empty() ? "" : "/", until_nul(header.substr(0, 100)));
  }
  const char type = header[156];
  const bool is_file = type == '0' || type == '\0' || type == '7' || type == 'S';
  if (type == '1' || type == '2') links_.push_back(name);
  if (!is_file || name.empty() || name.back() == '/') return;
  names_.push_back(std::move(name));
  entries_.push_back(entry);
}

void TarArchive::read_before(char type, std::uint64_t at, std::uint64_t size,
                             Before& before) const {
  constexpr std::uint64_t kLongest = std::uint64_t{1} << 20;
  if (type != 'L' && type != 'x') return;
  if (size > kLongest) bytes_.refuse("a file's name of over 1 MiB", "a shorter one");
  const std::string data = bytes_.read(at, size);
  if (type == 'L') {
    before.name = until_nul(data);
  } else {
    read_records(data, before);
  }
}

// Parses a numeric field: octal digits, or base 256 after a byte of 128.
std::uint64_t TarArchive::number(std::string_view field) const {
  std::uint64_t out = 0;
  if (!field.empty() && field[0] == '\x80') {
    constexpr std::size_t kBytes = 8;
    for (const char c : field.substr(field.size() - kBytes)) {
      out = out << 8U | static_cast<unsigned char>(c);
    }
    return out;
  }
  const std::string_view digits = trimmed(until_nul(field));
  const auto octal = integer_of<std::uint64_t>(digits, 8);
  if (!digits.empty() && !octal) {
    bytes_.refuse(text("'", shown(digits), "' for a size or a checksum"), "an octal number");
  }
  return octal.value_or(0);
}

// Verifies a header's checksum: the sum of its bytes, with spaces in the checksum field.
void TarArchive::check_sum(std::string_view header) const {
  constexpr std::size_t kPlace = 148, kSize = 8;
  std::uint64_t sum = kSize * ' ';
  for (std::size_t i = 0; i < header.size(); ++i) {
    if (i < kPlace || i >= kPlace + kSize) sum += static_cast<unsigned char>(header[i]);
  }
  if (sum != number(header.substr(kPlace, kSize))) {
    bytes_.refuse("a file's header with another checksum", "a sound archive");
  }
}

// Parses pax records such as "30 path=a/long/name.csv\n", whose first number is their length.
void TarArchive::read_records(std::string_view records, Before& before) const {
  while (!records.empty()) {
    std::size_t size = 0;
    const auto [end, code] = std::from_chars(records.data(), records.data() + records.size(), size);
    const auto digits = static_cast<std::size_t>(end - records.data());
    if (code != std::errc() || size > records.size() || size < digits + 2) {
      bytes_.refuse("damaged data before a file's header", "records of POSIX format");
    }
    const std::string_view record = records.substr(digits + 1, size - digits - 2);
    records.remove_prefix(size);
    const std::size_t sign = std::min(record.find('='), record.size());
    const std::string_view key = record.substr(0, sign);
    const std::string_view value = record.substr(std::min(sign + 1, record.size()));
    if (key == "path") before.name = value;
    if (key == "size") {
      std::from_chars(value.data(), value.data() + value.size(), before.size.emplace());
    }
    if (key.starts_with("GNU.sparse.")) before.sparse = true;
  }
}

std::unique_ptr<ByteSource> TarArchive::open(std::size_t file) const {
  const Entry& entry = entries_[file];
  if (entry.sparse) {
    ArchiveBytes{bytes_.op, path_of(file), bytes_.code, nullptr}.refuse(
        "a file with holes (sparse)", "a plain one: unpack it first");
  }
  return open_range(bytes_.file, entry.begin, entry.begin + entry.size);
}

}  // namespace

std::shared_ptr<const Archive> open_tar(ArchiveBytes bytes) {
  return std::make_shared<const TarArchive>(std::move(bytes));
}

}  // namespace spiraltorch::io
