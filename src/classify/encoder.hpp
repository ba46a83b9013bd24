#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Which n-grams a look at a text leaves out.
struct Dropout {
  std::uint32_t below = 0;  ///< the share, of 2³²
  std::uint32_t seed = 0;
};

/// Makes terms of items, on one thread.
class Encoder {
 public:
  explicit Encoder(const Vocabulary& vocabulary) : vocabulary_(vocabulary) {}
  /// Each column's weights have the length of the column's weight, however long its text is.
  void encode(const Item& item, std::vector<Term>& terms, Dropout dropout = {});
  /// Adds the terms of those keys that are n-grams, and returns the squared weights of the others:
  /// each has that of the rarest.
  float look_up(std::span<const Key> keys, std::vector<Term>& terms) const;

 private:
  [[nodiscard]] Term term_of(std::uint32_t number) const;
  float add_words(std::vector<Term>& terms, Dropout dropout);

  const Vocabulary& vocabulary_;
  Words words_;
  Keys keys_;
};

/// Gives the weights this length, and returns the one that they had. Unknown n-grams count as
/// rows of zeros, so that a text of strange words is unsure.
float rescale(std::span<Term> terms, float unknown, float length);

/// Makes an item's vector of its terms' sum. The first number becomes a constant, by which the
/// first of each output is a bias. The length is bounded, for texts that repeat themselves.
void finish_vector(std::span<float> sum);

}  // namespace spiraltorch::classify
