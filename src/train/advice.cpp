#include "train/advice.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <unordered_set>
#include <utility>

#include "nn/modes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::train {
namespace {

constexpr std::size_t kNamesShown = 3;

std::string listed(const std::vector<std::string>& names) {
  std::string out;
  for (std::size_t i = 0; i < names.size() && i < kNamesShown; ++i) {
    out += text(i > 0 ? ", " : "", "'", names[i], "'");
  }
  return names.size() > kNamesShown ? text(out, " and ", names.size() - kNamesShown, " more") : out;
}

// The number of steps until a schedule becomes constant; nothing if it never does.
std::optional<std::int64_t> length_of(const optim::Scheduler& scheduler) {
  constexpr std::int64_t kForever = std::int64_t{1} << 40;
  const double last = scheduler.factor_at(kForever);
  std::int64_t from = 0;
  std::int64_t to = kForever;
  while (from < to) {
    const std::int64_t middle = from + (to - from) / 2;
    if (scheduler.factor_at(middle) == last) {
      to = middle;
    } else {
      from = middle + 1;
    }
  }
  // A factor that has only overflowed or underflowed, as StepLR's does, is not constant.
  if (to > 0 && (std::isinf(last) || (last == 0.0 && scheduler.factor_at(to - 1) < 1e-100))) {
    return {};
  }
  return to;
}

// Returns the identities of the batch norms' parameters. Users leave them out of an optimiser to
// train only the statistics.
std::unordered_set<std::uintptr_t> batch_norm_parameters(const nn::Module& module) {
  std::unordered_set<std::uintptr_t> out;
  for (const nn::ModulePtr& part : module.descendants()) {
    if (!nn::has_running_statistics(*part)) continue;
    for (const nn::Parameter& parameter : part->parameters()) out.insert(parameter.identity());
  }
  return out;
}

}  // namespace

void advise(const std::string& message) {
  if (!message.empty()) warn_model(message);
}

std::string advice_on_parameters(std::string_view op, const nn::Module& module,
                                 const nn::NamedParameters& named,
                                 const optim::Optimizer* optimizer) {
  std::unordered_set<std::uintptr_t> known;
  if (optimizer != nullptr) {
    for (const nn::Parameter& parameter : optimizer->parameters()) {
      known.insert(parameter.identity());
    }
  }
  std::optional<std::unordered_set<std::uintptr_t>> optional;  // few steps need this search
  std::size_t own = 0;  // counts the optimiser's parameters; others may belong to a loss
  std::size_t trained = 0;
  std::vector<std::string> left;
  for (const auto& [name, parameter] : named) {
    own += known.contains(parameter.identity()) ? 1 : 0;
    if (!parameter.requires_grad()) continue;
    if (optimizer == nullptr || known.contains(parameter.identity())) {
      ++trained;
    } else {
      if (!optional) optional = batch_norm_parameters(module);
      if (!optional->contains(parameter.identity())) left.push_back(name);
    }
  }
  if (!left.empty()) {
    return text("[", op, "] the optimizer lacks ", listed(left),
                ", which stay untrained. Create it from the module's parameters() after the last "
                "layer was added, or freeze them with requires_grad");
  }
  if (trained == 0 && !named.empty() && own == known.size()) {
    return text("[", op, "] all parameters of the module are frozen, so nothing is trained");
  }
  return {};
}

void refuse_optimizer(std::string_view op, const nn::NamedParameters& parameters) {
  std::vector<std::string> names;
  for (const auto& [name, parameter] : parameters) {
    if (parameter.requires_grad()) names.push_back(name);
  }
  fail(Errc::invalid_value, op,
       text("the optimizer lacks the module's ", listed(names),
            ". Was the module created again? Then create "
            "the optimizer and the trainer again too, from its parameters()"));
}

std::string advice_on_schedule(const optim::Scheduler& scheduler, std::int64_t done,
                               std::int64_t batches) {
  if (scheduler.needs_metric()) return {};
  const auto length = length_of(scheduler);
  if (!length || done > *length / 4) return {};
  const bool each_batch = scheduler.interval() == optim::Interval::step;
  return text("[fit] scheduler: got ", scheduler.repr(), ", which takes ", *length,
              " steps, for a fit that ends after ", done, " of them. ",
              each_batch ? "A step is a batch" : "A step is an epoch", ", and an epoch has ",
              batches, " batches");
}

std::string advice_on_ranks(const optim::Scheduler& scheduler, std::int64_t done,
                            std::int64_t steps, std::int64_t ranks) {
  if (ranks < 2 || scheduler.needs_metric() || scheduler.interval() != optim::Interval::step) {
    return {};
  }
  const std::string start = text("[fit] scheduler: got ", scheduler.repr(), ", which ");
  const std::string end =
      text(". A step takes a batch on each of the ", ranks, " ranks, so an epoch has ", steps,
           steps == 1 ? " step" : " steps", ": give the schedule in epochs, with batches=", steps);
  if (const std::int64_t batches = scheduler.batches_per_epoch(); batches > 0) {
    const bool counts_all = batches > steps && (batches - 1) / ranks + 1 == steps;
    return counts_all ? text(start, "counts ", batches, " steps for an epoch", end) : "";
  }

  // If the schedule was given in steps, its length shows whether it counts all ranks' batches.
  const auto length = length_of(scheduler);
  const bool lasts_for_all = length && 2 * *length >= (ranks + 1) * done && *length <= ranks * done;
  if (!lasts_for_all) return {};
  return text(start, "takes ", *length, " steps, for a fit that ends after ", done, end);
}

std::string advice_on_gradient(std::string_view op, const EpochStats& stats) {
  if (stats.grad_norm != 0 || stats.total_loss == 0) return {};
  return text("[", op, "] gradient: got 0 in all ", stats.batches,
              " batches of an epoch, though the loss is not: nothing is trained. A detached output "
              "has this effect, and so has a roundtable that leaves out every entry");
}

std::string advice_on_loss(double first, double now, bool is_bounded) {
  if (!(now > 1000.0 * std::max(first, 1.0))) return {};
  return text(
      "[fit] loss: got a mean over an epoch that is more than 1,000 times the first batch's: "
      "training diverges. Scale inputs and targets",
      is_bounded ? " to a standard deviation of about 1"
                 : ", lower the learning rate, or set the trainer's clip_norm");
}

void ClassCounts::add(const Tensor& target) {
  constexpr float kMostClasses = 4096;
  if (target.cols() != 1 || target.device() != DeviceId{}) return;
  for (const float value : target.data()) {
    if (!(value >= 0 && value < kMostClasses) || value != std::floor(value)) continue;
    const auto k = static_cast<std::size_t>(value);
    if (k >= rows_.size()) rows_.resize(k + 1);
    ++rows_[k];
    ++all_;
  }
}

std::string ClassCounts::advice(const ClassCounts& training, const ClassCounts& validation) {
  constexpr double kSure = 7.0;  // P(no sample of a class) is about 0.001 at this expected count
  if (training.all_ == 0 || validation.all_ == 0) return {};
  std::vector<std::string> missing;
  for (std::size_t k = 0; k < training.rows_.size(); ++k) {
    const double share =
        static_cast<double>(training.rows_[k]) / static_cast<double>(training.all_);
    const bool present = k < validation.rows_.size() && validation.rows_[k] > 0;
    if (!present && share * static_cast<double>(validation.all_) >= kSure) {
      missing.push_back(text(k));
    }
  }
  if (missing.empty()) return {};
  return text("[fit] the validation set has no row of class ", listed(missing),
              ", which the training set has: its loss does not measure them. "
              "holdout(0.2) draws rows at random and keeps the class proportions");
}

}  // namespace spiraltorch::train
