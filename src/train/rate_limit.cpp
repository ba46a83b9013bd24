#include "train/rate_limit.hpp"

#include <algorithm>

namespace spiraltorch::train {
namespace {

// At this ratio, a step along one direction of a quadratic loss ends at its minimum.
constexpr double kLongRatio = kUnstableRatio / 2;

// Steps below this ratio suggest that the data which needed a lower rate have passed. They do not
// prove it, so each doubling that has to be undone multiplies the wait for the next one.
constexpr double kShortRatio = 0.1;

// Returns four times a wait, without overflow.
std::int64_t longer_than(std::int64_t steps) { return 4 * std::min(steps, std::int64_t{1} << 40); }

// The squares of a smaller loss may have been rounded to 0 in float32, so its ratio proves nothing.
constexpr double kLeastReliableLoss = 1e-30;

bool is_owner(const std::weak_ptr<detail::TensorImpl>& owner, const nn::Parameter& parameter) {
  return owner.lock() == parameter.impl();
}

}  // namespace

double RateLimit::fraction_of(double scheduled_factor) const noexcept {
  return factor && *factor < scheduled_factor ? *factor / scheduled_factor : 1.0;
}

// The end of a trial shortens the wait.
std::int64_t RateLimit::steps_until_doubling() const noexcept {
  const std::int64_t remaining = patience - short_steps;
  return trial_steps > 0 ? std::min(remaining, trial_steps) : remaining;
}

double RateLimit::record(const ScheduledStep& step) noexcept {
  const bool is_reliable = step.loss > kLeastReliableLoss;
  const double fraction = fraction_of(step.factor);
  const double ratio = is_reliable ? fraction * step.decrease / step.loss : 0.0;
  was_long = ratio > kLongRatio;

  // A doubling has succeeded if no halving follows within its trial.
  if (trial_steps > 0 && --trial_steps == 0) patience = kLeastPatience;

  // A run of short steps undoes one halving.
  short_steps = is_reliable && fraction < 1.0 && ratio < kShortRatio ? short_steps + 1 : 0;
  if (factor && short_steps >= patience) {
    *factor *= 2;
    short_steps = 0;
    trial_steps = longer_than(patience);
  }
  return ratio;
}

double RateLimit::admit(const ScheduledStep& step) noexcept {
  const bool follows_long_step = was_long;
  const double fraction = fraction_of(step.factor);
  const double ratio = record(step);
  if (!(ratio > kUnstableRatio)) return fraction;

  // Two long steps in a row show that no single outlier is the cause.
  if (follows_long_step) {
    factor = step.factor * fraction / 2;

    // The doubling is not the cause if the step would have been unstable without it.
    if (trial_steps > 0 && ratio <= 2 * kUnstableRatio) {
      patience = longer_than(patience);
      trial_steps = 0;
    }
  }
  return fraction * kLongRatio / ratio;
}

RateLimit RateLimiter::of(std::span<const nn::Parameter> trained) const {
  return std::ranges::equal(owners_, trained, is_owner) ? limit_ : RateLimit{};
}

void RateLimiter::set(std::span<const nn::Parameter> trained, const RateLimit& limit) {
  limit_ = limit;
  owners_.clear();
  if (!limit.factor && !limit.was_long) return;
  for (const nn::Parameter& parameter : trained) owners_.emplace_back(parameter.impl());
}

std::optional<StoredRateLimit> RateLimiter::stored(const nn::NamedParameters& all) const {
  if (!is_enabled_) return {};
  StoredRateLimit out{.limit = limit_};
  for (const auto& owner : owners_) {
    const auto found =
        std::ranges::find_if(all, [&](const auto& entry) { return is_owner(owner, entry.second); });
    if (found == all.end()) return StoredRateLimit{};  // the limit is another module's
    out.parameters.push_back(found->first);
  }
  return out;
}

void RateLimiter::restore(const std::optional<StoredRateLimit>& stored,
                          const nn::NamedParameters& all) {
  is_enabled_ = stored.has_value();
  const StoredRateLimit state = stored.value_or(StoredRateLimit{});
  std::vector<nn::Parameter> trained;
  for (const auto& [name, parameter] : all) {
    if (std::ranges::count(state.parameters, name) > 0) trained.push_back(parameter);
  }
  set(trained, trained.empty() ? RateLimit{} : state.limit);
}

}  // namespace spiraltorch::train
