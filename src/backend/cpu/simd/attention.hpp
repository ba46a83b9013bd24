#pragma once

#include <cstdint>

// Attention of one head in one sequence, a version per instruction set.
namespace spiraltorch::cpu {

/// Each pointer is at the sequence's first token and the head's first column.
struct AttentionHead {
  std::int64_t dim;     ///< columns of all heads: the row stride of out and g, a third of qkv's
  std::int64_t width;   ///< columns of this head
  std::int64_t length;  ///< tokens
  bool causal;
  const float* qkv;
  float* out;
  float* log_sums;  ///< of each query's exponentials
  const float* g;   ///< backward only: the gradient by out
  float* by_qkv;    ///< backward only
  float* scratch;   ///< `attention_scratch(width)` floats, aligned
};

inline constexpr std::int64_t kAttentionKeys = 96;  ///< per step: their scores stay in the L1 cache
inline constexpr std::int64_t kAttentionQueries = 32;  ///< at most, per step: two vectors

[[nodiscard]] constexpr std::int64_t attention_scratch(std::int64_t width) {
  return (2 * kAttentionKeys + 5 * (width + kAttentionQueries)) * kAttentionQueries;
}

struct AttentionTable {
  /// Writes out and log_sums of the queries from `begin` to `end`.
  void (*forward)(const AttentionHead& head, std::int64_t begin, std::int64_t end);
  /// Writes by_qkv.
  void (*backward)(const AttentionHead& head);
};

[[nodiscard]] const AttentionTable& attention_table();

}  // namespace spiraltorch::cpu
