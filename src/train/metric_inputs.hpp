// Validation of the targets, weights and scores that metrics take.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "nn/loss_rows.hpp"
#include "runtime/calls/metrics.hpp"
#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/metric.hpp"
#include "spiraltorch/train/prediction.hpp"

namespace spiraltorch::train {

/// The class of each target: a column of class numbers, or the argmax of rows of probabilities. A
/// value that is not a class number is an error, as is one beyond `classes` if that is known.
/// `where` precedes "row 3" in messages. The number `ignored` gives -1.
[[nodiscard]] std::vector<std::int64_t> classes_in(std::string_view op, std::string_view where,
                                                   const Tensor& targets, std::int64_t classes = 0,
                                                   std::optional<std::int64_t> ignored = {});

/// Whether (B, T) targets are class numbers of tokens: whole numbers, some of which are `ignored`
/// or above 1. Rows of 0 and 1 alone count as probabilities.
[[nodiscard]] bool are_token_classes(const Tensor& targets, std::int64_t ignored);

/// A batch's sample weights, checked to be finite and non-negative; empty if it has none.
[[nodiscard]] std::vector<float> weights_in(std::string_view op, std::string_view where,
                                            const Batch& batch, std::int64_t rows);

/// Throws `non_finite` with the row and column of a value that is not finite.
void check_numbers(std::string_view op, std::string_view where, const Tensor& x);

/// Throws for outputs that could be probabilities, although nothing says that they are.
[[noreturn]] void refuse_unstated_scores(std::string_view op);

/// Returns the index of the first invalid score, or -1. Among the logits or log-probabilities of
/// several classes, −∞ masks a class, if the row has a finite number too.
[[nodiscard]] std::int64_t first_invalid_score(const Tensor& outputs, Scores scores);
/// Throws `non_finite` with the row and column of the first invalid score.
void check_class_scores(std::string_view op, std::string_view where, const Tensor& outputs,
                        Scores scores);

/// The argmax of a row; the first one for ties.
[[nodiscard]] std::int64_t largest(const float* row, std::int64_t count);

/// Updates a built-in metric with the matrices of operands that have other axes.
void update_by_rows(Metric& metric, const Tensor& prediction, const Batch& batch,
                    nn::TargetForm form);

}  // namespace spiraltorch::train
