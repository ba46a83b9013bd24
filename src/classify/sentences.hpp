#pragma once

// Classifiers on a sentence encoder. A text's vector takes the place of the first layer; a corpus
// stores it as the item's features, so that each text is encoded once.

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "classify/corpus.hpp"

namespace spiraltorch::classify {

/// The temperature of a zero-shot classifier, which has no examples to calibrate on.
inline constexpr float kZeroShotTemperature = 0.5F;

/// Returns the sentence vectors of the items. Each item's cells are joined into one text.
[[nodiscard]] Tensor encode_items(const Model& model, std::span<const Item> items);
/// Writes what the output layer reads: a constant for the bias, then the scaled sentence vector.
void put_sentence(std::span<const float> sentence, std::span<float> vector);

/// Wraps `next` so that each item carries its sentence vector. Encodes in batches.
[[nodiscard]] Corpus::Next with_sentences(const Model& model, Corpus::Next next);

/// Texts that describe the classes: the name, the name with its parent's, and the definition.
[[nodiscard]] std::vector<std::pair<Node, std::string>> class_texts(
    const LabelTree& tree, const std::vector<Node>& classes,
    const std::optional<Hierarchy>& hierarchy);

/// Starts each untrained output row at the mean direction of its texts. Unlabelled texts pull the
/// rows of the flat head towards themselves, by a few rounds of soft k-means.
void start_at_prototypes(const Model& model, const Corpus& corpus, const TextRows& unlabelled,
                         Layer& outputs);

}  // namespace spiraltorch::classify
