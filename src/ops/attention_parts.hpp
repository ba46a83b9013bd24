// Helpers for the attention layers, in addition to `ops::attention`.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "spiraltorch/ops/attention.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {

/// Returns `kv_heads`, or by default `heads`. Throws `invalid_value` unless `heads` divides `dim`
/// and the result divides `heads`.
[[nodiscard]] std::int64_t checked_kv_heads(std::string_view op, std::int64_t dim,
                                            std::int64_t heads,
                                            std::optional<std::int64_t> kv_heads);

/// Returns the sequences of the innermost `SequenceScope`, or null.
[[nodiscard]] const Sequences* surrounding_sequences() noexcept;

/// Whether this thread is in a `MatrixProgramScope`.
[[nodiscard]] bool& runs_matrix_program() noexcept;

/// The sequences of an attention's queries, and those of its keys if they are other tokens.
struct AttendedSequences {
  Sequences queries;
  std::optional<Sequences> keys;
};
/// Returns them for operands of any axes. With `is_cross`, the keys are never the queries' tokens.
[[nodiscard]] AttendedSequences attended_sequences(std::string_view op, const Tensor& q,
                                                   const Tensor& k,
                                                   const std::optional<Sequences>& key_lengths,
                                                   bool is_cross);

/// Returns `compute(rows)` for the tokens as a matrix whose sequences are in scope, with their
/// axes.
template <class Compute>
[[nodiscard]] Tensor by_tokens(std::string_view op, const Tensor& tokens, const Compute& compute) {
  const SequenceScope scope(Sequences::of(op, tokens));
  return tokens.ndim() == 2 ? compute(tokens) : unfolded(compute(folded(tokens)), tokens.sizes());
}

/// Divides a batch into its samples, unless the caller has a `SequenceScope` already.
class BatchScope : NonCopyable {
 public:
  explicit BatchScope(const std::optional<Sequences>& lengths);
  ~BatchScope();
  /// Returns the lengths of the batch's samples if no other scope has replaced them, or null.
  [[nodiscard]] static const Sequences* samples() noexcept;

 private:
  bool has_own_lengths_;
  SequenceScope known_;
  bool was_in_batch_;
  const Sequences* outer_;
};

/// Computes cross-attention to tokens whose keys and values are concatenated by column in `kv`.
[[nodiscard]] Tensor attention_to(const Tensor& q, const Tensor& kv,
                                  const ops::AttentionOptions& options);

/// Returns each row's position in its sequence. During a step of a `KVCache`, positions continue
/// after the cached tokens.
[[nodiscard]] std::vector<std::int64_t> token_positions(std::string_view op, std::int64_t rows);

/// The settings of rotary positions.
struct Rotation {
  std::int64_t head_dim;
  double base;
};

/// Throws `invalid_value` unless the head's width is even and the base is positive.
void check_rotation(std::string_view op, Rotation rotation);
/// Rotates the heads in the first `cols` columns of each token by its position.
[[nodiscard]] Tensor rotated(std::string_view op, const Tensor& x, std::int64_t cols,
                             Rotation rotation);

}  // namespace spiraltorch::detail
