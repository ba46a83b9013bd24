#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "spiraltorch/train/stats.hpp"

/// Warnings about training. Each function named `advice` returns its message, or an empty string.
namespace spiraltorch::train {

/// Emits the message as a warning of the category `model`, unless it is empty.
void advise(const std::string& message);

/// Warns of those among the module's parameters, `named`, that no optimiser updates.
[[nodiscard]] std::string advice_on_parameters(std::string_view op, const nn::Module& module,
                                               const nn::NamedParameters& named,
                                               const optim::Optimizer* optimizer);
/// Throws `invalid_value` because the optimiser belongs to another network.
[[noreturn]] void refuse_optimizer(std::string_view op, const nn::NamedParameters& parameters);
/// Warns if a fit ends after `done` steps, which are only a small part of its schedule.
[[nodiscard]] std::string advice_on_schedule(const optim::Scheduler& scheduler, std::int64_t done,
                                             std::int64_t batches);
/// Warns if a schedule counts batches, although each step consumes one batch on each of `ranks`
/// ranks. The fit ends after `done` steps, and an epoch has `steps`.
[[nodiscard]] std::string advice_on_ranks(const optim::Scheduler& scheduler, std::int64_t done,
                                          std::int64_t steps, std::int64_t ranks);
/// Warns of an epoch whose gradients were all 0, though its loss was not.
[[nodiscard]] std::string advice_on_gradient(std::string_view op, const EpochStats& stats);
/// Warns of a loss that grew a thousandfold since the first batch. If the steps are bounded
/// (`is_bounded`), it does not suggest a lower learning rate, which would hardly shorten them, or
/// `clip_norm`, which would disable the bound.
[[nodiscard]] std::string advice_on_loss(double first, double now, bool is_bounded);

/// How often each class occurs in targets of one column.
class ClassCounts {
 public:
  void add(const Tensor& target);
  /// Warns of classes that the validation data lacks, but would contain if it were a random sample.
  [[nodiscard]] static std::string advice(const ClassCounts& training,
                                          const ClassCounts& validation);

 private:
  std::vector<std::int64_t> rows_;
  std::int64_t all_ = 0;
};

}  // namespace spiraltorch::train
