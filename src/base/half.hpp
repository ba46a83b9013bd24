#pragma once

#include <bit>
#include <cstdint>
#include <limits>

namespace spiraltorch {

/// The number that the bits of an IEEE 754 half stand for.
[[nodiscard]] inline double half_value(std::uint16_t half) noexcept {
  // Masks select the case. With conditions on floats, compilers do not convert several at once.
  const auto mask = [](bool condition) { return 0U - static_cast<std::uint32_t>(condition); };
  constexpr std::uint32_t kExponent = 0x1FU << 23, kBias = (127U - 15U) << 23, kStep = 1U << 23;
  const std::uint32_t magnitude = (half & 0x7FFFU) << 13;
  const std::uint32_t is_subnormal = mask((magnitude & kExponent) == 0);
  const std::uint32_t is_special = mask((magnitude & kExponent) == kExponent);

  // A second bias fills the exponent of infinity and NaN. A subnormal number is read with the
  // leading 1 of the least normal exponent, which is then subtracted.
  const std::uint32_t bits = magnitude + kBias + (is_special & kBias) + (is_subnormal & kStep);
  const float value =
      std::bit_cast<float>(bits) - std::bit_cast<float>(is_subnormal & (kBias + kStep));
  return std::bit_cast<float>(std::bit_cast<std::uint32_t>(value) | (half & 0x8000U) << 16);
}

}  // namespace spiraltorch
