// Elementwise functions that are evaluated in double and rounded once, in one version per
// instruction set.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// Contiguous elements; `out` may be x.
struct WideRun {
  const float* x;
  const float* factors;  ///< a multiplier for each result, or null
  float* out;
  std::int64_t n;
};

struct WideFunctionsTable {
  /// sin(x + phase·π), for a phase of 0 or ½.
  void (*sine)(const WideRun& run, double phase);
  /// scale·x^exponent.
  void (*power)(const WideRun& run, double exponent, double scale);
};

[[nodiscard]] const WideFunctionsTable& wide_functions_table();

}  // namespace spiraltorch::cpu
