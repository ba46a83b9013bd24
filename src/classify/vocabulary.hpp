#pragma once

#include <cstddef>

#include "classify/corpus.hpp"
#include "classify/model.hpp"

// What a corpus adds to a model's vocabulary, before the training and after it.
namespace spiraltorch::classify {

/// Means and deviations of the features.
void measure_features(const Corpus& corpus, std::size_t features, Vocabulary& vocabulary);

/// Drops the sums of words, and adds the corpus's n-grams. Of more than `most`, old and new, the
/// most frequent stay, and up to half as many of those of leaves' names.
void add_ngrams(const char* op, const Corpus& corpus, std::size_t most, Model& model);

/// Gives the model the trained rows in half precision, and for each known word the sum of its
/// n-grams: a text is then a row a word and a row a pair.
void store_layers(Layers layers, Model& model);

}  // namespace spiraltorch::classify
