// The arguments of the kernels that slice tensors.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `slice`
struct SliceCall {
  std::int64_t row0 = 0;
  std::int64_t row_step = 1;
  std::int64_t col0 = 0;
  std::int64_t col_step = 1;

  auto fields() { return std::tie(row0, row_step, col0, col_step); }
};

/// `slice_assign`
struct SliceAssignCall {
  std::int64_t row0 = 0;
  std::int64_t row_step = 1;
  std::int64_t rows = 0;
  std::int64_t col0 = 0;
  std::int64_t col_step = 1;
  std::int64_t cols = 0;
  bool accumulate = false;  ///< adds to the block instead of replacing it

  auto fields() { return std::tie(row0, row_step, rows, col0, col_step, cols, accumulate); }
};

}  // namespace spiraltorch
