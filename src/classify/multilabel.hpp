#pragma once

// Several labels for a text. Training takes each pair of text and label as an example of its own
// ("pick all labels", Menon et al. 2019), so the softmax shares are proportional to the labels'
// probabilities. A logistic model turns the shares into these. Texts without labels are examples of
// the hidden class kTop.

#include "classify/corpus.hpp"
#include "spiraltorch/classify/report.hpp"

namespace spiraltorch::classify {

/// Fits the model's `odds` (Platt 1999), and the threshold with the best micro-averaged F1, on the
/// held-out texts. Returns whether they sufficed.
[[nodiscard]] bool calibrate_labels(const Corpus& corpus, Model& model);

/// The `Scorer::evidence` that nearly all labelled texts clearly exceed.
[[nodiscard]] float least_evidence(const Model& model, const Corpus& corpus);

/// Warns of a class such as "Sport, Money" whose parts all occur in other classes.
void warn_of_comma_lists(const char* op, const LabelTree& tree);

/// Precision and recall of the held-out texts.
[[nodiscard]] PathReport evaluate_labels(const Model& model, const Corpus& corpus);

}  // namespace spiraltorch::classify
