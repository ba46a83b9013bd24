#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/safetensors.hpp"

namespace spiraltorch {

/// Bits of an element, for the types that the format knows.
[[nodiscard]] inline std::optional<int> bits_of_type(std::string_view dtype) {
  constexpr std::array<std::pair<std::string_view, int>, 22> kTypes{{
      {"BOOL", 8},        {"F4", 4},          {"F6_E2M3", 6}, {"F6_E3M2", 6}, {"U8", 8},
      {"I8", 8},          {"F8_E5M2", 8},     {"F8_E4M3", 8}, {"F8_E8M0", 8}, {"I16", 16},
      {"U16", 16},        {"F16", 16},        {"BF16", 16},   {"I32", 32},    {"U32", 32},
      {"F32", 32},        {"C64", 64},        {"F64", 64},    {"I64", 64},    {"U64", 64},
      {"F8_E4M3FNUZ", 8}, {"F8_E5M2FNUZ", 8},
  }};
  for (const auto& [name, bits] : kTypes) {
    if (name == dtype) return bits;
  }
  return {};
}

/// How a header with a checksum begins. No other program puts a space there alone: where one wrote
/// the file, with our metadata but contents of its own, the checksum says nothing.
inline constexpr std::string_view kSealed = R"({"__metadata__":{"spiraltorch.checksum": ")";

/// The longest header that the format allows.
inline constexpr std::uint64_t kMaxHeader = 100'000'000;

/// A metadata value that the header has no room for is a U8 tensor, named by this and its key.
inline constexpr std::string_view kLongMetadata = "spiraltorch.metadata.";

/// The size of the number with which a file begins: the length of its header.
inline constexpr std::size_t kLengthBytes = 8;

/// A parsed header. Its entries have no bytes, and are in the order of their data, which has no
/// gaps.
struct SafetensorsLayout {
  SafetensorsFile file{};
  std::vector<std::uint64_t> sizes{};  ///< of the entries, in bytes
  bool has_checksum = false;
  bool has_long_metadata = false;
};

/// Returns how many bytes precede the tensors, or nothing if `first`, the beginning of a file of
/// this size, gives an invalid length. `first` should reach past `kSealed`.
[[nodiscard]] std::optional<std::uint64_t> start_of_tensors(std::span<const std::byte> first,
                                                            std::uint64_t file_size);
/// Parses the header with which `start` begins. Throws `FormatError`.
[[nodiscard]] SafetensorsLayout parse_layout(std::string_view op, const std::string& path,
                                             std::span<const std::byte> start,
                                             std::uint64_t file_size);
/// Throws `FormatError` unless `sum` is the checksum that the file's metadata have.
void compare_checksum(std::string_view op, const std::string& path, const SafetensorsFile& file,
                      const std::string& sum);

/// The seed of the first entry's checksum, for a file that begins with `start`.
[[nodiscard]] std::uint64_t header_checksum(std::span<const std::byte> start);
/// The checksum of a file that begins with `start` and goes on with these entries.
[[nodiscard]] std::string safetensors_checksum(std::span<const std::byte> start,
                                               const std::vector<SafetensorsEntry>& entries);

}  // namespace spiraltorch
