// The arguments of the kernels for masks, indices and complex quotients.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// The outcomes for which `compare` is true: bit 0 for less, bit 1 for equal, bit 2 for greater,
/// and bit 3 if an operand is NaN.
enum class Relation : std::uint8_t {
  less = 1,
  equal = 2,
  less_equal = 3,
  greater = 4,
  greater_equal = 6,
  not_equal = 13
};

/// `convert`
struct ConvertCall {
  std::int64_t first = 0;  ///< the position of the input's element (0, 0) in its buffer
  bool checked = false;    ///< whether elements must be integers from `low` to `high`
  std::int32_t low = 0;
  std::int32_t high = 0;
  std::int32_t substitute = 0;  ///< the result for an element that fails the check

  auto fields() { return std::tie(first, checked, low, high, substitute); }
};

/// `flat_positions`
struct FlatPositionsCall {
  std::int64_t row_step = 0;
  std::int64_t col_step = 0;
  std::int64_t index_step = 0;

  auto fields() { return std::tie(row_step, col_step, index_step); }
};

/// `complex_div`
struct ComplexDivCall {
  double real = 0.0;  ///< this and `imag` give the second number if there is only one operand
  double imag = 0.0;
  bool reversed = false;  ///< whether the second number is divided by the first

  auto fields() { return std::tie(real, imag, reversed); }
};

}  // namespace spiraltorch
