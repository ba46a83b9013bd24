#include "semantic/vectors.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "base/index.hpp"
#include "base/per_thread.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "zspace/letter_hash.hpp"

namespace spiraltorch::semantic {
namespace {

constexpr std::int64_t kHashedDim = 384;
constexpr std::size_t kMostPostings = 2000;  // the most that `rare_products` reads
constexpr std::size_t kLanes = 16;           // loops of a fixed length are vectorised

std::uint64_t hash_letters(std::u32string_view letters) {
  std::uint64_t hash = zspace::kBasis;
  for (const char32_t code : letters) hash = (hash ^ code) * zspace::kPrime;
  return zspace::mixed(hash);
}

// N-grams with their counts.
SparseVector count_ngrams(std::string_view text) {
  std::vector<std::uint32_t> hashes;
  for (const std::u32string& word : split_words(text)) {
    const std::u32string padded = U' ' + word + U' ';
    for (std::size_t n = 3; n <= 5; ++n) {
      for (std::size_t i = 0; i + n <= padded.size(); ++i) {
        hashes.push_back(static_cast<std::uint32_t>(hash_letters({padded.data() + i, n})));
      }
    }
  }
  std::ranges::sort(hashes);
  SparseVector out;
  out.reserve(hashes.size());
  for (const std::uint32_t hash : hashes) {
    if (out.empty() || out.back().first != hash) out.emplace_back(hash, 0.0F);
    ++out.back().second;
  }
  return out;
}

}  // namespace

float dot(std::span<const float> a, std::span<const float> b) {
  std::array<float, kLanes> sums{};
  std::size_t i = 0;
  for (; i + kLanes <= a.size(); i += kLanes) {
#pragma GCC unroll 16  // keeps the sums in registers
    for (std::size_t lane = 0; lane < kLanes; ++lane) sums[lane] += a[i + lane] * b[i + lane];
  }
  for (; i < a.size(); ++i) sums[0] += a[i] * b[i];
  return std::accumulate(sums.begin(), sums.end(), 0.0F);
}

void add_scaled(std::span<float> to, std::span<const float> x, float factor) {
  for (std::size_t i = 0; i < to.size(); ++i) to[i] += factor * x[i];
}

void normalize(std::span<float> x) {
  const float factor = 1 / std::max(std::sqrt(dot(x, x)), 1e-12F);
  for (float& value : x) value *= factor;
}

void normalize_rows(Tensor& x) {
  const Rows rows(x);
  for (std::int64_t i = 0; i < x.rows(); ++i) normalize(rows[i]);
}

// Uses Gauss-Jordan elimination. The matrix is positive definite, so it needs no pivoting.
Tensor ridge_inverse(const Tensor& gram) {
  const std::size_t n = at(gram.rows());
  std::vector<double> a(gram.span().begin(), gram.span().end());
  for (std::size_t i = 0; i < n; ++i) a[i * n + i] += 1;
  for (std::size_t k = 0; k < n; ++k) {
    const double pivot = std::exchange(a[k * n + k], 1.0);
    for (std::size_t j = 0; j < n; ++j) a[k * n + j] /= pivot;
    for (std::size_t i = 0; i < n; ++i) {
      if (i == k) continue;
      const double factor = std::exchange(a[i * n + k], 0.0);
      for (std::size_t j = 0; j < n; ++j) a[i * n + j] -= factor * a[k * n + j];
    }
  }
  return {gram.rows(), gram.rows(), std::span<const double>(a), kOnHost};
}

std::int64_t block_rows(std::int64_t nodes) {
  return std::clamp<std::int64_t>((std::int64_t{1} << 25) / nodes, 16, 256);
}

std::vector<std::int32_t> best_positions(std::span<const float> scores, std::size_t k) {
  const auto is_better = [&](std::int32_t a, std::int32_t b) {
    return scores[at(a)] > scores[at(b)] || (scores[at(a)] == scores[at(b)] && a < b);
  };
  std::vector<std::int32_t> heap(std::min(k, scores.size()));  // the worst on top
  std::iota(heap.begin(), heap.end(), 0);
  std::ranges::make_heap(heap, is_better);
  for (std::size_t i = heap.size(); i < scores.size(); ++i) {
    if (scores[i] <= scores[at(heap.front())]) continue;
    std::ranges::pop_heap(heap, is_better);
    heap.back() = static_cast<std::int32_t>(i);
    std::ranges::push_heap(heap, is_better);
  }
  std::ranges::sort_heap(heap, is_better);
  return heap;
}

void check_text(std::string_view op, std::string_view given, std::size_t index) {
  if (const auto byte = find_invalid_utf8(given)) {
    fail(Errc::invalid_value, op, text("text ", index, " is not valid UTF-8 at byte ", *byte));
  }
}

std::vector<std::u32string> split_words(std::string_view text) {
  std::vector<std::u32string> words(1);
  for (const std::uint32_t code : decode_utf8(composed(text))) {
    const bool separates =
        code < 0x80 ? std::isalnum(static_cast<int>(code)) == 0 : is_white_space(code);
    if (!separates) {
      words.back() += char32_t{small_code_point(code)};
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  if (words.back().empty()) words.pop_back();
  return words;
}

Overlap overlap(const SparseVector& a, const SparseVector& b) {
  Overlap out;
  auto other = b.begin();
  for (const auto& [hash, weight] : a) {
    while (other != b.end() && other->first < hash) ++other;
    if (other == b.end() || other->first != hash) continue;
    out.product += weight * other->second;
    out.of_first += weight * weight;
    out.of_second += other->second * other->second;
  }
  return out;
}

void NgramWeights::count(std::string_view text) {
  for (const auto& ngram : count_ngrams(text)) ++documents_[ngram.first];
  ++total_;
}

SparseVector NgramWeights::vector(std::string_view text) const {
  SparseVector out = count_ngrams(text);
  float squares = 0;
  for (auto& [hash, weight] : out) {
    const auto found = documents_.find(hash);
    const auto documents = static_cast<float>(found == documents_.end() ? 1 : found->second);
    weight =
        (1 + std::log(weight)) * (1 + std::log(static_cast<float>(1 + total_) / (1 + documents)));
    squares += weight * weight;
  }
  for (auto& ngram : out) ngram.second /= std::sqrt(squares);
  return out;
}

SparseIndex::SparseIndex(const std::vector<SparseVector>& vectors) : size_(vectors.size()) {
  for (std::int32_t i = 0; i < std::ssize(vectors); ++i) {
    for (const auto& [hash, weight] : vectors[at(i)]) postings_[hash].emplace_back(i, weight);
  }
}

void SparseIndex::add_products(const SparseVector& query, float factor,
                               std::span<float> out) const {
  for (const auto& [hash, weight] : query) {
    const auto found = postings_.find(hash);
    if (found == postings_.end()) continue;
    for (const auto& [row, other] : found->second) out[at(row)] += factor * weight * other;
  }
}

SparseIndex::Postings SparseIndex::rare_products(const SparseVector& query) const {
  std::vector<std::pair<const Postings*, float>> lists;
  for (const auto& [hash, weight] : query) {
    const auto found = postings_.find(hash);
    if (found != postings_.end()) lists.emplace_back(&found->second, weight);
  }
  std::ranges::stable_sort(lists, {}, [](const auto& list) { return list.first->size(); });
  Postings out;
  out.reserve(kMostPostings);  // so that no exception leaves `sums` changed
  auto& sums = per_thread<std::vector<float>, SparseIndex>();  // zero between calls
  sums.resize(std::max(sums.size(), size_));
  for (std::size_t left = kMostPostings; const auto& [list, weight] : lists) {
    const auto some = std::span(*list).first(std::min(left, list->size()));
    left -= some.size();
    for (const auto& [row, other] : some) {
      if (sums[at(row)] == 0) out.emplace_back(row, 0.0F);
      sums[at(row)] += weight * other;
    }
  }
  for (auto& [row, product] : out) product = std::exchange(sums[at(row)], 0.0F);
  return out;
}

Words words_of(std::string_view text) {
  const std::vector<std::u32string> words = split_words(text);
  if (words.empty()) return {};
  const auto stem = [](std::u32string_view word) {
    return hash_letters(word.size() > 3 && word.ends_with(U's') ? word.substr(0, word.size() - 1)
                                                                : word);
  };
  return {stem(words.front()), stem(words.back()), static_cast<std::int32_t>(words.size())};
}

TextVectors::TextVectors(std::span<const std::string> texts, const Tensor& encoded,
                         const NgramWeights& weights)
    : dense(encoded), sparse(texts.size()), words(texts.size()) {
  parallel_for(size(), 256, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      sparse[at(i)] = weights.vector(texts[at(i)]);
      words[at(i)] = words_of(texts[at(i)]);
    }
  });
}

void TextVectors::fill_dense() {
  if (dense.defined()) return;
  dense = Tensor::empty(size(), kHashedDim);
  const Rows rows(dense);
  parallel_for(size(), 256, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      std::ranges::fill(rows[i], 0.0F);
      for (const auto& [hash, weight] : sparse[at(i)]) {  // Weinberger et al. 2009
        rows[i][(hash >> 1) % kHashedDim] += (hash & 1U) != 0 ? weight : -weight;
      }
      normalize(rows[i]);
    }
  });
}

TextVectors TextVectors::select(std::span<const std::int32_t> rows) const {
  TextVectors out;
  if (dense.defined()) out.dense = Tensor::empty(std::ssize(rows), dense.cols());
  for (const std::int32_t row : rows) {
    if (dense.defined()) std::ranges::copy(Rows(dense)[row], Rows(out.dense)[out.size()].begin());
    out.sparse.push_back(sparse[at(row)]);
    out.words.push_back(words[at(row)]);
  }
  out.fill_dense();
  return out;
}

}  // namespace spiraltorch::semantic
