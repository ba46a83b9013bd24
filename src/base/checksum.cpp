#include "base/checksum.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

namespace spiraltorch {
namespace {

// The five primes of the specification.
constexpr std::uint64_t kPrime1 = 0x9E3779B185EBCA87U, kPrime2 = 0xC2B2AE3D27D4EB4FU,
                        kPrime3 = 0x165667B19E3779F9U, kPrime4 = 0x85EBCA77C2B2AE63U,
                        kPrime5 = 0x27D4EB2F165667C5U;

constexpr std::size_t kPrefetchedBytes = 4096;  // hardware prefetch stops at page boundaries

template <class T>
std::uint64_t read(const std::byte* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

std::uint64_t round(std::uint64_t lane, std::uint64_t input) {
  return std::rotl(lane + input * kPrime2, 31) * kPrime1;
}

// Hashes the remaining bytes, fewer than 32, and applies the final mixing.
std::uint64_t finished(std::uint64_t sum, const std::byte* at, std::size_t left) {
  for (; left >= 8; at += 8, left -= 8) {
    sum = std::rotl(sum ^ round(0, read<std::uint64_t>(at)), 27) * kPrime1 + kPrime4;
  }
  if (left >= 4) {
    sum = std::rotl(sum ^ (read<std::uint32_t>(at) * kPrime1), 23) * kPrime2 + kPrime3;
    at += 4;
    left -= 4;
  }
  for (; left > 0; ++at, --left) {
    sum = std::rotl(sum ^ (read<std::uint8_t>(at) * kPrime5), 11) * kPrime1;
  }
  sum = (sum ^ (sum >> 33)) * kPrime2;
  sum = (sum ^ (sum >> 29)) * kPrime3;
  return sum ^ (sum >> 32);
}

}  // namespace

RunningChecksum::RunningChecksum(std::uint64_t seed)
    : seed_(seed), lanes_{seed + kPrime1 + kPrime2, seed + kPrime2, seed, seed - kPrime1} {}

void RunningChecksum::add(std::span<const std::byte> piece) {
  const std::byte* at = piece.data();
  std::size_t left = piece.size();
  std::array<std::uint64_t, 4> lanes = lanes_;
  for (; left >= 32; left -= 32, at += 32) {  // unrolled, so that the lanes stay in registers
    __builtin_prefetch(at + std::min(left, kPrefetchedBytes));
    lanes = {round(lanes[0], read<std::uint64_t>(at)), round(lanes[1], read<std::uint64_t>(at + 8)),
             round(lanes[2], read<std::uint64_t>(at + 16)),
             round(lanes[3], read<std::uint64_t>(at + 24))};
  }
  lanes_ = lanes;
  std::copy_n(at, left, rest_.begin());
  size_ += piece.size();
}

std::uint64_t RunningChecksum::value() const {
  const auto left = static_cast<std::size_t>(size_ % 32);
  if (size_ < 32) return finished(seed_ + kPrime5 + size_, rest_.data(), left);
  std::uint64_t sum = std::rotl(lanes_[0], 1) + std::rotl(lanes_[1], 7) + std::rotl(lanes_[2], 12) +
                      std::rotl(lanes_[3], 18);
  for (const std::uint64_t lane : lanes_) sum = (sum ^ round(0, lane)) * kPrime1 + kPrime4;
  return finished(sum + size_, rest_.data(), left);
}

std::uint64_t checksum_of(std::span<const std::byte> bytes, std::uint64_t seed) {
  if (bytes.size() < 32) return finished(seed + kPrime5 + bytes.size(), bytes.data(), bytes.size());
  RunningChecksum sum(seed);
  sum.add(bytes);
  return sum.value();
}

std::string hex_digits(std::uint64_t number, std::size_t digits) {
  std::string out(digits, '0');
  for (auto digit = out.rbegin(); digit != out.rend(); ++digit, number >>= 4) {
    *digit = "0123456789abcdef"[number & 15U];
  }
  return out;
}

}  // namespace spiraltorch
