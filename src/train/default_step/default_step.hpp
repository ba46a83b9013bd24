// The step of a trainer without an optimiser. README.md states its rule. `observe` and `take` show
// the order of its parts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "dist/group.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "train/batch.hpp"
#include "zspace/gradient_sums.hpp"

namespace spiraltorch::train {

/// The forward passes over one batch.
struct Passes {
  /// Computes the loss of the output of `DefaultStep::forward`. A repeated pass must first undo the
  /// former one, and draw the same random numbers.
  std::function<void(bool is_repeated)> run;
  std::function<double()> loss;  ///< of the last pass, over all ranks
  distributed::Group* group = nullptr;
};

struct MeasuredParameter {
  const nn::Parameter& parameter;
  std::optional<detail::RowSums> sums;  ///< of its gradient, if a GPU has measured them
};

/// Neither parameters nor statistics change before `take`, so a batch may fail or be repeated.
class DefaultStep {
 public:
  /// `stepped` are the module's parameters that take this step.
  DefaultStep(const nn::Module& module, std::span<const nn::Parameter> stepped);
  DefaultStep(const DefaultStep&) = delete;
  DefaultStep& operator=(const DefaultStep&) = delete;
  ~DefaultStep();

  /// Runs the forward pass, as often as needed, and adds the batch to the statistics. The batch's
  /// tensors are undefined on a rank without one. A step without this call adds nothing.
  void observe(const Batch& batch, const nn::Loss& loss, const Passes& passes);
  /// Within one of these passes, returns the output of `call`, and watches the layers meanwhile.
  [[nodiscard]] Tensor forward(const std::function<Tensor()>& call);

  /// On a GPU, these two let the step's sums share the wait of a readout.
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// Forgets what `request` or `take` have read of the gradients.
  void forget_gradients();

  /// Updates the parameters, and notes in `result` which statistics applied. `step_others` runs
  /// after all checks, and before any of them changes.
  void take(std::span<const MeasuredParameter> stepped, const std::function<void()>& step_others,
            StepResult& result);
  /// Must follow each whole epoch.
  void end_epoch();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace spiraltorch::train
