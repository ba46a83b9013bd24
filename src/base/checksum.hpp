// Checksums of stored files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace spiraltorch {

/// The XXH64 hash (Yann Collet, "xxHash fast digest algorithm", 0.1.1), which runs at memory speed.
[[nodiscard]] std::uint64_t checksum_of(std::span<const std::byte> bytes, std::uint64_t seed);
[[nodiscard]] inline std::uint64_t checksum_of(std::string_view text, std::uint64_t seed = 0) {
  return checksum_of(std::as_bytes(std::span(text)), seed);
}

/// Computes `checksum_of` for bytes that arrive in pieces.
class RunningChecksum {
 public:
  explicit RunningChecksum(std::uint64_t seed);
  ~RunningChecksum();
  RunningChecksum(const RunningChecksum&) = delete;
  RunningChecksum& operator=(const RunningChecksum&) = delete;

  void add(std::span<const std::byte> piece);
  [[nodiscard]] std::uint64_t value() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

/// Returns the number's lowest `digits` hexadecimal digits, most significant first.
[[nodiscard]] std::string hex_digits(std::uint64_t number, std::size_t digits = 16);

}  // namespace spiraltorch
