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

/// Whether so many held-out texts of the corpus may replace the model's calibration. An update
/// needs half as many as the last calibration, and half of the classes.
[[nodiscard]] bool may_calibrate(const Corpus& corpus, std::size_t texts, const Model& model);

/// Sets temperature (Guo et al. 2017) and damping by the held-out texts, if it may.
void calibrate(const Corpus& corpus, Model& model);

/// Scores the held-out texts, and finds suspected label errors among all. `tree` is the model's or
/// an extension of it.
[[nodiscard]] PathReport evaluate_model(const Model& model, const LabelTree& tree,
                                        const Corpus& corpus, std::size_t suspects);

}  // namespace spiraltorch::classify
