// The arguments of the kernels of the Lorentz model.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"
#include "runtime/lorentz_op.hpp"

namespace spiraltorch {

/// `lorentz_rows`
struct LorentzRowsCall {
  double kappa = 1.0;
  LorentzOp op = LorentzOp::project;

  auto fields() { return std::tie(kappa, op); }
};

/// `lorentz_rows_grad`
struct LorentzRowsGradCall {
  double kappa = 1.0;
  LorentzOp op = LorentzOp::project;
  std::int64_t wanted = 0;  ///< bit k requests the gradient with respect to operand k

  auto fields() { return std::tie(kappa, op, wanted); }
};

}  // namespace spiraltorch
