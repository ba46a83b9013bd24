// The state of a `KVCache` that attention and the sequence layers use during a step.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/ops/attention.hpp"

namespace spiraltorch {
class KVCache;
}  // namespace spiraltorch

namespace spiraltorch::detail {

/// Identifies a layer and the version of its weights, to detect when cached projections are stale.
struct Projection {
  std::uint64_t layer = 0;    ///< the layer's instance number
  std::uint64_t changes = 0;  ///< the change count of its weights and biases
  bool operator==(const Projection&) const = default;
};

/// What a cache holds between its steps.
struct CachedTokens {
  /// The keys and values of one self-attention call, concatenated by column.
  struct Layer {
    Tensor kv;
    std::uint64_t owner;  ///< the instance number of the calling layer, or 0
  };
  /// The projected keys and values of one cross-attention call.
  struct Memory {
    Tensor key, value;  ///< the inputs before projection
    Tensor kv;
    Projection by{};
  };

  const void* module = nullptr;       ///< never dereferenced
  std::uint64_t instance = 0;         ///< distinguishes the module from a later one at its address
  std::int64_t capacity = 0;          ///< rows for each sequence
  std::vector<std::int64_t> lengths;  ///< empty before the first step
  std::vector<Layer> layers;          ///< in the order of the calls
  std::vector<Memory> memories;

  /// Returns a copy of the selected sequences.
  [[nodiscard]] CachedTokens selected(std::span<const std::int64_t> sequences) const;
};

class KVCacheState {
 public:
  KVCacheState(KVCache& of, std::int64_t capacity) : cache(&of), reserved(capacity) {}

  /// The cache whose step this thread is taking, or null.
  [[nodiscard]] static KVCacheState*& current() noexcept;

  void begin(const void* module, std::uint64_t instance);
  void commit();

  /// Sets the number of new tokens of each sequence, which may be 0. The step's `Sequences` omit
  /// the sequences without new tokens.
  void set_batch(std::string_view op, const std::vector<std::int64_t>& added);
  /// The number of sequences in the step, including those without a new token; 0 until it is known.
  [[nodiscard]] std::int64_t batch_size() const noexcept { return std::ssize(added_); }
  /// The indices of the sequences that have a new token.
  [[nodiscard]] const std::vector<std::size_t>& present() const noexcept { return present_; }
  /// Checks that `added` describes the step's new tokens, and returns the position of each
  /// sequence's first new token.
  [[nodiscard]] const std::vector<std::int64_t>& first_positions(std::string_view op,
                                                                 const Sequences& added);
  /// Appends the last `cols` columns of `qkv` to the keys and values of the step's next attention
  /// call. Returns all keys and values, concatenated by column, and their offsets for the
  /// `attention` kernel.
  [[nodiscard]] std::pair<Tensor, IndexTensor> append(const Tensor& qkv, std::int64_t cols,
                                                      const Sequences& added);
  /// Returns the projected keys and values of the step's next cross-attention call. `project` is
  /// called only if the inputs or the projection differ from the last step's.
  [[nodiscard]] Tensor projected(Projection by, const Tensor& key, const Tensor& value,
                                 const std::function<Tensor()>& project);

  KVCache* cache;  ///< the owner, which changes with a move
  std::int64_t reserved;
  CachedTokens tokens;
  OneThread door;
  bool is_in_step = false;

  // The rotary angles of the current step.
  struct Angles {
    double base = 0.0;
    Tensor cos{}, sin{};
  };
  Angles angles;                 ///< from the last use of rotary positions
  std::uint64_t next_owner = 0;  ///< a layer sets its instance number before it attends
  bool has_cross_attention = false;
  bool needs_attention = true;  ///< false if the cache belongs to a positional layer

 private:
  [[nodiscard]] Tensor& next_layer(std::int64_t cols, DeviceId device);

  // The state of the current step.
  std::vector<std::int64_t> added_, ends_;  // for all sequences
  std::vector<std::size_t> present_;
  std::vector<std::int64_t> starts_, row_offsets_;  // for the sequences with new tokens
  bool has_positions_ = false;                      // whether a layer has requested token positions
  std::optional<IndexTensor> offsets_;
  std::size_t calls_ = 0, cross_calls_ = 0;
};

}  // namespace spiraltorch::detail
