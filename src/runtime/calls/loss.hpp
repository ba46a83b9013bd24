// The arguments of the loss kernels.
#pragma once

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

}  // namespace spiraltorch
