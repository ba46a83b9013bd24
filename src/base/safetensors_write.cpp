#include <algorithm>
#include <bit>
#include <cstring>
#include <map>

#include "base/checksum.hpp"
#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/safetensors_types.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

static_assert(std::endian::native == std::endian::little);

constexpr std::string_view kNoChecksum = "0000000000000000";
constexpr std::size_t kChecksumAt = sizeof(std::uint64_t) + kSealed.size();

using ShortMetadata = std::map<std::string_view, std::string_view>;  // those of the header

void append_entry(std::string& out, const SafetensorsEntry& entry, std::uint64_t begin) {
  append_json(out, entry.name);
  out += ":{\"dtype\":";
  append_json(out, entry.dtype);
  out += ",\"shape\":[";
  for (std::size_t i = 0; i < entry.shape.size(); ++i) {
    if (i > 0) out += ',';
    out += text(entry.shape[i]);
  }
  out += text("],\"data_offsets\":[", begin, ",", begin + entry.bytes.size(), "]}");
}

// The bytes before the tensors: the header's length and the header, without a checksum yet.
std::string unsealed_start(const std::vector<SafetensorsEntry>& entries,
                           const ShortMetadata& metadata) {
  std::string out(sizeof(std::uint64_t), '\0');
  out += '{';
  if (metadata.contains(kSafetensorsChecksum)) {
    out.pop_back();
    out.append(kSealed).append(kNoChecksum).append("\"");
  } else if (!metadata.empty()) {
    out += "\"__metadata__\":{";
  }
  for (const auto& [key, value] : metadata) {
    if (key == kSafetensorsChecksum) continue;
    if (out.back() != '{') out += ',';
    append_json(out, key);
    out += ':';
    append_json(out, value);
  }
  if (!metadata.empty()) out += '}';
  std::uint64_t begin = 0;
  for (const SafetensorsEntry& entry : entries) {
    if (out.back() != '{') out += ',';
    append_entry(out, entry, begin);
    begin += entry.bytes.size();
  }
  out += '}';
  out.resize((out.size() + 7) / 8 * 8, ' ');
  const std::uint64_t length = out.size() - sizeof length;
  std::memcpy(out.data(), &length, sizeof length);
  return out;
}

void sort_entries(std::string_view op, std::vector<SafetensorsEntry>& entries) {
  std::ranges::sort(entries, {}, &SafetensorsEntry::name);
  const auto twice = std::ranges::adjacent_find(entries, {}, &SafetensorsEntry::name);
  if (twice != entries.end()) {
    fail(Errc::invalid_value, op,
         text("names: got '", twice->name, "' twice, expected each name once"));
  }
  require(!std::ranges::binary_search(entries, std::string("__metadata__"), {},
                                      &SafetensorsEntry::name),
          Errc::invalid_value, op, "names: got '__metadata__', which the format reserves");
  std::stable_sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) {
    return bits_of_type(a.dtype).value_or(0) > bits_of_type(b.dtype).value_or(0);
  });
}

// Makes a tensor of the longest metadata value; false if none is long enough to gain by that.
bool move_longest(ShortMetadata& metadata, std::vector<SafetensorsEntry>& entries) {
  constexpr std::size_t kShortest = 1024;
  const auto longest =
      std::ranges::max_element(metadata, {}, [](const auto& one) { return one.second.size(); });
  if (longest == metadata.end() || longest->second.size() < kShortest) return false;
  const auto bytes = std::as_bytes(std::span(longest->second));
  entries.push_back({text(kLongMetadata, longest->first), "U8", {std::ssize(bytes)}, bytes});
  metadata.erase(longest);
  return true;
}

// Puts the entries into their order and gives what comes before them, with its checksum. Entries
// that it adds point into `metadata`.
std::string start_of(std::string_view op, std::vector<SafetensorsEntry>& entries,
                     const SafetensorsMetadata& metadata) {
  ShortMetadata in_header(metadata.begin(), metadata.end());
  std::string start;
  std::size_t length = 0;
  do {
    sort_entries(op, entries);
    start = unsealed_start(entries, in_header);
    length = start.size() - sizeof(std::uint64_t);
  } while (length > kMaxHeader && move_longest(in_header, entries));
  if (metadata.contains(kSafetensorsChecksum)) {
    start.replace(kChecksumAt, kNoChecksum.size(),
                  safetensors_checksum(std::as_bytes(std::span(start)), entries));
  } else if (length > kMaxHeader) {
    fail(Errc::invalid_value, op,
         text("header: got ", length, " bytes for ", entries.size(), " tensors, expected at most ",
              kMaxHeader, " (save them in several files)"));
  }
  return start;
}

}  // namespace

std::uint64_t header_checksum(std::span<const std::byte> start) {
  const std::uint64_t sum = checksum_of(start.first(kChecksumAt), 0);
  return checksum_of(start.subspan(std::min(start.size(), kChecksumAt + kNoChecksum.size())), sum);
}

std::string safetensors_checksum(std::span<const std::byte> start,
                                 const std::vector<SafetensorsEntry>& entries) {
  std::uint64_t sum = header_checksum(start);
  for (const SafetensorsEntry& entry : entries) sum = checksum_of(entry.bytes, sum);
  return hex_digits(sum);
}

void write_safetensors(std::string_view op, const std::string& path,
                       std::vector<SafetensorsEntry> entries, const SafetensorsMetadata& metadata) {
  const std::string start = start_of(op, entries, metadata);
  std::vector<std::span<const std::byte>> parts{std::as_bytes(std::span(start))};
  for (const SafetensorsEntry& entry : entries) parts.push_back(entry.bytes);
  write_file(op, path, parts);
}

std::vector<std::byte> pack_safetensors(std::string_view op, std::vector<SafetensorsEntry> entries,
                                        const SafetensorsMetadata& metadata) {
  const std::string start = start_of(op, entries, metadata);
  const auto bytes = std::as_bytes(std::span(start));
  std::size_t size = bytes.size();
  for (const SafetensorsEntry& entry : entries) size += entry.bytes.size();
  std::vector<std::byte> out;
  out.reserve(size);
  out.insert(out.end(), bytes.begin(), bytes.end());
  for (const SafetensorsEntry& entry : entries) {
    out.insert(out.end(), entry.bytes.begin(), entry.bytes.end());
  }
  return out;
}

}  // namespace spiraltorch
