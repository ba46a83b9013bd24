// The lengths of default steps.
#pragma once

#include <cstdint>
#include <optional>

#include "spiraltorch/zspace/hypergrad.hpp"
#include "zspace/gradient_sums.hpp"

namespace spiraltorch::train {

/// Small parameters, such as biases that start at 0, count as having entries of this size.
inline constexpr double kLeastEntry = 0.05;

/// What the steps of all parameters of a model share.
struct Pace {
  double unit = 1.0;   ///< of the loss, by which the gradients are divided
  double share = 1.0;  ///< multiplies the steps
  double floor = 1.0;  ///< multiplies the least step of trained weights in a further fit
  /// The factor that sample weights gave the gradients. It multiplies the steps too, so the rules
  /// that shorten long steps do not count it.
  double weight = 1.0;
  std::int64_t loaded = 0;       ///< the number of parameters for which `is_loaded` holds
  std::optional<double> loss{};  ///< its size in its unit; a loop of the user's own gives none
  /// The cap counts the loss as at least this. A regression's loss shows how much is left to gain.
  double least_loss = 1.0;
};

/// Returns whether the tape's parameter was trained before the present fit.
[[nodiscard]] bool is_loaded(const Hypergrad& tape);

struct BoundedRate {
  double rate = 0.0;               ///< multiplies the gradient as it was measured
  double relative_gradient = 0.0;  ///< its length in the unit, as a fraction of the parameter's
};

/// What is known of a parameter of the exit.
struct Role {
  bool is_near_optimum = false;  ///< so that small gradients do not lengthen its steps
  /// How far its columns' effects cancel each other, from 0 to 1. Only for a squared error.
  double cancellation = 0.0;
};

/// Returns the rate for a gradient with these sums, which is to be divided by `unit`.
[[nodiscard]] BoundedRate bounded_rate(const Hypergrad& tape, const detail::RowSums& sums,
                                       double unit, const Pace& pace, Role role = {});

/// Returns the rate for a table whose rows' directions have at most the length 1. `size` is a
/// typical row's norm, and `slope` the directions' product with the gradient. The rows' sums cover
/// `steps` earlier steps.
[[nodiscard]] double table_rate(const Hypergrad& tape, double size, std::int64_t steps,
                                double slope, const Pace& pace);

/// Squares are summed in float32. So a gradient is divided by an extreme unit before it is
/// measured, and it is shrunk if its squares overflow.
[[nodiscard]] inline bool is_extreme_unit(double unit) { return unit < 1e-9 || unit > 1e15; }
inline constexpr double kShrinkOfHugeGradient = 0x1p-66;

}  // namespace spiraltorch::train
