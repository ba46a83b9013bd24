#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <istream>
#include <limits>
#include <optional>
#include <utility>

#include "base/checksum.hpp"
#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/safetensors_reader.hpp"
#include "base/safetensors_types.hpp"
#include "base/shown.hpp"
#include "base/stream_path.hpp"
#include "base/unicode.hpp"
#include "base/verified_files.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/mapped_file.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kPrefix = kLengthBytes;
constexpr std::string_view kMetadata = "__metadata__";

// Files with a checksum are read whatever the length of their header: earlier versions put lists of
// names of any length there.
bool is_too_long(std::uint64_t header, std::span<const std::byte> file) {
  const std::string_view start(reinterpret_cast<const char*>(file.data()), file.size());
  return header > kMaxHeader && !start.substr(kPrefix).starts_with(kSealed);
}

bool is_long_metadata(const SafetensorsEntry& entry) {
  return entry.dtype == "U8" && entry.name.starts_with(kLongMetadata);
}

// An entry, and where its bytes are among those of all tensors.
struct PlacedEntry : SafetensorsEntry {
  std::uint64_t begin = 0;
  std::uint64_t size = 0;
};

class Parser {
 public:
  // `bytes` are the first ones of a file of this size.
  Parser(std::string_view op, const std::string& path, std::span<const std::byte> bytes,
         std::uint64_t size)
      : op_(op), path_(path), bytes_(bytes), size_(size) {}

  SafetensorsLayout layout() {
    const Json header = parse(header_text());
    SafetensorsLayout out;
    std::vector<PlacedEntry> entries;
    for (const JsonMember* member : header.sorted_items()) {
      if (member->name == kMetadata) {
        out.file.metadata = metadata(member->value);
      } else {
        entries.push_back(entry(member->name, member->value));
      }
    }
    check_layout(entries);
    for (PlacedEntry& e : entries) {
      out.sizes.push_back(e.size);
      out.file.entries.push_back(std::move(static_cast<SafetensorsEntry&>(e)));
    }
    out.has_checksum = has_checksum();
    out.has_long_metadata = std::ranges::any_of(out.file.entries, is_long_metadata);
    return out;
  }

  // Parses a file of which all bytes were given.
  SafetensorsFile whole_file(const std::optional<system::FileStamp>& stamp = {}) {
    SafetensorsLayout parsed = layout();
    SafetensorsFile file = std::move(parsed.file);
    const auto start = bytes_.first(size_ - data_size_);
    std::uint64_t next = start.size();
    for (std::size_t i = 0; i < file.entries.size(); next += parsed.sizes[i++]) {
      file.entries[i].bytes = bytes_.subspan(next, parsed.sizes[i]);
    }

    if (parsed.has_checksum) {
      const auto verify = [&] {
        compare_checksum(op_, path_, file, safetensors_checksum(start, file.entries));
      };
      stamp ? verify_once(*stamp, checksum_of(start, 0), verify) : verify();
    }
    take_long_metadata(file);
    return file;
  }

 private:
  [[noreturn]] void malformed(const std::string& reason) const {
    throw FormatError(op_, text("file '", path_, "': got ", reason, ", expected safetensors"));
  }
  [[noreturn]] void malformed(std::string_view name, std::string_view reason) const {
    malformed(text("entry '", shown(name), "': ", reason));
  }

  std::string_view header_text() {
    if (bytes_.size() < kPrefix) malformed(text(bytes_.size(), " bytes, shorter than 8 bytes"));
    std::uint64_t length = 0;
    std::memcpy(&length, bytes_.data(), kPrefix);
    if (is_too_long(length, bytes_)) {
      malformed(text("a header length ", length, " that exceeds the limit"));
    }
    if (length > bytes_.size() - kPrefix) {
      malformed(text("a header length ", length, " that exceeds the file"));
    }
    data_size_ = size_ - kPrefix - length;
    const std::string_view header(reinterpret_cast<const char*>(bytes_.data()) + kPrefix, length);
    const std::size_t first = header.find_first_not_of(" \t\n\r");
    if (first == std::string_view::npos || header[first] != '{') {
      malformed("a header that does not start with {");
    }
    if (const auto at = find_invalid_utf8(header)) {
      malformed(text("invalid UTF-8 at byte ", *at, " of the header"));
    }
    return header;
  }

  Json parse(std::string_view header) const {
    try {
      return Json::parse(header, JsonNames::unique);
    } catch (const JsonTextError& error) {
      malformed(text("a header that cannot be read as JSON (", error.what(), ")"));
    } catch (const JsonError& error) {
      malformed(error.what());
    }
  }

  SafetensorsMetadata metadata(const Json& value) const {
    if (value.is_null()) return {};  // as MLX writes it
    if (!value.is_object()) malformed(kMetadata, "metadata that is not an object");
    SafetensorsMetadata out;
    for (const auto& [key, text] : value.items()) {
      if (!text.is_string()) malformed(kMetadata, "a metadata value that is not a string");
      out.emplace(key, text.get<std::string>());
    }
    return out;
  }

  std::uint64_t unsigned_number(std::string_view name, const Json& value,
                                std::string_view what) const {
    if (value.is_number_unsigned()) return value.get<std::uint64_t>();
    if (value.is_number_integer()) malformed(name, text("a negative ", what));
    malformed(name, text("a ", what, " that is not an integer"));
  }

  const Json& field(std::string_view name, const Json& value, const char* key) const {
    const Json* found = value.find(key);
    if (found == nullptr) malformed(name, text("missing ", key));
    return *found;
  }

  // Checks the dimensions and returns the number of bytes.
  std::uint64_t read_shape(const Json& list, int bits, SafetensorsEntry& into) const {
    if (!list.is_array()) malformed(into.name, "a shape that is not a list");
    constexpr std::uint64_t kMost = std::numeric_limits<std::int64_t>::max();
    std::uint64_t count = 1;
    bool overflow = false;
    bool zero = false;
    for (const Json& item : list) {
      const std::uint64_t size = unsigned_number(into.name, item, "dimension");
      if (size > kMost) malformed(into.name, "size overflow");
      into.shape.push_back(static_cast<std::int64_t>(size));
      zero = zero || size == 0;
      overflow = overflow || (size != 0 && count > kMost / 64 / size);
      count = overflow ? count : count * size;
    }
    if (zero) return 0;
    if (overflow) malformed(into.name, "size overflow");
    const std::uint64_t all = count * static_cast<std::uint64_t>(bits);
    if (all % 8 != 0) malformed(into.name, "a size that is not whole bytes");
    return all / 8;
  }

  PlacedEntry entry(const std::string& name, const Json& value) const {
    if (!value.is_object()) malformed(name, "a value that is not an object");
    PlacedEntry out{{name, {}, {}, {}}};
    const Json& dtype = field(name, value, "dtype");
    const Json& shape = field(name, value, "shape");
    const Json& offsets = field(name, value, "data_offsets");
    const auto bits = dtype.is_string() ? bits_of_type(dtype.string()) : std::nullopt;
    if (!bits) malformed(name, text("an unknown dtype ", shown(dtype.dump())));
    out.dtype = dtype.string();
    const std::uint64_t size = read_shape(shape, *bits, out);
    if (!offsets.is_array() || offsets.size() != 2) {
      malformed(name, "data_offsets that are not two numbers");
    }
    const std::uint64_t begin = unsigned_number(name, offsets[0], "offset");
    const std::uint64_t end = unsigned_number(name, offsets[1], "offset");
    if (begin > end) malformed(name, "begin after end");
    if (end > data_size_) malformed(name, text("end past the data, ", end));
    if (end - begin != size) {
      malformed(name, text("a span length ", end - begin, " for ", size, " bytes"));
    }
    out.begin = begin;
    out.size = size;
    return out;
  }

  // Entries lie one after the other and fill the data.
  void check_layout(std::vector<PlacedEntry>& entries) const {
    std::stable_sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) {
      return std::pair(a.begin, a.size) < std::pair(b.begin, b.size);
    });
    std::uint64_t next = 0;
    for (const PlacedEntry& e : entries) {
      if (e.begin < next) malformed(e.name, "overlap with the tensor before it");
      if (e.begin > next) {
        malformed(e.name, next == 0 ? "a hole before the first tensor" : "a hole before it");
      }
      next = e.begin + e.size;
    }
    if (next != data_size_) {
      malformed(text(data_size_ - next, " bytes after the last tensor"));
    }
  }

  [[nodiscard]] bool has_checksum() const {
    const std::string_view header(reinterpret_cast<const char*>(bytes_.data()), size_ - data_size_);
    const std::string_view begin = header.substr(kPrefix, kSealed.size());
    std::size_t others = kSealed.size() - begin.size();
    for (std::size_t i = 0; i < begin.size(); ++i) others += begin[i] != kSealed[i] ? 1 : 0;
    if (others == 1) malformed("a checksum's name with one changed byte (the file is damaged)");
    return others == 0;
  }

  void take_long_metadata(SafetensorsFile& file) const {
    for (const SafetensorsEntry& e : file.entries) {
      if (!is_long_metadata(e)) continue;
      const std::string_view value(reinterpret_cast<const char*>(e.bytes.data()), e.bytes.size());
      if (find_invalid_utf8(value)) malformed(e.name, "invalid UTF-8");
      if (!file.metadata.emplace(e.name.substr(kLongMetadata.size()), value).second) {
        malformed(e.name, "a metadata value that the header has too");
      }
    }
    std::erase_if(file.entries, is_long_metadata);
  }

  std::string_view op_;
  const std::string& path_;
  std::span<const std::byte> bytes_;
  std::uint64_t size_;
  std::uint64_t data_size_ = 0;  // of all tensors
};

// Appends the next bytes; fewer at the end. Past the stream's own state, which another may read
// after us, and without its exceptions.
void take(std::istream& in, std::vector<std::byte>& to, std::uint64_t count) {
  constexpr std::uint64_t kPart = std::uint64_t{1} << 24;
  while (count > 0) {
    check_interrupt();
    const std::size_t done = to.size();
    const auto part = static_cast<std::size_t>(std::min(kPart, count));
    to.resize(done + part);
    const auto got = static_cast<std::size_t>(in.rdbuf()->sgetn(
        reinterpret_cast<char*>(to.data() + done), static_cast<std::streamsize>(part)));
    to.resize(done + got);
    if (got < part) return;
    count -= part;
  }
}

// The bytes of one file, so that several may follow each other. What is malformed the parser tells.
std::vector<std::byte> one_file(std::string_view op, std::istream& in) {
  require(in.good() && in.rdbuf() != nullptr, Errc::io, op,
          "cannot read the stream: it has failed or ended");
  std::vector<std::byte> bytes;
  take(in, bytes, kPrefix);
  std::uint64_t header = 0;
  if (bytes.size() < kPrefix) return bytes;
  std::memcpy(&header, bytes.data(), kPrefix);
  take(in, bytes, std::min<std::uint64_t>(header, kSealed.size()));
  if (is_too_long(header, bytes)) return bytes;
  take(in, bytes, header - (bytes.size() - kPrefix));
  std::uint64_t end = 0;
  try {
    const auto* text = reinterpret_cast<const char*>(bytes.data() + kPrefix);
    const Json parsed = Json::parse({text, bytes.size() - kPrefix});
    for (const auto& [name, entry] : parsed.items()) {
      if (name == kMetadata) continue;
      end = std::max(end, entry.at("data_offsets").at(1).get<std::uint64_t>());
    }
  } catch (const JsonError&) {
    return bytes;
  }
  take(in, bytes, end);
  return bytes;
}

// Reads what cannot be mapped, which also says what is wrong with a path.
SafetensorsFile map_or_read(std::string_view op, const std::string& path) {
  const bool is_file = StreamPath::input(path) == nullptr && path.find('\0') == std::string::npos &&
                       !system::is_device(path);  // a pipe must not be opened twice
  const int opened = is_file ? system::open_to_read(path) : -1;
  if (opened < 0) return read_safetensors(op, path);
  const auto stamp = system::stamp_of(opened);
  const auto facts = system::facts_of(opened);
  system::MappedFile map;
  if (facts && facts->is_regular && facts->size > 0) map = {opened, facts->size};
  (void)system::close(opened);
  if (map.data() == nullptr) return read_safetensors(op, path);

  const auto mapped = std::make_shared<const system::MappedFile>(std::move(map));
  const auto bytes = std::as_bytes(std::span(mapped->data(), mapped->size()));
  SafetensorsFile file = Parser(op, path, bytes, bytes.size()).whole_file(stamp);
  file.mapped = mapped;
  return file;
}

}  // namespace

std::optional<std::uint64_t> start_of_tensors(std::span<const std::byte> first,
                                              std::uint64_t file_size) {
  if (first.size() < kPrefix) return {};
  std::uint64_t length = 0;
  std::memcpy(&length, first.data(), kPrefix);
  if (is_too_long(length, first) || length > file_size - kPrefix) return {};
  return kPrefix + length;
}

SafetensorsLayout parse_layout(std::string_view op, const std::string& path,
                               std::span<const std::byte> start, std::uint64_t file_size) {
  return Parser(op, path, start, file_size).layout();
}

void compare_checksum(std::string_view op, const std::string& path, const SafetensorsFile& file,
                      const std::string& sum) {
  const std::string& written = file.metadata.at(kSafetensorsChecksum);
  if (sum == written) return;
  throw FormatError(
      op, text("file '", path, "': got contents with the checksum ", sum, ", expected ",
               shown(written), ", which they had when they were saved (the file is damaged)"));
}

SafetensorsFile parse_safetensors(std::string_view op, const std::string& path,
                                  std::vector<std::byte> bytes) {
  const auto storage = std::make_shared<const std::vector<std::byte>>(std::move(bytes));
  SafetensorsFile file = Parser(op, path, *storage, storage->size()).whole_file();
  file.storage = storage;
  return file;
}

SafetensorsFile map_safetensors(std::string_view op, const std::string& path) {
  return system::MappedFile::lets_replace() ? map_or_read(op, path) : read_safetensors(op, path);
}

SafetensorsFile read_safetensors(const std::string& path) {
  return read_safetensors("read_safetensors", path);
}

SafetensorsFile read_safetensors(std::string_view op, const std::string& path) {
  if (std::istream* stream = StreamPath::input(path)) {
    return parse_safetensors(op, path, one_file(op, *stream));
  }
  std::error_code error;
  const auto size = std::filesystem::file_size(system::path_of(path), error);
  if (path.find('\0') != std::string::npos)
    error = std::make_error_code(std::errc::invalid_argument);
  std::ifstream in(system::path_of(path), std::ios::binary);
  if (!error && !in) error = {errno, std::generic_category()};
  constexpr std::size_t kPart = std::size_t{1} << 24;
  std::vector<std::byte> bytes;
  bytes.reserve(error ? 0 : size);
  while (!error && in && bytes.size() < size) {
    check_interrupt();
    const std::size_t done = bytes.size(), part = std::min(kPart, size - done);
    bytes.resize(done + part);
    in.read(reinterpret_cast<char*>(bytes.data() + done), static_cast<std::streamsize>(part));
  }
  if (!error && in.eof()) refuse_changed_file(op, path);
  if (error || !in)
    fail_to_open(op, path, error ? error : std::make_error_code(std::errc::io_error));
  return parse_safetensors(op, path, std::move(bytes));
}

}  // namespace spiraltorch
