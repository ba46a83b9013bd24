// The work after a step's backward passes: clipping, the update, and clearing the gradients.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "optim/gradient_norms.hpp"
#include "optim/planned_step.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "tensor/recent_passes.hpp"
#include "train/batch.hpp"
#include "train/default_step/default_step.hpp"

namespace spiraltorch::train {

/// Updates a module's parameters. The module's structure must not change meanwhile.
class Update {
 public:
  /// `op` names the call in errors.
  Update(std::string_view op, const nn::Module& module, const TrainerOptions& options,
         std::shared_ptr<const double> fallback_rate);

  /// Picks up parameters that have been frozen or unfrozen, for example by a callback.
  void refresh();

  [[nodiscard]] const nn::NamedParameters& named() const noexcept { return named_; }
  /// The parameters that require gradients: the module's, then the optimiser's remaining ones.
  [[nodiscard]] const std::vector<nn::Parameter>& parameters() const noexcept {
    return parameters_;
  }
  /// Returns a predicate for membership in `parameters()`. It must not outlive this object.
  [[nodiscard]] detail::IsListed is_listed() const;
  /// Whether it trains parameters of the module and no others.
  [[nodiscard]] bool trains_module() const noexcept { return !parameters_.empty() && !foreign_; }
  /// The trainer's optimiser, or else the SGD of the parameters that no tape steps, or null.
  [[nodiscard]] optim::Optimizer* optimizer() const;
  /// Whether any of the parameters has a gradient.
  [[nodiscard]] bool has_gradient() const;
  /// It has no parameters unless the options allow it.
  [[nodiscard]] DefaultStep& default_step() noexcept { return *default_step_; }
  /// Names the first parameter whose gradient is not finite.
  [[nodiscard]] std::string bad_gradient() const;

  /// Returns the gradient's norm, which may not be finite.
  [[nodiscard]] double norm();
  /// Stores the gradient's norm in `result`. Throws `non_finite` if the norm is not finite; the
  /// message calls the norm `what`.
  void measure(StepResult& result, std::string_view what);
  /// Whether the parameters are on GPUs, where the norm can be measured by the next two functions.
  [[nodiscard]] bool is_on_gpu() const { return optim::are_on_gpu(parameters_); }
  /// Adds all that the update has to know to a readout, so that `apply` needs no wait.
  void request(detail::Readout& readout);
  /// Returns the gradient's norm, after that readout has been read.
  [[nodiscard]] double receive(const detail::Readout& readout);
  /// Clips the gradients, updates the parameters, and clears the gradients. `result` must hold the
  /// gradient's finite norm. If this throws, only gradients may have changed.
  void apply(StepResult& result);
  /// Sets the gradients to zero.
  void clear();

 private:
  void list_parameters();
  void add_foreign_parameters();
  void clip(double factor);
  void step_optimizer(optim::Optimizer& optimizer);
  /// Gives the hidden tapes their parameters' gradients, and their rate.
  void fill_hidden_tapes() const;
  void step_tapes(StepResult& result);
  void forget_measurements();
  /// Throws `invalid_value` if two trained parameters share a tape.
  void check_own_tapes() const;
  /// Throws `invalid_value` if none of the optimiser's parameters has a gradient.
  void check_reached() const;

  std::string_view op_;
  const nn::Module& module_;
  const TrainerOptions& options_;
  std::shared_ptr<const double> fallback_rate_;
  nn::NamedParameters named_;
  std::vector<bool> is_trained_;       ///< one flag for each entry of `named_`
  nn::NamedParameters foreign_named_;  ///< named by their indices in the optimiser
  std::vector<nn::Parameter> parameters_;
  std::vector<std::uintptr_t> identities_;  ///< the sorted identities of `parameters_`
  std::vector<nn::Parameter> on_tape_;      ///< also those with hidden tapes
  bool is_bounded_ = false;                 ///< whether they take the default step
  std::optional<DefaultStep> default_step_;
  bool foreign_ = false;  ///< whether the optimiser has parameters outside the module
  /// whether the optimiser has any of the module's parameters, or got a gradient from a batch
  bool reaches_ = true;
  std::unique_ptr<optim::SGD> fallback_;  ///< updates the parameters without a tape

  // What a GPU has measured of the present gradients.
  std::optional<optim::GradientNorms> norms_;
  std::vector<std::optional<detail::RowSums>> sums_;  ///< one for each of `parameters_`, or none
  std::unique_ptr<optim::PlannedStep> planned_;
  bool is_plan_finite_ = false;  ///< whether the optimiser's step is known not to overflow
};

}  // namespace spiraltorch::train
