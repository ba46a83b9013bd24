#pragma once

#include <cstddef>

#include "classify/corpus.hpp"
#include "classify/model.hpp"

// Building a model's vocabulary from a corpus, and storing its trained rows.
namespace spiraltorch::classify {

/// Means and deviations of the features.
void measure_features(const Corpus& corpus, std::size_t features, Vocabulary& vocabulary);

/// Drops the sums of words, and adds the corpus's n-grams. Of more than `most`, old and new, the
/// most frequent stay, and up to half as many of those of leaves' names. Without `op` it does not
/// warn.
void add_ngrams(const char* op, const Corpus& corpus, std::size_t most, Model& model);

/// Stores the trained rows in the model in half precision, and precomputes for each known word the
/// sum of its n-grams' rows. A text then needs one row for each word and each word pair.
void store_layers(Layers layers, Model& model);

}  // namespace spiraltorch::classify
