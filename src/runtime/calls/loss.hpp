// The arguments of the loss kernels.
#pragma once

#include <cstdint>
#include <limits>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `logistic_loss`
struct LogisticLossCall {
  double slope = 0.0;
  double shift = 0.0;
  double low = 0.0;
  double high = 0.0;
  bool checked = false;  ///< invalid predictions and targets give NaN

  auto fields() { return std::tie(slope, shift, low, high, checked); }
};

/// `cross_entropy`
struct CrossEntropyCall {
  double smoothing = 0.0;
  /// Rows of this class are left out. NaN equals no class.
  double ignored = std::numeric_limits<double>::quiet_NaN();
  bool weighs_rows = false;     ///< whether the third operand holds the rows' weights
  bool weighs_classes = false;  ///< whether the last operand holds the classes' weights

  auto fields() { return std::tie(smoothing, ignored, weighs_rows, weighs_classes); }
};

/// The losses that are a mean over entries.
enum class EntryLoss : std::uint8_t { squared, absolute, huber, logistic };

/// `entry_loss`
struct EntryLossCall {
  double slope = 1.0;  ///< this and the next three are those of `logistic_loss`
  double shift = 0.0;
  double low = 0.0;
  double high = 1.0;
  double delta = 1.0;  ///< the threshold of Huber's loss
  EntryLoss kind = EntryLoss::squared;

  auto fields() { return std::tie(slope, shift, low, high, delta, kind); }
};

}  // namespace spiraltorch
