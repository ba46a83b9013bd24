#include "train/default_step.hpp"

#include <algorithm>
#include <vector>

#include "base/type.hpp"
#include "spiraltorch/base/text.hpp"
#include "zspace/tape_step.hpp"

namespace spiraltorch::train {
namespace {

constexpr double kLargeValue = 10;  // standardised data hardly reach it

bool has_largest_gradient(const nn::Parameter& parameter) {
  const auto& tape = parameter.tape();
  const double largest = tape != nullptr ? detail::use_of(*tape).largest_gradient : 0.0;
  return largest > 0 && largest != detail::kUnknownGradient;
}

// Returns whether the parameters are more than a weight and a bias, or a formula's coefficients.
// Plain SGD is the faster rule for those, whose loss is usually convex.
bool are_several_layers(std::span<const nn::Parameter> parameters) {
  const auto is_matrix = [](const nn::Parameter& p) { return p.rows() > 1; };
  const auto matrices = std::ranges::count_if(parameters, is_matrix);
  return matrices > 1 || (matrices == 1 && parameters.size() > 2);
}

}  // namespace

bool has_default_rates(const TrainerOptions& options, const nn::NamedParameters& parameters) {
  return !options.has_chosen_rate && std::ranges::all_of(parameters, [](const auto& entry) {
    const auto& tape = entry.second.tape();
    return tape == nullptr || detail::use_of(*tape).has_default_rate;
  });
}

TapedLayers taped_layers(std::span<const nn::Parameter> trained, const nn::NamedParameters& all) {
  if (trained.empty()) return TapedLayers::none;
  if (are_several_layers(trained)) return TapedLayers::several;
  if (trained.size() == all.size() || std::ranges::none_of(trained, has_largest_gradient)) {
    return TapedLayers::one;
  }
  std::vector<nn::Parameter> layers(trained.begin(), trained.end());
  for (const auto& [name, parameter] : all) {
    if (!parameter.requires_grad()) layers.push_back(parameter);
  }
  return are_several_layers(layers) ? TapedLayers::rest_of_network : TapedLayers::one;
}

void forget_recent_steps(const nn::Module& module) {
  for (const nn::Parameter& parameter : module.parameters()) {
    if (const auto& tape = parameter.tape()) {
      detail::TapeUse use = detail::use_of(*tape);
      use.recent_steps = 0;
      detail::set_use(*tape, use);
    }
  }
}

// The default step keeps such a run from diverging, but its ReLUs often die in the first steps.
std::string advice_on_inputs(std::string_view op, const Batch& batch, const StepResult& step) {
  // To first order, a plain step would remove this multiple of the loss. In the networks of
  // first_examples.py, it is below 5 for inputs up to 16, and above 100 for larger ones.
  constexpr double kMostOvershoot = 50;
  const double removed = TrainerOptions{}.hyper_learning_rate * step.norm * step.norm;
  if (removed <= kMostOvershoot * std::max(step.loss, 1.0)) return {};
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
  const Tensor targets = batch.target.detach();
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
