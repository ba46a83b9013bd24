#include "train/direction.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "train/loss_scores.hpp"
#include "train/metric_inputs.hpp"

namespace spiraltorch::train {
namespace {

// An error may have a small constant that keeps a root or a quotient finite.
constexpr double kNearZero = 1e-3;

// Returns the targets in the shape of the output, with class numbers as one-hot rows.
std::optional<Tensor> targets_shaped_like(const Tensor& output, const Tensor& target) {
  if (target.shape() == output.shape()) return target.detach().clone();
  if (target.shape() != Shape{output.rows(), 1}) return {};
  const std::vector<float> classes = target.data();
  const auto is_class = [&](auto row, auto col) {
    return classes[static_cast<std::size_t>(row)] == static_cast<float>(col);
  };
  return Tensor::from_fn(output.rows(), output.cols(), is_class).to(output.device());
}

// Returns the output with which the model would be right for every row, if that is known.
std::optional<Tensor> perfect_output(const nn::Loss& loss, const Tensor& output,
                                     const Tensor& target, Scores scores) {
  constexpr double kSureLogit = 16;  // its probability is 1 − 10⁻⁷, which float32 can tell from 1
  auto out = targets_shaped_like(output, target);
  if (!out) return {};
  if ((takes_logits(loss) || target.shape() != output.shape()) && scores != Scores::probabilities) {
    out = (scores == Scores::log_probabilities ? *out - 1.0 : *out * 2.0 - 1.0) * kSureLogit;
  }

  // Other losses may read the output as a distance or a variance, so they must confirm it.
  if (!takes_logits(loss) && !(std::abs(loss(*out, target).item()) <= kNearZero)) return {};
  return out;
}

// Returns whether `action` succeeded. A score may be undefined for a perfect prediction, as the
// signal-to-noise ratio is.
template <class Action>
bool succeeds(const Action& action) {
  try {
    action();
    return true;
  } catch (const std::exception&) {
    check_interrupt();
    return false;
  }
}

}  // namespace

Direction::Direction(const FitOptions& options, const nn::Loss& loss) : loss_(loss) {
  const auto& early = options.early_stopping;
  if (early && early->mode == MonitorMode::max) kind_ = Kind::max;
  if (!early || early->mode != MonitorMode::automatic || early->monitor.empty()) return;

  const Metric& metric = **std::ranges::find(options.metrics, early->monitor, &Metric::name);
  if (metric.states_direction()) {
    kind_ = metric.higher_is_better() ? Kind::max : Kind::min;
  } else {
    kind_ = Kind::unknown;
    name_ = early->monitor;
    monitored_ = &metric;
    perfect_ = metric.fresh();
  }
}

void Direction::add(const Tensor& output, const Batch& batch, Scores scores) {
  if (perfect_ == nullptr) return;
  std::optional<Tensor> perfect;
  succeeds([&] { perfect = perfect_output(loss_, output, batch.target, scores); });
  if (!perfect) {
    doubt_ = "it states no direction, and the perfect prediction for this loss is unknown";
  }
  if (!perfect || !succeeds([&] { perfect_->update(*perfect, batch); })) perfect_.reset();
}

std::string Direction::decide(double value) {
  // An error at its best and a score at its worst are both 0, and cost nothing in any direction.
  if (value == 0) {
    perfect_ = monitored_->fresh();
    doubt_.clear();
    return {};
  }

  const std::unique_ptr<Metric> metric = std::move(perfect_);
  double best = std::numeric_limits<double>::quiet_NaN();
  if (metric != nullptr) succeeds([&] { best = metric->value(); });

  if (std::abs(best) <= kNearZero * std::abs(value)) {
    kind_ = Kind::nearest_to_zero;
    return {};
  }

  // A score can be low for the perfect prediction, if it reads outputs otherwise than the loss.
  kind_ = Kind::max;
  if (best < value - kNearZero * std::abs(value)) {
    doubt_ = "a perfect prediction gives a lower value than the model's";
  }
  if (doubt_.empty()) return {};
  return text("[fit] early stopping maximises '", shown(name_), "', although ", doubt_,
              ". Give EarlyStopping the mode 'min' or 'max'");
}

double Direction::cost(double value) const {
  if (kind_ == Kind::nearest_to_zero) return std::abs(value);
  return kind_ == Kind::min ? value : -value;
}

bool Direction::may_cost(double value, double stored) const {
  return cost(value) == stored || (!is_known() && std::abs(value) == stored);
}

}  // namespace spiraltorch::train
