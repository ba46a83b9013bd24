// The random numbers of synthetic inputs.
#pragma once

#include <cstdint>
#include <numbers>

#include "classify/words.hpp"

namespace spiraltorch::classify {

/// A stream of random numbers, which depends only on its seed.
class Draws {
 public:
  explicit Draws(std::uint64_t seed = 0) : seed_(seed) {}

  [[nodiscard]] std::uint64_t bits() { return hashed(seed_, count_++); }
  /// Returns a uniform number in [0, 1).
  [[nodiscard]] double uniform() { return static_cast<double>(bits() >> 11) * 0x1p-53; }
  /// Returns a nearly normal number with mean 0 and variance 1.
  [[nodiscard]] float normal();

 private:
  std::uint64_t seed_, count_ = 0;
};

// The standardised sum of four uniform numbers (Irwin–Hall), which needs only one hash.
inline float Draws::normal() {
  const std::uint64_t all = bits();
  std::uint64_t sum = 0;
  for (int shift = 0; shift < 64; shift += 16) {
    sum += (all >> shift) & 0xFFFFU;
  }
  return (static_cast<float>(sum) / 0xFFFF - 2) * std::numbers::sqrt3_v<float>;
}

}  // namespace spiraltorch::classify
