#include "backend/cpu/simd/few_rows.hpp"

#include <algorithm>

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/few_rows.cpp"
#include "hwy/foreach_target.h"
// Highway's header follows foreach_target, which sets its target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using D = hn::ScalableTag<float>;
using One = hn::CappedTag<float, 1>;

constexpr std::int64_t kLanes = hn::MaxLanes(D());
constexpr std::int64_t kTerms = 4;    // rows of b that are read side by side
constexpr std::int64_t kColumns = 3;  // columns read side by side if b is transposed
constexpr std::int64_t kRows = 4;     // rows of a at a time; their sums fill 12 registers

// Adds `terms` terms, starting at k, to the sums of all rows, for `vectors` vectors of columns
// starting at j.
template <std::int64_t terms, std::int64_t vectors, class Tag>
HWY_INLINE void add_terms(Tag d, const FewRows& p, std::int64_t k, std::int64_t j) {
  hn::Vec<Tag> right[terms][vectors];
  HWY_UNROLL(4)
  for (std::int64_t t = 0; t < terms; ++t) {
    const float* from = p.b + (k + t) * p.b_stride + j;
    HWY_UNROLL(2)
    for (std::int64_t v = 0; v < vectors; ++v) {
      if (v * kLanes % 16 == 0) {  // once for each cache line
        __builtin_prefetch(from + v * kLanes + kTerms * p.b_stride);
      }
      right[t][v] = hn::LoadU(d, from + v * kLanes);
    }
  }

  const float* a = p.a + k;
  float* sums = p.sums + j;
  for (std::int64_t i = 0; i < p.rows; ++i, a += p.a_stride, sums += p.sums_stride) {
    hn::Vec<Tag> sum[vectors];
    HWY_UNROLL(2)
    for (std::int64_t v = 0; v < vectors; ++v) {
      sum[v] = hn::LoadU(d, sums + v * kLanes);
    }
    HWY_UNROLL(8)
    for (std::int64_t n = 0; n < terms * vectors; ++n) {
      const std::int64_t t = n / vectors, v = n % vectors;
      sum[v] = hn::MulAdd(hn::Set(d, a[t]), right[t][v], sum[v]);
    }
    HWY_UNROLL(2)
    for (std::int64_t v = 0; v < vectors; ++v) {
      hn::StoreU(sum[v], d, sums + v * kLanes);
    }
  }
}

template <std::int64_t terms>
HWY_INLINE void add_terms_to_all(const FewRows& p, std::int64_t k) {
  std::int64_t j = 0;
  for (; j + 2 * kLanes <= p.cols; j += 2 * kLanes) {
    add_terms<terms, 2>(D(), p, k, j);
  }
  const hn::CappedTag<float, 4> few;
  for (constexpr std::int64_t kFew = hn::MaxLanes(few); j + kFew <= p.cols; j += kFew) {
    add_terms<terms, 1>(few, p, k, j);
  }
  for (; j < p.cols; ++j) {
    add_terms<terms, 1>(One(), p, k, j);
  }
}

void by_rows(const FewRows& product) {
  const FewRows p = product;  // a local copy, which vector stores cannot alias
  for (std::int64_t i = 0; i < p.rows; ++i) {
    std::fill_n(p.sums + i * p.sums_stride, p.cols, 0.0F);
  }
  std::int64_t k = 0;
  for (; k + kTerms <= p.depth; k += kTerms) {
    add_terms_to_all<kTerms>(p, k);
  }
  for (; k < p.depth; ++k) {
    add_terms_to_all<1>(p, k);
  }
}

// Computes the inner products of `rows` rows, starting at i, with the columns j, j + step, and so
// on. The first rows also prefetch the next columns.
template <std::int64_t rows>
void inner_products(const FewRows& p, std::int64_t i, std::int64_t j, std::int64_t step) {
  const D d;
  const float* a = p.a + i * p.a_stride;
  const float* b[kColumns];
  std::int64_t column[kColumns];
  for (std::int64_t c = 0; c < kColumns; ++c) {
    column[c] = std::min(j + c * step, p.cols - 1);
    b[c] = p.b + column[c] * p.b_stride;
  }

  hn::Vec<D> sum[rows * kColumns];
  HWY_UNROLL(12)
  for (auto& each : sum) {
    each = hn::Zero(d);
  }
  std::int64_t k = 0;
  for (; k + kLanes <= p.depth; k += kLanes) {
    hn::Vec<D> right[kColumns];
    HWY_UNROLL(3)
    for (std::int64_t c = 0; c < kColumns; ++c) {
      __builtin_prefetch(b[c] + k + p.b_stride);
      right[c] = hn::LoadU(d, b[c] + k);
    }
    HWY_UNROLL(12)
    for (std::int64_t n = 0; n < rows * kColumns; ++n) {
      const auto left = hn::LoadU(d, a + n / kColumns * p.a_stride + k);
      sum[n] = hn::MulAdd(left, right[n % kColumns], sum[n]);
    }
  }

  HWY_UNROLL(12)
  for (std::int64_t n = 0; n < rows * kColumns; ++n) {
    const std::int64_t r = n / kColumns, c = n % kColumns;
    float total = hn::GetLane(hn::SumOfLanes(d, sum[n]));
    for (std::int64_t rest = k; rest < p.depth; ++rest) {
      total += a[r * p.a_stride + rest] * b[c][rest];
    }
    p.sums[(i + r) * p.sums_stride + column[c]] = total;
  }
}

// Reads three columns at a time, one from each third of b, so that memory is read in three long
// streams.
void by_columns(const FewRows& p) {
  constexpr decltype(&inner_products<1>) kByCount[kRows] = {inner_products<1>, inner_products<2>,
                                                            inner_products<3>, inner_products<4>};
  const std::int64_t step = (p.cols + kColumns - 1) / kColumns;
  for (std::int64_t j = 0; j < step; ++j) {
    for (std::int64_t i = 0; i < p.rows; i += kRows) {
      kByCount[std::min(kRows, p.rows - i) - 1](p, i, j, step);
    }
  }
}

}  // namespace
const FewRowsTable kFewRows{by_rows, by_columns};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kFewRows
#define SPIRALTORCH_SIMD_GETTER few_rows_table
#include "backend/cpu/simd/getter.inc"
