#include "train/default_step/options.hpp"

#include <algorithm>

#include "base/type.hpp"
#include "nn/parameter_history.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::train {
namespace {

constexpr double kLargeValue = 10;  // standardised data hardly reach it

}  // namespace

bool takes_default_step(const TrainerOptions& options) {
  return options.optimizer == nullptr && options.default_step && !options.clip_norm;
}

bool uses_hidden_tapes(const TrainerOptions& options) {
  return takes_default_step(options) && !options.fallback_learning_rate;
}

double rate_without_tape(const TrainerOptions& options, double fallback_rate) {
  if (!uses_hidden_tapes(options)) return fallback_rate;
  return options.hyper_learning_rate * (fallback_rate / kFallbackRate);
}

void forget_recent_steps(const nn::Module& module) {
  for (const nn::Parameter& parameter : module.parameters()) {
    if (const auto tape = nn::step_tape(parameter)) {
      detail::TapeUse use = detail::use_of(*tape);
      use.recent_steps = 0;
      detail::set_use(*tape, use);
      nn::Coordinates coordinates = nn::coordinates_of(parameter);
      if (coordinates.is_young && tape->step_count() > 0) {
        coordinates.is_young = false;
        nn::set_coordinates(parameter, std::move(coordinates));
      }
    }
  }
}

// The default step keeps such a run from diverging, but its ReLUs often die in the first steps.
std::string advice_on_inputs(std::string_view op, const Batch& batch, const StepResult& step) {
  // To first order, a plain step would remove this multiple of the loss. In the networks of
  // first_examples.py, it is below 5 for inputs up to 16, and above 100 for larger ones.
  constexpr double kMostOvershoot = 50;
  const double norm = step.norm / step.unit;
  const double removed = TrainerOptions{}.hyper_learning_rate * norm * norm;
  if (removed <= kMostOvershoot * std::max(step.loss / step.unit, 1.0)) return {};
  if (!batch.input.defined() || batch.input.detach().abs().max().item() <= kLargeValue) return {};
  return text('[', op,
              "] the inputs are large, and so is the first gradient: the network may learn no more "
              "than a constant. Scale each input column to a mean of 0 and a standard deviation of "
              "1, as dataset.from_table does");
}

std::optional<double> constant_loss_of_large_targets(const nn::Loss& loss, const Batch& batch) {
  constexpr std::int64_t kFewestRows = 8;  // to estimate a variance
  const bool has_rows = batch.input.defined() && batch.target.rows() >= kFewestRows;
  if (!has_rows || find_type<const nn::MeanSquaredError>(&loss) == nullptr) return {};
  const Tensor targets = detail::folded(batch.target.detach());
  if (targets.abs().mean().item() <= kLargeValue) return {};
  const Tensor deviations = targets - targets.mean(Axis::rows);
  return (deviations * deviations).mean().item();
}

std::string advice_on_targets(double constant_loss, double final_loss) {
  constexpr double kMargin = 2;  // for the noise of both estimates
  if (!(constant_loss > 0 && final_loss > kMargin * constant_loss)) return {};
  return "[fit] the last loss is above that of predicting the targets' mean, because the default "
         "step reaches large targets slowly, and cannot settle on them. Scale the "
         "targets to a mean of 0 and a standard deviation of 1";
}

}  // namespace spiraltorch::train
