#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// A named array of a safetensors file: its type as the format spells it ("F32"), its bytes
/// little-endian and contiguous.
struct SafetensorsEntry {
  std::string name;
  std::string dtype;
  std::vector<std::int64_t> shape;
  std::span<const std::byte> bytes;
};

/// Texts by their keys, as the file's "__metadata__" has them.
using SafetensorsMetadata = std::map<std::string, std::string>;

/// Where metadata have this key, `write_safetensors` puts a checksum there, whatever its value was,
/// and reading compares it: XXH64 of the bytes before its 16 digits, of those between them and the
/// tensors, and of each tensor's, with the former result as the seed. Files that other programs
/// wrote with the same metadata are not compared.
inline constexpr const char* kSafetensorsChecksum = "spiraltorch.checksum";

/// A file read whole: entries point into `storage`, or into `mapped`, in the order of their bytes.
struct SafetensorsFile {
  SafetensorsMetadata metadata{};
  std::vector<SafetensorsEntry> entries{};
  std::shared_ptr<const std::vector<std::byte>> storage{};
  std::shared_ptr<const void> mapped{};  ///< of `map_safetensors`
};

/// Checks everything that the format demands (huggingface/safetensors, format 0.4): `FormatError`
/// naming path, entry and reason. `op` and `path` are for messages.
[[nodiscard]] SPIRALTORCH_API SafetensorsFile parse_safetensors(std::string_view op,
                                                                const std::string& path,
                                                                std::vector<std::byte> bytes);
/// The same from a file; `io` where it cannot be read.
[[nodiscard]] SPIRALTORCH_API SafetensorsFile read_safetensors(std::string_view op,
                                                               const std::string& path);
[[nodiscard]] SPIRALTORCH_API SafetensorsFile read_safetensors(const std::string& path);
/// The same as memory that the system reads when it is looked at, and that processes share. Who
/// cuts the file meanwhile ends them; it may be replaced. What can't be mapped so is read.
[[nodiscard]] SPIRALTORCH_API SafetensorsFile map_safetensors(std::string_view op,
                                                              const std::string& path);

/// Writes the canonical form: JSON without spaces, metadata first with sorted keys, tensors by
/// element size (descending) and name, contiguous, the header padded to a multiple of 8. Equal
/// contents give equal files. Atomic as `write_file` is. `invalid_value` for names given twice.
SPIRALTORCH_API void write_safetensors(std::string_view op, const std::string& path,
                                       std::vector<SafetensorsEntry> entries,
                                       const SafetensorsMetadata& metadata);

/// The same bytes in memory.
[[nodiscard]] SPIRALTORCH_API std::vector<std::byte> pack_safetensors(
    std::string_view op, std::vector<SafetensorsEntry> entries,
    const SafetensorsMetadata& metadata);

/// Writes a fresh temporary file beside the target, flushes it to disk and renames it over the
/// target, so that a reader sees the former content or the whole new one. `io` otherwise: the
/// temporary file is removed, the target untouched; what a killed process left is removed by the
/// next call for the same path. Links, access rights and, as far as the system lets, the owner
/// stay; another hard link keeps the former content. What cannot be replaced is written to: pipes,
/// devices, a file that is mounted by itself or whose folder takes no other (once there is room for
/// all of it). `invalid_value` for a path with a NUL.
SPIRALTORCH_API void write_file(std::string_view op, const std::string& path,
                                std::span<const std::span<const std::byte>> parts);

/// Takes the next bytes of a file.
using PutBytes = std::function<void(std::span<const std::byte>)>;
/// Gives a file's bytes from the first to the last; may be called again, for the same ones.
using ProduceBytes = std::function<void(const PutBytes&)>;

/// The same for bytes that need not be in memory at once.
SPIRALTORCH_API void write_file(std::string_view op, const std::string& path,
                                const ProduceBytes& produce);

}  // namespace spiraltorch
