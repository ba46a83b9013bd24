// The rule that keeps plain SGD steps at the default learning rate stable for the mean squared
// error. src/train/README.md has its formula.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::train {

/// A loss f >= 0 with the curvature L has |g|² <= 2·L·f (Loizou et al. 2021). So a ratio
/// rate·|g|²/f above this value proves that the rate exceeds 2/L, where a step is unstable.
inline constexpr double kUnstableRatio = 4;

/// The number of short steps after which a halved rate is doubled, until a doubling fails.
inline constexpr std::int64_t kLeastPatience = 16;

/// What the rule needs to know of a step at the scheduled learning rates.
struct ScheduledStep {
  double factor = 1.0;    ///< the scheduled rate as a multiple of the default one
  double decrease = 0.0;  ///< rate·|g|², by which the step lowers the loss to first order
  double loss = 0.0;
};

/// The rule's state.
struct RateLimit {
  /// The highest learning rate, as a multiple of the default one. Unset until a rate is halved.
  std::optional<double> factor{};
  bool was_long = false;         ///< whether the last step had more than half the unstable ratio
  std::int64_t short_steps = 0;  ///< limited steps in a row that were far from unstable
  std::int64_t patience =
      kLeastPatience;            ///< the number of such steps after which the rate is doubled
  std::int64_t trial_steps = 0;  ///< remaining steps in which a halving undoes the last doubling

  /// Returns the fraction of a scheduled rate that the limit allows.
  [[nodiscard]] double fraction_of(double scheduled_factor) const noexcept;
  /// Returns the fewest steps after which the rate may be doubled.
  [[nodiscard]] std::int64_t steps_until_doubling() const noexcept;
  /// Records a step at the allowed rate, and may double the rate of later ones. Returns the step's
  /// ratio rate·|g|²/f.
  double record(const ScheduledStep& step) noexcept;
  /// Records a step, and may halve the rate. Returns the fraction of the step that is to be taken.
  double admit(const ScheduledStep& step) noexcept;
};

/// A limit in a checkpoint, with the names of the parameters that it belongs to.
struct StoredRateLimit {
  RateLimit limit{};
  std::vector<std::string> parameters{};
};

/// Keeps a trainer's limit for as long as the same parameters are trained.
class RateLimiter {
 public:
  /// False after resuming a checkpoint of a release without the rule.
  [[nodiscard]] bool is_enabled() const noexcept { return is_enabled_; }
  /// Returns the limit of these parameters, which is the initial one unless `set` got them last.
  [[nodiscard]] RateLimit of(std::span<const nn::Parameter> trained) const;
  void set(std::span<const nn::Parameter> trained, const RateLimit& limit);

  /// Returns the state for a checkpoint of these parameters, or nothing if the rule is disabled.
  [[nodiscard]] std::optional<StoredRateLimit> stored(const nn::NamedParameters& all) const;
  void restore(const std::optional<StoredRateLimit>& stored, const nn::NamedParameters& all);

 private:
  bool is_enabled_ = true;
  RateLimit limit_;
  // An address would not do, because a new layer may get that of the layer that it replaces.
  std::vector<std::weak_ptr<detail::TensorImpl>> owners_;
};

}  // namespace spiraltorch::train
