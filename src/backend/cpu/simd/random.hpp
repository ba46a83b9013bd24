// Random numbers of the tensors' stream, in one version per instruction set.
#pragma once

#include <cstdint>

#include "spiraltorch/base/philox.hpp"

namespace spiraltorch::cpu {

/// Each function writes n numbers, four per block from `first` on. All versions are bit-identical.
struct RandomTable {
  /// `uniform_from_word` of each word.
  void (*uniform)(PhiloxState first, float* out, std::int64_t n);
  /// `normals_from_words` of each pair of words, rounded to float32.
  void (*normal)(PhiloxState first, float* out, std::int64_t n);
};

[[nodiscard]] const RandomTable& random_table();

}  // namespace spiraltorch::cpu
