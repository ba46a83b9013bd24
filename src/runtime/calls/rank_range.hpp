// The arguments of the kernels that select by range and split into bands.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `range_count` `range_emit`
struct RangeCall {
  double low = 0.0;  ///< `low` and `high` are float32 values
  double high = 0.0;
  std::int64_t piece = 1;  ///< columns counted at a time

  auto fields() { return std::tie(low, high, piece); }
};

/// `band_split`
struct BandSplitCall {
  double tolerance = 0.0;
  std::int64_t above = 0;
  std::int64_t beneath = 0;

  auto fields() { return std::tie(tolerance, above, beneath); }
};

/// `band_scale`: a weight for each band
struct BandScaleCall {
  double above = 0.0;
  double here = 0.0;
  double beneath = 0.0;

  auto fields() { return std::tie(above, here, beneath); }
};

}  // namespace spiraltorch
