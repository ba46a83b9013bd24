#include "backend/cpu/simd/row_sums.hpp"

#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/row_sums.cpp"
#include "hwy/foreach_target.h"
// Highway's header follows foreach_target, which sets its target.
#include "hwy/highway.h"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;

// The terms of one row of a sparse product.
struct WeightedRows {
  const SparseProduct& product;
  std::int64_t first;
  std::int64_t count;

  [[nodiscard]] HWY_INLINE const float* row(std::int64_t i) const {
    return product.table + product.columns[first + i] * product.cols;
  }
  [[nodiscard]] HWY_INLINE double weight(std::int64_t i) const {
    return product.values[product.order != nullptr ? product.order[first + i] : first + i];
  }
};

// The terms of one row of a scatter.
struct ListedRows {
  const RowSegment& segment;
  std::int64_t count;

  [[nodiscard]] HWY_INLINE const float* row(std::int64_t i) const {
    return segment.table + segment.begin[i] * segment.cols;
  }
  [[nodiscard]] HWY_INLINE static double weight(std::int64_t /*i*/) { return 1.0; }
};

// The terms of a linear combination.
struct GivenRows {
  const WeightedRow* terms;
  std::int64_t count;

  [[nodiscard]] HWY_INLINE const float* row(std::int64_t i) const { return terms[i].row; }
  [[nodiscard]] HWY_INLINE double weight(std::int64_t i) const { return terms[i].weight; }
};

// Sums the columns from `at` on while `vectors` vectors fit, and returns the first column left.
template <int vectors, class Wide, class Terms>
HWY_INLINE std::int64_t sum_columns(const Terms& terms, const float* start, std::int64_t at,
                                    std::int64_t cols, float* out) {
  const Wide wide;
  const hn::Rebind<float, Wide> narrow;
  constexpr auto kStep = static_cast<std::int64_t>(hn::MaxLanes(Wide()));
  for (; at + vectors * kStep <= cols; at += vectors * kStep) {
    hn::Vec<Wide> sums[vectors];
    HWY_UNROLL(8)
    for (int v = 0; v < vectors; ++v) {
      sums[v] = start == nullptr ? hn::Zero(wide)
                                 : hn::PromoteTo(wide, hn::LoadU(narrow, start + at + v * kStep));
    }

    for (std::int64_t i = 0; i < terms.count; ++i) {
      const float* row = terms.row(i) + at;
      const auto weight = hn::Set(wide, terms.weight(i));
      HWY_UNROLL(8)
      for (int v = 0; v < vectors; ++v) {
        sums[v] =
            hn::MulAdd(weight, hn::PromoteTo(wide, hn::LoadU(narrow, row + v * kStep)), sums[v]);
      }
    }

    HWY_UNROLL(8)
    for (int v = 0; v < vectors; ++v) {
      hn::StoreU(hn::DemoteTo(narrow, sums[v]), narrow, out + at + v * kStep);
    }
  }
  return at;
}

template <class Terms>
HWY_INLINE void sum_terms(const Terms& terms, const float* start, std::int64_t cols, float* out) {
  using Full = hn::ScalableTag<double>;
  std::int64_t at = sum_columns<8, Full>(terms, start, 0, cols, out);
  at = sum_columns<4, Full>(terms, start, at, cols, out);
  at = sum_columns<2, Full>(terms, start, at, cols, out);
  at = sum_columns<1, Full>(terms, start, at, cols, out);
  at = sum_columns<1, hn::CappedTag<double, 2>>(terms, start, at, cols, out);
  sum_columns<1, hn::CappedTag<double, 1>>(terms, start, at, cols, out);
}

void multiply_rows(const SparseProduct& product, std::int64_t first, std::int64_t last) {
  const SparseProduct own = product;  // stores to the result cannot alias a copy
  for (std::int64_t i = first; i < last; ++i) {
    const WeightedRows terms{own, own.offsets[i], own.offsets[i + 1] - own.offsets[i]};
    sum_terms(terms, nullptr, own.cols, own.out + i * own.cols);
  }
}

void add_listed_rows(const RowSegment& segment) {
  const ListedRows terms{segment, segment.end - segment.begin};
  sum_terms(terms, segment.start, segment.cols, segment.out);
}

void combine_rows(std::span<const WeightedRow> terms, std::int64_t cols, float* out) {
  sum_terms(GivenRows{terms.data(), std::ssize(terms)}, nullptr, cols, out);
}

template <bool differences>
PairSums sum_pair(const float* x, const float* y, std::int64_t cols) {
  const hn::ScalableTag<double> wide;
  const hn::Rebind<float, decltype(wide)> narrow;
  const auto lanes = static_cast<std::int64_t>(hn::Lanes(wide));
  auto first = hn::Zero(wide);
  auto second = first;
  std::int64_t j = 0;
  for (; j + lanes <= cols; j += lanes) {
    const auto a = hn::PromoteTo(wide, hn::LoadU(narrow, x + j));
    const auto b = hn::PromoteTo(wide, hn::LoadU(narrow, y + j));
    const auto factor = differences ? hn::Sub(b, a) : b;
    first = hn::MulAdd(factor, differences ? factor : a, first);
    second = hn::MulAdd(factor, differences ? hn::Add(b, a) : b, second);
  }

  PairSums out{hn::GetLane(hn::SumOfLanes(wide, first)), hn::GetLane(hn::SumOfLanes(wide, second))};
  for (; j < cols; ++j) {
    const double a = x[j];
    const double b = y[j];
    out.first += differences ? (b - a) * (b - a) : a * b;
    out.second += differences ? (b - a) * (b + a) : b * b;
  }
  return out;
}

}  // namespace
const RowSumsTable kRowSums{
    multiply_rows, add_listed_rows, {sum_pair<false>, sum_pair<true>, combine_rows}};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kRowSums
#define SPIRALTORCH_SIMD_GETTER row_sums_table
#include "backend/cpu/simd/getter.inc"
