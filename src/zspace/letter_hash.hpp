#pragma once

#include <cstdint>

// Hashes of character n-grams. Stored models depend on every constant here.
namespace spiraltorch::zspace {

/// FNV-1a (Fowler, Noll, Vo) over code points.
inline constexpr std::uint64_t kBasis = 0xCBF29CE484222325U;
inline constexpr std::uint64_t kPrime = 0x100000001B3U;

/// The finaliser of MurmurHash3 (Appleby), after which every bit depends on every character.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t x) noexcept {
  x = (x ^ x >> 33) * 0xFF51AFD7ED558CCDU;
  x = (x ^ x >> 33) * 0xC4CEB9FE1A85EC53U;
  return x ^ x >> 33;
}

}  // namespace spiraltorch::zspace
