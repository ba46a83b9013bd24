#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/safetensors.hpp"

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

/// The checksum of a file that begins with `start` and goes on with these entries.
[[nodiscard]] std::string safetensors_checksum(std::span<const std::byte> start,
                                               const std::vector<SafetensorsEntry>& entries);

}  // namespace spiraltorch
