// Copies of short rows, for which a call of memcpy costs more than the copy.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace spiraltorch::cpu {

/// Copies at least `chunk` floats in chunks of that size, of which the last may overlap.
template <std::int64_t chunk>
inline void copy_chunks(const float* from, std::int64_t cols, float* to) {
  for (std::int64_t j = 0; j < cols; j += chunk) {
    const std::int64_t at = std::min(j, cols - chunk);
    std::memcpy(to + at, from + at, chunk * sizeof(float));
  }
}

/// Copies a row of at least one float to other memory.
inline void copy_row(const float* from, std::int64_t cols, float* to) {
  if (cols == 1) {
    *to = *from;
  } else if (cols < 8) {
    copy_chunks<2>(from, cols, to);
  } else if (cols <= 32) {
    copy_chunks<8>(from, cols, to);
  } else {
    std::copy_n(from, cols, to);
  }
}

}  // namespace spiraltorch::cpu
