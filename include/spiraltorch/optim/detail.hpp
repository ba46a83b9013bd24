// The optimisers' kernel, for bindings to other tensor libraries.
#pragma once

#include <span>

#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/kernel.hpp"

/// The optimisers' kernel for libraries that hold the state themselves. Not part of the stable API.
namespace spiraltorch::detail {

/// Takes optimiser step number `count` (from 1) in place, with one kernel launch. `changed` holds
/// the points, followed by the state that the rule uses, in this order: the momentum or first
/// moment, the (r,1) second moment, and its running maximum. The caller checks shapes and devices.
SPIRALTORCH_API void step_on_ball(optim::Rule rule, const optim::ParamGroup& settings, double count,
                                  const PoincareBall& ball, const KernelOperand& gradient,
                                  std::span<const KernelOperand> changed);

}  // namespace spiraltorch::detail
