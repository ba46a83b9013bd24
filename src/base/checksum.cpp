#include "base/checksum.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace spiraltorch {

struct RunningChecksum::State : XXH64_state_t {};

RunningChecksum::RunningChecksum(std::uint64_t seed) : state_(std::make_unique<State>()) {
  XXH64_reset(state_.get(), seed);
}

RunningChecksum::~RunningChecksum() = default;

void RunningChecksum::add(std::span<const std::byte> piece) {
  XXH64_update(state_.get(), piece.data(), piece.size());
}

std::uint64_t RunningChecksum::value() const { return XXH64_digest(state_.get()); }

std::uint64_t checksum_of(std::span<const std::byte> bytes, std::uint64_t seed) {
  return XXH64(bytes.data(), bytes.size(), seed);
}

std::string hex_digits(std::uint64_t number, std::size_t digits) {
  std::string out(digits, '0');
  for (auto digit = out.rbegin(); digit != out.rend(); ++digit, number >>= 4) {
    *digit = "0123456789abcdef"[number & 15U];
  }
  return out;
}

}  // namespace spiraltorch
