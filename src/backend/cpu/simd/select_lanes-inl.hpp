// Top-k of short rows for small k, with one row in each SIMD lane. Included by select.cpp once per
// target.
#if defined(SPIRALTORCH_SELECT_LANES_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SELECT_LANES_INL
#undef SPIRALTORCH_SELECT_LANES_INL
#else
#define SPIRALTORCH_SELECT_LANES_INL
#endif

#include <algorithm>
#include <bit>
#include <cstdint>

#include "backend/cpu/simd/ball_block-inl.hpp"
#include "backend/cpu/simd/select_keys-inl.hpp"

// Each word packs a key's upper bits with the complement of its column, so that sorting networks
// need only min and max (Batcher, AFIPS 1968). The result is exact if the upper bits of the best k
// + 1 keys differ. Other rows are left to the caller.
HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

inline constexpr auto kRowsAtOnce = static_cast<std::int64_t>(hn::MaxLanes(DU()));

template <class V>
HWY_INLINE void larger_first(V& a, V& b) {
  const V smaller = hn::Min(a, b);
  a = hn::Max(a, b);
  b = smaller;
}

// Batcher's odd-even merge of every kStep-th of kCount words, whose two halves each descend.
template <int kCount, int kStep = 1>
HWY_INLINE void merge_halves(VU* v) {
  if constexpr (2 * kStep == kCount) {
    larger_first(v[0], v[kStep]);
  } else {
    merge_halves<kCount, 2 * kStep>(v);
    merge_halves<kCount, 2 * kStep>(v + kStep);
    for (int i = kStep; i + kStep < kCount; i += 2 * kStep) larger_first(v[i], v[i + kStep]);
  }
}

template <int kCount>
HWY_INLINE void sort_words(VU* v) {
  if constexpr (kCount > 1) {
    sort_words<kCount / 2>(v);
    sort_words<kCount / 2>(v + kCount / 2);
    merge_halves<kCount>(v);
  }
}

// Sorts a bitonic sequence: one that falls and then rises.
template <int kCount>
HWY_INLINE void sort_bitonic(VU* v) {
  if constexpr (kCount > 1) {
    for (int i = 0; i < kCount / 2; ++i) larger_first(v[i], v[i + kCount / 2]);
    sort_bitonic<kCount / 2>(v);
    sort_bitonic<kCount / 2>(v + kCount / 2);
  }
}

// Moves the kCount + 1 largest of n vectors of words to the front, descending. The words are
// followed by zeros. `ahead` is prefetched meanwhile.
template <int kCount>
HWY_NOINLINE void largest_words(std::uint32_t* words, std::int64_t n, const float* ahead) {
  const DU d;
  VU best[kCount], next = hn::Zero(d);
  for (VU& word : best) word = next;
  for (std::int64_t first = 0; first < n; first += kCount) {
    for (std::int64_t i = 0; i < kCount * kRowsAtOnce; i += 16) {
      __builtin_prefetch(ahead + first * kRowsAtOnce + i);
    }
    VU more[kCount];
    for (int i = 0; i < kCount; ++i) more[i] = hn::Load(d, words + (first + i) * kRowsAtOnce);
    sort_words<kCount>(more);
    for (int i = 0; i < kCount; ++i) {
      larger_first(best[i], more[kCount - 1 - i]);
      next = hn::Max(next, more[kCount - 1 - i]);
    }
    sort_bitonic<kCount>(best);
  }
  for (int i = 0; i < kCount; ++i) hn::Store(best[i], d, words + i * kRowsAtOnce);
  hn::Store(next, d, words + kCount * kRowsAtOnce);
}

// Packs keys and columns into words. Ignored elements get the upper bits 0, like the padding, so
// rows that select one are left to the caller.
template <class K>
void words_of(const float* x, std::int64_t n, std::uint32_t low, std::uint32_t* words) {
  constexpr std::int64_t kPart = 64;
  const DU d;
  HWY_ALIGN float turned[kPart * kRowsAtOnce];
  VU column = hn::Set(d, low);
  for (std::int64_t first = 0; first < n; first += kPart) {
    const std::int64_t count = std::min(kPart, n - first);
    transpose_to(x + first, n, kRowsAtOnce, count, turned, kRowsAtOnce);
    for (std::int64_t j = 0; j < count; ++j, words += kRowsAtOnce) {
      const auto v = K::load(turned + j * kRowsAtOnce);
      const VU key = hn::IfThenElseZero(hn::RebindMask(d, K::valid(v)), K::to_unsigned(v));
      hn::Store(hn::Or(hn::And(key, hn::Set(d, ~low)), column), d, words);
      column = hn::Sub(column, hn::Set(d, 1));
    }
  }
}

template <class K>
std::uint64_t best_by_lanes_of(const float* x, std::int64_t n, std::int64_t k, bool sorted,
                               std::uint32_t* out) {
  const DU d;
  const std::uint32_t low = std::bit_ceil(static_cast<std::uint32_t>(n)) - 1;
  const auto largest = k <= kLaneBest / 2 ? largest_words<kLaneBest / 2> : largest_words<kLaneBest>;
  HWY_ALIGN std::uint32_t words[(kLaneColumns + kLaneBest) * kRowsAtOnce];
  words_of<K>(x, n, low, words);
  std::fill_n(words + n * kRowsAtOnce, kLaneBest * kRowsAtOnce, 0);
  largest(words, n, x + n * kRowsAtOnce);
  const VU mask = hn::Set(d, low);
  std::uint64_t unsure = 0;
  for (std::uint32_t* at = words; at < words + k * kRowsAtOnce; at += kRowsAtOnce) {
    const VU word = hn::Load(d, at), next = hn::Load(d, at + kRowsAtOnce);
    unsure |= bits_of(d, hn::Eq(hn::Or(word, mask), hn::Or(next, mask)));
    hn::Store(hn::And(word, mask), d, at);
  }
  if (!sorted) {
    std::fill_n(words + k * kRowsAtOnce, kLaneBest * kRowsAtOnce, 0);
    largest(words, k, x);
  }
  for (std::int64_t at = 0; at < k * kRowsAtOnce; at += kRowsAtOnce) {
    hn::StoreU(hn::Xor(hn::Load(d, words + at), mask), d, out + at);
  }
  return unsure;
}

}  // namespace
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#endif
