// Scaled dot-product attention over batches of sequences, or packed ones of any lengths.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// How the rows of a tensor divide into sequences: each is a run of consecutive rows, one per
/// token, without padding. Immutable, and cheap to copy.
class SPIRALTORCH_API Sequences {
 public:
  /// Takes the lengths of the sequences. Throws `InvalidArgument` if there is none, one is below 1,
  /// or their sum reaches 2³¹.
  Sequences(const std::vector<std::int64_t>& lengths);    // NOLINT(google-explicit-constructor)
  Sequences(std::initializer_list<std::int64_t> lengths)  // NOLINT(google-explicit-constructor)
      : Sequences(std::vector(lengths)) {}
  /// Divides `rows` tokens into sequences of one length. Throws `InvalidArgument`
  /// (`shape_mismatch`) if `length` does not divide `rows`.
  [[nodiscard]] static Sequences uniform(std::int64_t rows, std::int64_t length);
  /// Returns the sequences of the innermost `SequenceScope`. Throws `InvalidArgument` if its
  /// lengths do not add up to `rows`. Without a scope, several rows are one sequence only during a
  /// step of a `KVCache` that holds at most one, and are refused otherwise.
  [[nodiscard]] static Sequences current(std::string_view op, std::int64_t rows);
  /// Returns the sequences of a (B, T, D) tensor, or `current` for a matrix. A scope divides the
  /// first axis, so its lengths must then be 1. Without one, (B, 1, D) may be a column of one
  /// sequence, and is refused unless B is 1 or a `KVCache` holds B sequences.
  [[nodiscard]] static Sequences of(std::string_view op, const Tensor& tokens);

  [[nodiscard]] std::int64_t count() const noexcept { return std::ssize(offsets()) - 1; }
  [[nodiscard]] std::int64_t longest() const noexcept;
  /// Returns the number of rows of each sequence.
  [[nodiscard]] std::vector<std::int64_t> lengths() const;
  /// Returns the first row of each sequence, then the number of rows.
  [[nodiscard]] const std::vector<std::int64_t>& offsets() const& noexcept;
  [[nodiscard]] std::vector<std::int64_t> offsets() const&& { return offsets(); }
  /// Returns the offsets as an int32 (1, count + 1) tensor on a device. The tensor is cached.
  [[nodiscard]] IndexTensor offsets(DeviceId device) const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

/// A scope in which attention and the sequence layers of this thread divide their rows into the
/// given sequences, however deeply they are nested in other modules. A scope without lengths has no
/// effect.
class SPIRALTORCH_API SequenceScope {
 public:
  [[nodiscard]] explicit SequenceScope(std::optional<Sequences> lengths);
  ~SequenceScope();
  SequenceScope(const SequenceScope&) = delete;
  SequenceScope& operator=(const SequenceScope&) = delete;

 private:
  std::optional<Sequences> lengths_;
  const Sequences* before_;
};

namespace ops {

/// Settings of `attention`.
struct AttentionOptions {
  std::int64_t heads = 1;              ///< each head has D/heads consecutive columns
  std::optional<Sequences> lengths{};  ///< by default `Sequences::of`
  bool causal = false;                 ///< whether a token attends only to itself and earlier ones
  /// The sequence lengths of the keys and values, for cross-attention. A matrix k needs them
  /// if there are several sequences and q has another number of rows. With `causal`, the last
  /// query attends to the last key.
  std::optional<Sequences> key_lengths{};
  /// The number of heads of k and v, which must divide `heads` and equals it by default. Each is
  /// shared by consecutive heads of q (grouped-query attention; Ainslie et al. 2023).
  std::optional<std::int64_t> kv_heads{};
};

/// Computes softmax(q·kᵀ/√d)·v within each sequence and head (Vaswani et al. 2017), where q and the
/// result are (queries, D), k and v are (keys, kv_heads·d), and d = D/heads. Each may also have a
/// first axis for the batch, which the result then has as q does. Scores are never stored, so
/// memory is linear in the length (Dao et al. 2022). Throws `InvalidArgument` if the shapes or
/// options do not fit, and `DeviceError` if the tensors are on different GPUs. During a step of a
/// `KVCache`, causal self-attention uses the cache. The only other attention allowed then is
/// non-causal cross-attention with `key_lengths`.
///
/// @code
///   Tensor y = ops::attention(q, k, v, {.heads = 4, .lengths = Sequences{5, 3}, .causal = true});
/// @endcode
[[nodiscard]] SPIRALTORCH_API Tensor attention(const Tensor& q, const Tensor& k, const Tensor& v,
                                               const AttentionOptions& options = {});
/// Computes attention from q, k and v concatenated by columns, (tokens, D + 2·kv_heads·d), as one
/// matrix product gives them.
[[nodiscard]] SPIRALTORCH_API Tensor attention(const Tensor& qkv, const AttentionOptions& options);

}  // namespace ops
}  // namespace spiraltorch
