// Compares a classifier's predictions with held-out labels. `calibrate` fits the temperature of its
// confidences. `evaluate_model` reports accuracy, calibration error, confusions and texts that are
// probably mislabelled.
#pragma once

#include <cstddef>

#include "classify/corpus.hpp"
#include "classify/model.hpp"
#include "spiraltorch/classify/report.hpp"

namespace spiraltorch::classify {

/// The least number of held-out texts for fitting the temperature.
inline constexpr std::size_t kLeastToCalibrate = 20;

/// Fits the temperature (Guo et al. 2017) and the damping on the held-out texts, if there are
/// enough.
void calibrate(const Corpus& corpus, Model& model, bool is_update);

/// Scores the held-out texts, and finds suspected label errors among all texts. `tree` is the
/// model's label tree or an extension of it.
[[nodiscard]] PathReport evaluate_model(const Model& model, const LabelTree& tree,
                                        const Corpus& corpus, std::size_t suspects);

// Multi-label classification. The flat head on n-grams has a sigmoid for each label. The tree head,
// models with an encoder or of few texts, and models of 0.10.0 or earlier treat each pair of text
// and label as a separate example of a softmax ("pick all labels", Menon et al. 2019). In both
// cases a logistic model converts the outputs to probabilities. Texts without labels are examples
// of the hidden class kTop.

/// Fits the model's `odds` (Platt 1999), and the threshold with the best micro-averaged F1, on the
/// held-out texts. Returns whether they sufficed.
[[nodiscard]] bool calibrate_labels(const Corpus& corpus, Model& model, bool is_update);

/// Returns a threshold of `Scorer::evidence` that nearly all labelled texts clearly exceed.
[[nodiscard]] float least_evidence(const Model& model, const Corpus& corpus);

/// Computes precision and recall on the held-out texts. `tree` is as in `evaluate_model`.
[[nodiscard]] PathReport evaluate_labels(const Model& model, const LabelTree& tree,
                                         const Corpus& corpus);

}  // namespace spiraltorch::classify
