// Optimiser steps on the hyperboloid. They follow the rules of the ball (Bécigneul & Ganea 2019),
// and are composed from the operations of `Lorentz`, so they run on every device.
#pragma once

#include <optional>
#include <vector>

#include "runtime/calls/optim.hpp"
#include "spiraltorch/geometry/lorentz.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"

namespace spiraltorch::optim {

/// Transports tangent vectors from x to the origin, where their length is their Euclidean norm.
/// Computing the length at x, by the Minkowski product, would suffer cancellation.
[[nodiscard]] Tensor vectors_at_origin(const Lorentz& hyperboloid, const Tensor& x,
                                       const Tensor& v);

/// The step of one parameter. It is computed first and applied later, so that an optimiser can fail
/// before it changes anything.
class HyperboloidStep {
 public:
  /// `state` holds the parameter, then its optimiser state in the order of `ball_optim_step`. If
  /// `rows` is given, the gradient has only these rows.
  HyperboloidStep(const Lorentz& hyperboloid, const OptimStepCall& rule, Tensor gradient,
                  std::optional<IndexTensor> rows, std::vector<Tensor> state);

  /// The new rows of the state.
  [[nodiscard]] const std::vector<Tensor>& results() const noexcept { return after_; }
  [[nodiscard]] bool is_finite() const;
  /// Writes the new rows into the state.
  void apply();

 private:
  std::optional<IndexTensor> rows_;
  std::vector<Tensor> state_;
  std::vector<Tensor> after_;
};

}  // namespace spiraltorch::optim
