#include "backend/cpu/simd/attention.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "backend/cpu/simd/gemm.hpp"
#include "backend/cpu/simd/level.hpp"
#include "backend/cpu/simd/targets.hpp"
#include "spiraltorch/base/interrupt.hpp"

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "backend/cpu/simd/attention.cpp"
#include "hwy/foreach_target.h"
// Highway's headers follow foreach_target, which sets their target.
#include "backend/cpu/simd/math-inl.hpp"
#include "hwy/highway.h"

// A panel has one query per lane and one line per key or column. So the softmax needs no sums
// across lanes, and the micro-kernel of the matrix product reads keys and values in place.
HWY_BEFORE_NAMESPACE();
namespace spiraltorch::cpu::HWY_NAMESPACE {
namespace {

namespace hn = hwy::HWY_NAMESPACE;
using D = hn::ScalableTag<float>;
using V = hn::Vec<D>;

constexpr std::int64_t kLanes = hn::MaxLanes(D());
constexpr std::int64_t kLine = 2 * kLanes;  // the micro-kernel's NR
constexpr float kNever = -std::numeric_limits<float>::infinity();
static_assert(kLine <= kAttentionQueries);

// The queries of one panel.
struct Queries {
  Queries(const AttentionHead& h, std::int64_t begin, std::int64_t end)
      : first(begin),
        count(std::min(kLine, end - begin)),
        lanes(count > kLanes ? kLine : kLanes),
        keys(h.causal ? begin + count + h.keys - h.length : h.keys) {}
  std::int64_t first, count;
  std::int64_t lanes;  // count, rounded up to whole vectors
  std::int64_t keys;   // number of keys that any of these queries attends to
};

// c (rows × cols) = a (rows × depth) · panel.
struct PanelProduct {
  MatrixView a;
  std::int64_t rows, depth;
  const float* panel;
  float* c;
  std::int64_t cols;
  bool accumulate = false;
  std::int64_t c_stride = kLine;
};

void multiply(const GemmTable& gemm, const PanelProduct& p) {
  const std::int64_t tiles = (p.rows + gemm.tile_rows - 1) / gemm.tile_rows;
  const std::int64_t step = (p.rows + tiles - 1) / tiles;
  for (std::int64_t i = 0; i < p.rows; i += step) {
    gemm.tile({p.a.data + i * p.a.row_stride, p.a.row_stride, p.a.col_stride, p.panel, kLine,
               p.c + i * p.c_stride, p.c_stride, std::min(step, p.rows - i), p.cols, p.depth,
               p.accumulate});
  }
}

// Copies the queries' rows of x, times a factor, into a panel of `width` lines.
void to_panel(const float* x, std::int64_t stride, const Queries& q, std::int64_t width,
              float factor, float* panel) {
  [[assume(width > 0)]];
  if (q.count < q.lanes) std::fill_n(panel, width * kLine, 0.0F);
  for (std::int64_t i = 0; i < q.count; ++i) {
    const float* row = x + (q.first + i) * stride;
    for (std::int64_t c = 0; c < width; ++c) panel[c * kLine + i] = row[c] * factor;
  }
}

void from_panel(const float* panel, const Queries& q, std::int64_t width, float* x,
                std::int64_t stride) {
  for (std::int64_t i = 0; i < q.count; ++i) {
    float* row = x + (q.first + i) * stride;
    for (std::int64_t c = 0; c < width; ++c) row[c] = panel[c * kLine + i];
  }
}

void scale_lines(float* column, std::int64_t lines, V factor) {
  for (float* at = column; at < column + lines * kLine; at += kLine) {
    hn::Store(hn::Mul(hn::Load(D(), at), factor), D(), at);
  }
}

float scale_of(const AttentionHead& h) { return 1.0F / std::sqrt(static_cast<float>(h.width)); }

// Computes the scores of the keys from `key` on, −∞ where masked. Returns the number of keys.
std::int64_t score(const AttentionHead& h, const Queries& q, std::int64_t key, const float* queries,
                   float* scores) {
  const std::int64_t keys = std::min(kAttentionKeys, q.keys - key);
  multiply(gemm_table(),
           {{h.k + key * h.k_stride, h.k_stride, 1}, keys, h.width, queries, scores, q.lanes});
  if (!h.causal) return keys;
  const std::int64_t own = q.first + h.keys - h.length;  // the first query's last key
  for (std::int64_t j = std::max(key, own); j < key + keys; ++j) {
    std::fill_n(scores + (j - key) * kLine, j - own, kNever);
  }
  return keys;
}

// Runs one step of the online softmax for a vector of queries: scores become weights relative to
// the new maximum. Returns the factor that rescales sums taken relative to the old maximum.
HWY_INLINE V softmax_step(float* scores, std::int64_t keys, float* tops, float* sums) {
  const D d;
  const V before = hn::Load(d, tops);
  V top = before, sum = hn::Zero(d);
  for (std::int64_t j = 0; j < keys; ++j) top = hn::Max(top, hn::Load(d, scores + j * kLine));
  for (std::int64_t j = 0; j < keys; ++j) {
    const V weight = safe_exp(D(), hn::Sub(hn::Load(d, scores + j * kLine), top));
    hn::Store(weight, d, scores + j * kLine);
    sum = hn::Add(sum, weight);
  }
  const V factor = safe_exp(D(), hn::Sub(before, top));
  hn::Store(top, d, tops);
  hn::Store(hn::MulAdd(hn::Load(d, sums), factor, sum), d, sums);
  return factor;
}

void forward_panel(const AttentionHead& h, const Queries& q) {
  const D d;
  const std::int64_t stride = h.k_stride;
  float* scores = h.scratch;
  float* queries = scores + kAttentionKeys * kLine;
  float* result = queries + h.width * kLine;
  HWY_ALIGN float tops[kLine];
  HWY_ALIGN float sums[kLine] = {};
  std::fill_n(tops, kLine, kNever);
  to_panel(h.q, h.q_stride, q, h.width, scale_of(h), queries);
  for (std::int64_t key = 0; key < q.keys; key += kAttentionKeys) {
    const std::int64_t keys = score(h, q, key, queries, scores);
    for (std::int64_t i = 0; i < q.lanes; i += kLanes) {
      const V factor = softmax_step(scores + i, keys, tops + i, sums + i);
      if (key > 0) scale_lines(result + i, h.width, factor);
    }
    const MatrixView values{h.k + key * stride + h.key_dim, 1, stride};
    multiply(gemm_table(), {values, h.width, keys, scores, result, q.lanes, key > 0});
  }
  for (std::int64_t i = 0; i < q.lanes; i += kLanes) {
    const V sum = hn::Load(d, sums + i);
    scale_lines(result + i, h.width, hn::Div(hn::Set(d, 1.0F), sum));
    hn::Store(hn::Add(hn::Load(d, tops + i), safe_log(d, sum)), d, tops + i);
  }
  from_panel(result, q, h.width, h.out, h.dim);
  std::copy_n(tops, q.count, h.log_sums + q.first);
}

void forward(const AttentionHead& h, std::int64_t begin, std::int64_t end) {
  for (; begin < end; begin += kLine) forward_panel(h, Queries(h, begin, end));
}

// For a vector of queries, turns scores into weights, and gradients with respect to the weights
// into gradients with respect to q·k.
HWY_INLINE void softmax_backward(float* scores, float* slopes, std::int64_t keys, V log_sum,
                                 V mean_slope, float scale) {
  const D d;
  for (std::int64_t at = 0; at < keys * kLine; at += kLine) {
    const V weight = safe_exp(D(), hn::Sub(hn::Load(d, scores + at), log_sum));
    const V excess = hn::Mul(hn::Sub(hn::Load(d, slopes + at), mean_slope), hn::Set(d, scale));
    hn::Store(weight, d, scores + at);
    hn::Store(hn::Mul(weight, excess), d, slopes + at);
  }
}

void backward_panel(const AttentionHead& h, const Queries& q) {
  const D d;
  const GemmTable& gemm = gemm_table();
  const std::int64_t stride = h.k_stride, room = (h.width + kLine) * kLine;
  float* scores = h.scratch;
  float* slopes = scores + kAttentionKeys * kLine;
  float* queries = slopes + kAttentionKeys * kLine;
  float *g = queries + room, *by_q = g + room, *q_rows = by_q + room, *g_rows = q_rows + room;
  to_panel(h.q, h.q_stride, q, h.width, scale_of(h), queries);
  to_panel(h.g, h.dim, q, h.width, 1.0F, g);
  to_panel(h.out, h.dim, q, h.width, 1.0F, by_q);
  gemm.pack_b({h.q + q.first * h.q_stride, h.q_stride, 1}, q.count, h.width, q_rows);
  gemm.pack_b({h.g + q.first * h.dim, h.dim, 1}, q.count, h.width, g_rows);
  HWY_ALIGN float log_sums[kLine] = {};
  HWY_ALIGN float means[kLine];  // ⟨g, out⟩: weighted mean of the weights' gradients
  std::copy_n(h.log_sums + q.first, q.count, log_sums);
  for (std::int64_t i = 0; i < q.lanes; i += kLanes) {
    V sum = hn::Zero(d);
    for (std::int64_t at = i; at < h.width * kLine; at += kLine) {
      sum = hn::MulAdd(hn::Load(d, g + at), hn::Load(d, by_q + at), sum);
    }
    hn::Store(sum, d, means + i);
  }
  for (std::int64_t key = 0; key < q.keys; key += kAttentionKeys) {
    const std::int64_t keys = score(h, q, key, queries, scores);
    const float* k = h.k + key * stride;
    multiply(gemm, {{k + h.key_dim, stride, 1}, keys, h.width, g, slopes, q.lanes});
    for (std::int64_t i = 0; i < q.lanes; i += kLanes) {
      softmax_backward(scores + i, slopes + i, keys, hn::Load(d, log_sums + i),
                       hn::Load(d, means + i), scale_of(h));
    }
    multiply(gemm, {{k, 1, stride}, h.width, keys, slopes, by_q, q.lanes, key > 0});
    for (std::int64_t c = 0; c < h.width; c += kLine) {
      const auto add = [&](const float* weights, const float* rows, std::int64_t part) {
        float* to = h.by_k + key * stride + part * h.key_dim + c;
        const std::int64_t cols = std::min(kLine, h.width - c);
        const MatrixView by_key{weights, kLine, 1};
        multiply(gemm, {by_key, keys, q.count, rows + c * q.count, to, cols, true, stride});
      };
      add(slopes, q_rows, 0);
      add(scores, g_rows, 1);
    }
  }
  from_panel(by_q, q, h.width, h.by_q, h.q_stride);
}

void backward(const AttentionHead& h) {
  for (std::int64_t begin = 0; begin < h.length; begin += kLine) {
    if (begin % 256 == 128) check_interrupt();
    backward_panel(h, Queries(h, begin, h.length));
  }
}

// A single query processes this many keys at once, to share loads of the query and stores of sums.
constexpr std::int64_t kKeysAtOnce = 4;

// The rows of keys or values from `first` on. Indices past the end repeat the last row.
struct KeyRows {
  KeyRows(const float* all, const AttentionHead& h, std::int64_t first) {
    for (std::int64_t i = 0; i < kKeysAtOnce; ++i) {
      at[i] = all + std::min(first + i, h.keys - 1) * h.k_stride;
    }
  }
  // Prefetches some columns of the next rows.
  HWY_INLINE void prefetch(const AttentionHead& h, std::int64_t column) const {
    for (const float* row : at) {
      for (std::int64_t c = column; c < column + h.width; c += 16) {
        __builtin_prefetch(row + kKeysAtOnce * h.k_stride + c);
      }
    }
  }
  const float* at[kKeysAtOnce];
};

// Writes the scaled inner products of x with the rows' columns from `column` on.
HWY_INLINE void inner_products(const float* x, const KeyRows& rows, std::int64_t column,
                               std::int64_t width, float scale, float* out) {
  const D d;
  V sums[kKeysAtOnce] = {hn::Zero(d), hn::Zero(d), hn::Zero(d), hn::Zero(d)};
  std::int64_t c = 0;
  for (; c + kLanes <= width; c += kLanes) {
    const V part = hn::LoadU(d, x + c);
    HWY_UNROLL(4) for (std::int64_t i = 0; i < kKeysAtOnce; ++i) {
      sums[i] = hn::MulAdd(part, hn::LoadU(d, rows.at[i] + column + c), sums[i]);
    }
  }
  HWY_UNROLL(4) for (std::int64_t i = 0; i < kKeysAtOnce; ++i) {
    float sum = hn::GetLane(hn::SumOfLanes(d, sums[i]));
    for (std::int64_t rest = c; rest < width; ++rest) {
      sum += x[rest] * rows.at[i][column + rest];
    }
    out[i] = scale * sum;
  }
}

// Adds the weighted columns of the rows to `sum`.
HWY_INLINE void add_multiples(float* sum, const float* weights, const KeyRows& rows,
                              std::int64_t column, std::int64_t width) {
  const D d;
  const V factors[kKeysAtOnce] = {hn::Set(d, weights[0]), hn::Set(d, weights[1]),
                                  hn::Set(d, weights[2]), hn::Set(d, weights[3])};
  std::int64_t c = 0;
  for (; c + kLanes <= width; c += kLanes) {
    V total = hn::LoadU(d, sum + c);
    HWY_UNROLL(4) for (std::int64_t i = 0; i < kKeysAtOnce; ++i) {
      total = hn::MulAdd(factors[i], hn::LoadU(d, rows.at[i] + column + c), total);
    }
    hn::StoreU(total, d, sum + c);
  }
  for (; c < width; ++c) {
    for (std::int64_t i = 0; i < kKeysAtOnce; ++i) {
      sum[c] += weights[i] * rows.at[i][column + c];
    }
  }
}

// Turns whole vectors of scores into their softmax.
SoftmaxTotal normalise(float* scores, std::int64_t count) {
  const D d;
  V top = hn::Set(d, kNever), sum = hn::Zero(d);
  for (std::int64_t j = 0; j < count; j += kLanes) {
    top = hn::Max(top, hn::Load(d, scores + j));
  }
  top = hn::MaxOfLanes(d, top);
  for (std::int64_t j = 0; j < count; j += kLanes) {
    const V weight = safe_exp(D(), hn::Sub(hn::Load(d, scores + j), top));
    hn::Store(weight, d, scores + j);
    sum = hn::Add(sum, weight);
  }
  sum = hn::SumOfLanes(d, sum);
  for (std::int64_t j = 0; j < count; j += kLanes) {
    hn::Store(hn::Div(hn::Load(d, scores + j), sum), d, scores + j);
  }
  return {hn::GetLane(top), hn::GetLane(sum)};
}

void one_query(const AttentionHead& first, std::int64_t heads, SoftmaxTotal* totals) {
  const AttentionHead h = first;  // a local copy, which vector stores cannot alias
  const std::int64_t line = one_query_scratch(h.keys), sharing = h.dim / h.key_dim;
  const float scale = scale_of(h);

  // Compute each head's weights. Weights past the last key become 0.
  for (std::int64_t j = 0; j < h.keys; j += kKeysAtOnce) {
    const KeyRows keys(h.k, h, j);
    for (std::int64_t i = 0, column = 0; i < heads; column += h.width) {
      keys.prefetch(h, column);
      for (const std::int64_t end = i + sharing; i < end; ++i) {
        inner_products(h.q + i * h.width, keys, column, h.width, scale, h.scratch + i * line + j);
      }
    }
  }
  for (std::int64_t i = 0; i < heads; ++i) {
    std::fill(h.scratch + i * line + h.keys, h.scratch + (i + 1) * line, kNever);
    totals[i] = normalise(h.scratch + i * line, line);
  }

  // Sum the weighted values.
  std::fill_n(h.out, heads * h.width, 0.0F);
  for (std::int64_t j = 0; j < h.keys; j += kKeysAtOnce) {
    const KeyRows values(h.k + h.key_dim, h, j);
    for (std::int64_t i = 0, column = 0; i < heads; column += h.width) {
      values.prefetch(h, column);
      for (const std::int64_t end = i + sharing; i < end; ++i) {
        add_multiples(h.out + i * h.width, h.scratch + i * line + j, values, column, h.width);
      }
    }
  }
}

void rotate(const float* x, const float* cos, const float* sin, std::int64_t half,
            std::int64_t cols, float* out) {
  const D d;
  for (const float* end = x + cols; x < end; x += 2 * half, out += 2 * half) {
    std::int64_t i = 0;
    for (; i + kLanes <= half; i += kLanes) {
      const V a = hn::LoadU(d, x + i), b = hn::LoadU(d, x + half + i);
      const V c = hn::LoadU(d, cos + i), s = hn::LoadU(d, sin + i);
      hn::StoreU(hn::Sub(hn::Mul(a, c), hn::Mul(b, s)), d, out + i);
      hn::StoreU(hn::Add(hn::Mul(b, c), hn::Mul(a, s)), d, out + half + i);
    }
    for (; i < half; ++i) {
      out[i] = x[i] * cos[i] - x[half + i] * sin[i];
      out[half + i] = x[half + i] * cos[i] + x[i] * sin[i];
    }
  }
}

}  // namespace
const AttentionTable kAttention{forward, backward, one_query, rotate};
}  // namespace spiraltorch::cpu::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#define SPIRALTORCH_SIMD_TABLE kAttention
#define SPIRALTORCH_SIMD_GETTER attention_table
#include "backend/cpu/simd/getter.inc"
