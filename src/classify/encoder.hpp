// The classifier's n-gram layer: its vocabulary, and texts as weighted rows of it.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "classify/corpus.hpp"

namespace spiraltorch::classify {

/// The constant first coordinate of an item's vector. Stored models depend on it.
inline constexpr float kBiasInput = 0.5F;

/// N-gram dropout: which n-grams of a text one training pass leaves out.
struct Dropout {
  std::uint32_t below = 0;  ///< the dropped fraction, times 2³²
  std::uint32_t seed = 0;
};

/// Converts items to weighted terms. Use one for each thread.
class Encoder {
 public:
  explicit Encoder(const Vocabulary& vocabulary) : vocabulary_(vocabulary) {}
  /// Lists an item's terms. Each column's weights are scaled to an L2 norm proportional to the
  /// column's weight, however long its text is.
  void encode(const Item& item, std::vector<Term>& terms, Dropout dropout = {});
  /// Lists the terms of an item's known words only, without its features. Returns the total weight
  /// of the columns that have known words, or 0 if only a few words are unknown.
  float encode_known_words(const Item& item, std::vector<Term>& terms);
  /// Appends the terms of the known n-grams among the keys. Returns the sum of squared weights of
  /// the unknown ones, which each weigh as much as the rarest.
  float look_up(std::span<const Key> keys, std::vector<Term>& terms) const;

 private:
  [[nodiscard]] Term term_of(std::uint32_t number) const;
  float add_words(std::vector<Term>& terms, Dropout dropout);

  const Vocabulary& vocabulary_;
  Words words_;
  Keys keys_;
  std::vector<std::uint16_t> repeats_;  // counts in the current text, indexed by part of the key
};

/// Scales the weights to this norm, and returns their former norm. Unknown n-grams count as rows of
/// zeros, so that a text of unknown words gets a low confidence.
float rescale(std::span<Term> terms, float unknown, float length);

/// Turns the sum of an item's terms into its vector. The first coordinate becomes a constant, which
/// gives each output a bias. The norm is bounded, for repetitive texts.
void finish_vector(std::span<float> sum);

/// Computes the means and standard deviations of the features.
void measure_features(const Corpus& corpus, std::size_t features, Vocabulary& vocabulary);

/// Drops the precomputed word sums, and adds the corpus's n-grams. If old and new n-grams exceed
/// `most`, it keeps the most frequent ones, and up to `most` / 2 from the names of leaves. A null
/// `op` suppresses warnings.
void add_ngrams(const char* op, const Corpus& corpus, std::size_t most, Model& model);

/// Stores the trained rows in the model in half precision, and precomputes for each known word the
/// sum of its n-grams' rows. A text then needs one row for each word and each word pair.
void store_layers(Layers layers, Model& model);

}  // namespace spiraltorch::classify
