// Loops over the columns of one row, and sums over blocks of rows. Per-target include guard, as
// Highway's headers.
#if defined(SPIRALTORCH_SIMD_ROW_LOOP_INL) == defined(HWY_TARGET_TOGGLE)
#ifdef SPIRALTORCH_SIMD_ROW_LOOP_INL
#undef SPIRALTORCH_SIMD_ROW_LOOP_INL
#else
#define SPIRALTORCH_SIMD_ROW_LOOP_INL
#endif

#include <algorithm>
#include <cstdint>
#include <type_traits>
#include <vector>

#include "hwy/highway.h"
#include "spiraltorch/runtime/parallel.hpp"

HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop {

namespace hn = hwy::HWY_NAMESPACE;

/// Calls `body(d, column)` for whole vectors of T, and then for single columns.
template <class T, class Body>
HWY_INLINE void each_vector(std::int64_t cols, const Body& body) {
  constexpr auto kStep = static_cast<std::int64_t>(hn::MaxLanes(hn::ScalableTag<T>()));
  std::int64_t j = 0;
  for (; j + kStep <= cols; j += kStep) {
    body(hn::ScalableTag<T>(), j);
  }
  for (; j < cols; ++j) {
    body(hn::CappedTag<T, 1>(), j);
  }
}

/// Floats as a vector of `d`, whose lanes may be doubles.
template <class D>
HWY_INLINE auto read(D d, const float* from) {
  if constexpr (std::is_same_v<hn::TFromD<D>, float>) {
    return hn::LoadU(d, from);
  } else {
    return hn::PromoteTo(d, hn::LoadU(hn::Rebind<float, D>(), from));
  }
}

template <class D, class V>
HWY_INLINE void write(D d, V v, float* to) {
  if constexpr (std::is_same_v<hn::TFromD<D>, float>) {
    hn::StoreU(v, d, to);
  } else {
    const hn::Rebind<float, D> narrow;
    hn::StoreU(hn::DemoteTo(narrow, v), narrow, to);
  }
}

/// sum + v·number.
template <class D, class V>
HWY_INLINE V plus(D d, V sum, V v, hn::TFromD<D> number) {
  return hn::MulAdd(v, hn::Set(d, number), sum);
}

/// Adds v·number to the lanes at `to`.
template <class D, class V>
HWY_INLINE void accumulate(D d, hn::TFromD<D>* to, V v, hn::TFromD<D> number) {
  hn::StoreU(plus(d, hn::LoadU(d, to), v, number), d, to);
}

/// An inner product, from the vectors of `each_vector`.
template <class T>
class Dot {
 public:
  HWY_INLINE Dot() : lanes_(hn::Zero(Tag())) {}

  template <class V>
  HWY_INLINE void add(V a, V b) {
    if constexpr (std::is_same_v<V, hn::Vec<Tag>>) {
      lanes_ = hn::MulAdd(a, b, lanes_);
    } else {
      rest_ += hn::GetLane(hn::Mul(a, b));
    }
  }
  [[nodiscard]] HWY_INLINE T value() const {
    return hn::GetLane(hn::SumOfLanes(Tag(), lanes_)) + rest_;
  }

 private:
  using Tag = hn::ScalableTag<T>;
  hn::Vec<Tag> lanes_;
  T rest_ = 0;
};

template <class T>
HWY_INLINE T squared_norm(const float* row, std::int64_t cols) {
  Dot<T> squares;
  each_vector<T>(cols, [&](auto d, std::int64_t j) HWY_ATTR {
    const auto x = read(d, row + j);
    squares.add(x, x);
  });
  return squares.value();
}

/// Rows of a task. It depends on the shape alone, so sums do not depend on the number of threads.
inline std::int64_t block_rows(std::int64_t cols) {
  return std::max<std::int64_t>(32, 32'768 / std::max<std::int64_t>(cols, 8));
}

/// Calls `body(i, sums)` for each row i, in parallel blocks, and returns the `count` sums that it
/// has added to.
template <class T, class Body>
std::vector<double> sum_rows(std::int64_t rows, std::int64_t block, std::int64_t count,
                             const Body& body) {
  const std::int64_t blocks = (rows + block - 1) / block;
  const std::int64_t apart = count == 0 ? 0 : count + 16;  // threads share no cache line
  std::vector<T> parts(static_cast<std::size_t>(blocks * apart));
  parallel_blocks(rows, block, [&](std::int64_t b, std::int64_t begin, std::int64_t end) HWY_ATTR {
    for (std::int64_t i = begin; i < end; ++i) {
      body(i, parts.data() + b * apart);
    }
  });

  std::vector<double> sums(static_cast<std::size_t>(count));
  for (std::int64_t b = 0; b < blocks; ++b) {
    std::transform(sums.begin(), sums.end(), parts.begin() + b * apart, sums.begin(),
                   [](double sum, T part) { return sum + part; });
  }
  return sums;
}

/// The same without sums.
template <class Body>
void each_row(std::int64_t rows, std::int64_t block, const Body& body) {
  sum_rows<float>(rows, block, 0, [&](std::int64_t i, float* /*sums*/) HWY_ATTR { body(i); });
}

}  // namespace spiraltorch::cpu::HWY_NAMESPACE::row_loop
HWY_AFTER_NAMESPACE();

#endif
