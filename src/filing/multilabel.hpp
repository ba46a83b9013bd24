#pragma once

// Several labels for a text. Training takes each pair of text and label as an example of its own
// ("pick all labels", Menon et al. 2019), so the softmax shares are proportional to the labels'
// probabilities. A logistic model turns the shares into these.

#include "filing/corpus.hpp"
#include "spiraltorch/filing/report.hpp"

namespace spiraltorch::filing {

/// Fits the model's `odds` (Platt 1999), and the threshold with the best micro-averaged F1, on the
/// held-out texts.
void calibrate_labels(const Corpus& corpus, Model& model);

/// Precision and recall of the held-out texts.
[[nodiscard]] PathReport evaluate_labels(const Model& model, const Corpus& corpus);

}  // namespace spiraltorch::filing
