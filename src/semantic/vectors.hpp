#pragma once

// Texts as vectors: a dense one from the sentence encoder, and a sparse one of character n-grams.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::semantic {

/// Mutable row access to a host tensor that the caller owns.
class Rows {
 public:
  explicit Rows(const Tensor& x) : data_(const_cast<float*>(x.span().data())), cols_(x.cols()) {}
  [[nodiscard]] std::span<float> operator[](std::int64_t i) const {
    return {data_ + i * cols_, static_cast<std::size_t>(cols_)};
  }

 private:
  float* data_;
  std::int64_t cols_;
};

[[nodiscard]] float dot(std::span<const float> a, std::span<const float> b);
void add_scaled(std::span<float> to, std::span<const float> x, float factor = 1);
/// Scales to unit length. A zero vector is unchanged.
void normalize(std::span<float> x);
void normalize_rows(Tensor& x);
/// (gram + I)⁻¹, for ridge regression.
[[nodiscard]] Tensor ridge_inverse(const Tensor& gram);
/// How many queries to compare with `nodes` vectors in one product, so that memory stays linear.
[[nodiscard]] std::int64_t block_rows(std::int64_t nodes);
/// The positions of the k largest scores, best first. Ties go to the lower position.
[[nodiscard]] std::vector<std::int32_t> best_positions(std::span<const float> scores,
                                                       std::size_t k);
/// Throws `invalid_value` unless the text is valid UTF-8. `index` identifies it in the message.
void check_text(std::string_view op, std::string_view text, std::size_t index);

/// Lower-case words, without ASCII punctuation.
[[nodiscard]] std::vector<std::u32string> split_words(std::string_view text);

/// Hashes of n-grams with their weights, sorted by hash.
using SparseVector = std::vector<std::pair<std::uint32_t, float>>;

/// The dot product of two sparse vectors, and each one's squared norm over their common n-grams.
struct Overlap {
  float product = 0, of_first = 0, of_second = 0;
};
[[nodiscard]] Overlap overlap(const SparseVector& a, const SparseVector& b);

/// TF-IDF weights (Spärck Jones 1972) of character 3- to 5-grams within words.
class NgramWeights {
 public:
  void count(std::string_view text);
  /// A text's TF-IDF vector, of unit length.
  [[nodiscard]] SparseVector vector(std::string_view text) const;

 private:
  std::unordered_map<std::uint32_t, std::int32_t> documents_;
  std::int64_t total_ = 0;
};

/// The inverted index of sparse vectors.
class SparseIndex {
 public:
  explicit SparseIndex(const std::vector<SparseVector>& vectors);
  /// Adds factor · (query · vector i) to out[i].
  void add_products(const SparseVector& query, float factor, std::span<float> out) const;
  /// Indices of vectors, each with a weight.
  using Postings = std::vector<std::pair<std::int32_t, float>>;
  /// Returns the dot products over only the query's rarest n-grams, in bounded time.
  [[nodiscard]] Postings rare_products(const SparseVector& query) const;

 private:
  std::unordered_map<std::uint32_t, Postings> postings_;
  std::size_t size_;
};

/// The first and last word of a name, without a plural s, and the number of its words.
struct Words {
  std::uint64_t first = 0, last = 0;
  std::int32_t count = 0;
};
[[nodiscard]] Words words_of(std::string_view text);

/// One row for each text.
struct TextVectors {
  /// Without an encoder, `encoded` is undefined, and `dense` stays undefined until `fill_dense`.
  TextVectors(std::span<const std::string> texts, const Tensor& encoded,
              const NgramWeights& weights);
  TextVectors() = default;
  /// Without an encoder, sets `dense` to the hashed n-grams.
  void fill_dense();
  /// Returns the given rows. The result always has `dense`.
  [[nodiscard]] TextVectors select(std::span<const std::int32_t> rows) const;
  [[nodiscard]] std::int64_t size() const noexcept { return std::ssize(sparse); }

  Tensor dense;
  std::vector<SparseVector> sparse;
  std::vector<Words> words;
};

}  // namespace spiraltorch::semantic
