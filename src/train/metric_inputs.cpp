#include "train/metric_inputs.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::train {
namespace {

constexpr float kMostClasses = 16777216.0F;  // 2^24, beyond which float32 skips integers

std::int64_t class_in(std::string_view op, std::string_view where, std::int64_t row, float number,
                      std::int64_t classes) {
  const auto limit = classes > 0 ? static_cast<float>(classes) : kMostClasses;
  if (number >= 0 && number < limit && number == std::floor(number)) {
    return static_cast<std::int64_t>(number);
  }
  fail(Errc::invalid_value, op,
       text(where, "row ", row, ": got ", number, ", expected a class number",
            classes > 0 ? text(" below ", classes) : " from 0 on"));
}

bool are_shares(const float* row, std::int64_t count) {
  const double sum = std::accumulate(row, row + count, 0.0);
  return std::abs(sum - 1.0) <= 1e-4 && *std::min_element(row, row + count) >= 0;
}

// Rejects target rows that are not probabilities, such as multi-label rows, which have no argmax.
void check_shares(std::string_view op, std::string_view where, std::int64_t row,
                  const float* shares, std::int64_t count) {
  if (are_shares(shares, count)) return;
  const bool negative = *std::min_element(shares, shares + count) < 0;
  fail(Errc::invalid_value, op,
       text(where, "row ", row, ": got ",
            negative ? "a negative number"
                     : text("sum ", std::accumulate(shares, shares + count, 0.0)),
            ", expected probabilities with sum 1"));
}

[[noreturn]] void refuse_number(std::string_view op, std::string_view where, const Tensor& x,
                                std::int64_t position) {
  const std::int64_t row = position / x.cols(), column = position % x.cols();
  fail(Errc::non_finite, op,
       text(where, "row ", row, ", column ", column, ": got ", x.host().get()[position],
            ", expected a finite number"));
}

}  // namespace

void refuse_unstated_scores(std::string_view op) {
  fail(Errc::invalid_value, op,
       "the outputs lie between 0 and 1, so they may be probabilities or logits. Say which: by "
       "module.set_metadata(\"scores\", \"probabilities\") or \"logits\", or by the argument "
       "scores of Prediction or metric_named");
}

void update_by_rows(Metric& metric, const Tensor& prediction, const Batch& batch,
                    nn::TargetForm form) {
  const nn::TokenRows rows = nn::folded_operands(
      metric.name(), {prediction.detach(), batch.target.detach(), batch.weight}, form);
  metric.update(rows.prediction, {batch.input, rows.target, rows.weight, batch.lengths});
}

std::int64_t largest(const float* row, std::int64_t count) {
  return std::max_element(row, row + count) - row;
}

std::vector<std::int64_t> classes_in(std::string_view op, std::string_view where,
                                     const Tensor& targets, std::int64_t classes,
                                     std::optional<std::int64_t> ignored) {
  const auto numbers = targets.host();
  const std::int64_t cols = targets.cols();
  require(cols > 0, Errc::empty_input, op, text(where, "needs at least one column"));
  if (cols > 1 && classes > 0 && cols != classes) {
    fail(Errc::shape_mismatch, op,
         text(where, "got ", to_text(targets.shape()),
              ", expected a column of class numbers or rows of ", classes, " probabilities"));
  }
  if (cols > 1) check_numbers(op, where, targets);
  std::vector<std::int64_t> out(static_cast<std::size_t>(targets.rows()));
  for (std::int64_t i = 0; i < targets.rows(); ++i) {
    const float* row = numbers.get() + i * cols;
    if (cols > 1) check_shares(op, where, i, row, cols);
    const bool is_ignored = ignored && *row == static_cast<float>(*ignored);
    out[static_cast<std::size_t>(i)] = cols > 1     ? largest(row, cols)
                                       : is_ignored ? -1
                                                    : class_in(op, where, i, *row, classes);
  }
  return out;
}

bool are_token_classes(const Tensor& targets, std::int64_t ignored) {
  const std::vector<float> all = targets.data();
  return std::ranges::all_of(all, [](float x) { return x == std::floor(x); }) &&
         std::ranges::any_of(all,
                             [&](float x) { return x > 1 || x == static_cast<float>(ignored); });
}

std::vector<float> weights_in(std::string_view op, std::string_view where, const Batch& batch,
                              std::int64_t rows) {
  if (!batch.weight) return {};
  const Tensor& weight = *batch.weight;
  if (weight.shape() != Shape{rows, 1}) {
    fail(Errc::shape_mismatch, op,
         text(where, "got ", to_text(weight.shape()), ", expected ", to_text(Shape{rows, 1})));
  }
  std::vector<float> out = weight.data();
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (out[i] >= 0 && std::isfinite(out[i])) continue;
    fail(Errc::invalid_value, op,
         text(where, "row ", i, ": got ", out[i], ", expected a finite number >= 0"));
  }
  return out;
}

void check_numbers(std::string_view op, std::string_view where, const Tensor& x) {
  const auto numbers = x.host();
  const float* end = numbers.get() + x.size();
  const float* bad = std::find_if(static_cast<const float*>(numbers.get()), end,
                                  [](float v) { return !std::isfinite(v); });
  if (bad != end) refuse_number(op, where, x, bad - numbers.get());
}

std::int64_t first_invalid_score(const Tensor& outputs, Scores scores) {
  const auto numbers = outputs.host();
  const std::int64_t cols = outputs.cols();
  const auto is_finite = [](float score) { return std::isfinite(score); };
  for (std::int64_t i = 0; i < outputs.rows(); ++i) {
    const float* row = numbers.get() + i * cols;
    if (std::all_of(row, row + cols, is_finite)) continue;

    // With one column of log-probabilities, −∞ is valid: class 0 then has probability 1.
    const bool has_other_class = std::any_of(row, row + cols, is_finite) ||
                                 (cols == 1 && scores == Scores::log_probabilities);
    const bool may_mask = scores != Scores::probabilities && has_other_class;
    for (std::int64_t j = 0; j < cols; ++j) {
      if (!is_finite(row[j]) && !(may_mask && row[j] < 0)) return i * cols + j;
    }
  }
  return -1;
}

void check_class_scores(std::string_view op, std::string_view where, const Tensor& outputs,
                        Scores scores) {
  const std::int64_t position = first_invalid_score(outputs, scores);
  if (position >= 0) refuse_number(op, where, outputs, position);
}

}  // namespace spiraltorch::train
