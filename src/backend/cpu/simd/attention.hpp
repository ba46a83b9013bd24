#pragma once

#include <cstdint>

// Attention of one head in one sequence, a version per instruction set.
namespace spiraltorch::cpu {

/// Each pointer is at the sequence's first token and the head's first column.
struct AttentionHead {
  std::int64_t dim;      ///< columns of all heads: the row stride of out and g
  std::int64_t key_dim;  ///< columns of all heads of the keys: the distance from k to v
  std::int64_t width;    ///< columns of this head
  std::int64_t length;   ///< number of queries
  std::int64_t keys;
  bool causal;  ///< if set, the last query attends to the last key
  const float* q;
  const float* k;
  std::int64_t q_stride, k_stride;  ///< row strides, also used for the gradients
  float* out;
  float* log_sums;  ///< log-sum-exp of each query's scores
  const float* g;   ///< backward only: the gradient with respect to out
  float* by_q;      ///< backward only
  float* by_k;      ///< backward only
  float* scratch;   ///< `attention_scratch(width)` floats, aligned
};

/// Keys per step, few enough that their scores stay in the L1 cache.
inline constexpr std::int64_t kAttentionKeys = 96;
inline constexpr std::int64_t kAttentionQueries = 32;  ///< maximum per step: two vectors

[[nodiscard]] constexpr std::int64_t attention_scratch(std::int64_t width) {
  return (2 * kAttentionKeys + 5 * (width + kAttentionQueries)) * kAttentionQueries;
}

/// Returns the scratch size that `one_query` needs for each head.
[[nodiscard]] constexpr std::int64_t one_query_scratch(std::int64_t keys) {
  return (keys + kAttentionQueries - 1) / kAttentionQueries * kAttentionQueries;
}

/// The exponentials of some scores add up to sum·exp(top).
struct SoftmaxTotal {
  float top, sum;
};

struct AttentionTable {
  /// Writes out and log_sums of the queries from `begin` to `end`.
  void (*forward)(const AttentionHead& head, std::int64_t begin, std::int64_t end);
  /// Writes the gradient with respect to q, and adds to the gradients with respect to k and v.
  void (*backward)(const AttentionHead& head);
  /// Writes `out` and each head's `totals` for a single query and `heads` heads, starting at
  /// `first`. Heads that share keys must all be in the range, because the keys are read in one
  /// piece.
  void (*one_query)(const AttentionHead& first, std::int64_t heads, SoftmaxTotal* totals);
  /// Applies `rotate_halves` to the first `cols` columns of one row.
  void (*rotate)(const float* x, const float* cos, const float* sin, std::int64_t half,
                 std::int64_t cols, float* out);
};

[[nodiscard]] const AttentionTable& attention_table();

}  // namespace spiraltorch::cpu
