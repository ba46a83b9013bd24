// The disk cache of compiled GPU kernels: one file each, with a checksum, in the folder "kernels"
// of the user's cache. The least recently used files are evicted when the cache exceeds its size.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace spiraltorch::rtc {

inline constexpr std::uint64_t kDiskCacheBytes = std::uint64_t{256} << 20U;  ///< bytes of all files

/// Returns the file name: a 32-digit hash of everything that the code depends on. `gpu` includes
/// the driver's version, and `compiler` includes the options.
[[nodiscard]] std::string cache_key(std::string_view text, std::string_view gpu,
                                    std::string_view compiler);

/// Returns the cached code, or nothing if the file is missing or damaged.
[[nodiscard]] std::optional<std::string> load_cached(const std::string& name);

/// Stores the code, and evicts the least recently used files beyond `max_bytes` bytes. A folder
/// that cannot be written is no error: the next process compiles again.
void store_cached(const std::string& name, std::string_view code,
                  std::uint64_t max_bytes = kDiskCacheBytes) noexcept;

}  // namespace spiraltorch::rtc
