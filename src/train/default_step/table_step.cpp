#include "train/default_step/table_step.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <set>
#include <variant>

#include "base/type.hpp"
#include "nn/description.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/row_gradient.hpp"
#include "tensor/listed_rows.hpp"
#include "train/batch.hpp"
#include "train/pending_gradient.hpp"

namespace spiraltorch::train {
namespace {

// Hyperbolic space is homogeneous, so points have one typical entry wherever they lie. It was
// chosen on embeddings of trees.
constexpr double kEntryOfPoints = 0.6;
constexpr double kLeastRoot = 1e-36;  // a row without a gradient is divided by it

// Measuring a table costs more than a step of few rows, so it is due four times in each doubling of
// the count of steps.
bool is_size_due(std::int64_t count) {
  const auto steps = static_cast<std::uint64_t>(count);
  return steps % std::max<std::uint64_t>(std::bit_floor(steps) / 4, 1) == 0;
}

}  // namespace

std::vector<nn::Parameter> tables_among(const nn::Module& module,
                                        std::span<const nn::Parameter> stepped) {
  if (stepped.empty()) return {};
  std::set<std::uintptr_t> tables;
  const auto add = [&](const nn::Module& part) {
    for (const auto& [name, parameter] : detail::ModuleParts::parameters(part)) {
      const bool has_points = curvature_of(parameter.manifold()) != 0 && parameter.rows() > 1;
      if (has_points ? !part.layer_spaces().input : exact_type<nn::Embedding>(part) != nullptr) {
        tables.insert(parameter.identity());
      }
    }
  };
  add(module);
  for (const nn::ModulePtr& part : module.descendants()) add(*part);

  std::vector<nn::Parameter> out;
  std::ranges::copy_if(stepped, std::back_inserter(out),
                       [&](const nn::Parameter& p) { return tables.contains(p.identity()); });
  return out;
}

bool TableStep::applies(const nn::Parameter& table) {
  const auto few = detail::row_gradient(table);
  return has_gradient(table) && (few == nullptr || !few->empty()) && !has_targets(table);
}

TableStep::TableStep(const nn::Parameter& table) : table_(table), history_(nn::row_history(table)) {
  const NoGrad guard;
  const DeviceId device = table.device();
  const Hypergrad& tape = nn::ensure_step_tape(table);

  // Each fit has its own sums, because its gradients may have another size.
  if (!history_.roots.defined() || detail::use_of(tape).recent_steps == 0 ||
      history_.steps > tape.step_count()) {
    history_.roots = Tensor(table.rows(), 1, {.device = device});
    history_.steps = 0;
  }
  history_.roots = brought_to(history_.roots, device);

  // Divide each row's gradient by the root of its sum.
  const auto few = detail::row_gradient(table);
  if (few != nullptr) rows_ = few->rows.to(device);
  const Tensor gradient = brought_to(few != nullptr ? few->values : *table.grad(), device);
  const auto own_rows = [&](const Tensor& x) { return rows_ ? detail::listed_rows(x, *rows_) : x; };
  const bool is_flat = tape.curvature() == 0;
  const Tensor lengths = detail::gradient_lengths(
      table.manifold(), is_flat ? table.detach() : own_rows(table), gradient);
  roots_ = Tensor::cat_cols(std::vector{own_rows(history_.roots), lengths}).norm(Axis::cols);
  const Tensor divisors = roots_.clamp(kLeastRoot, std::nullopt);
  direction_ = gradient / divisors;

  if (is_loaded(tape)) slope_.x = lengths / divisors.sqrt();
  if (!is_flat) {
    history_.entry = kEntryOfPoints;
  } else if (history_.entry == 0 || is_size_due(tape.step_count())) {
    size_.x = table.detach();
  }
}

void TableStep::request(detail::Readout& readout) {
  for (Squares* one : {&size_, &slope_}) {
    if (one->x.defined()) one->number = readout.add_sums(one->x);
  }
}

void TableStep::receive(const detail::Readout& readout) {
  for (Squares* one : {&size_, &slope_}) {
    if (!one->x.defined() || !readout.sums(one->number).is_ordinary) continue;
    one->sum = readout.sums(one->number).squares;
  }
}

PlannedTape TableStep::plan(std::optional<detail::RowSums> sums, const Pace& pace) {
  if (size_.x.defined()) {
    const double entry = std::sqrt(size_.value() / static_cast<double>(table_.size()));
    history_.entry = std::isfinite(entry) ? std::max(entry, kLeastEntry) : kLeastEntry;
    size_ = {};
  }
  const bool has_time = std::holds_alternative<Lorentz>(table_.manifold());
  const double size =
      history_.entry * std::sqrt(static_cast<double>(table_.cols() - (has_time ? 1 : 0)));
  const double slope = slope_.x.defined() ? slope_.value() : 0.0;

  Hypergrad& tape = nn::ensure_step_tape(table_);
  PlannedTape out{&tape, detail::TapeStep(tape, table_)};
  out.step.redirect(rows_, direction_);
  if (sums) sums->squared_length = static_cast<double>(direction_.rows());
  out.step.plan(table_rate(tape, size, history_.steps, slope, pace), sums);
  return out;
}

void TableStep::store() {
  if (rows_) {
    detail::put_rows(*rows_, roots_, history_.roots);
  } else {
    history_.roots = roots_;
  }
  ++history_.steps;
  nn::set_row_history(table_, history_);
}

}  // namespace spiraltorch::train
