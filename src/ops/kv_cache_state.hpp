// What attention and the sequence layers need of the `KVCache` that is taking a step.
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

/// Tells whether a layer would project the same keys in the same way as before.
struct Projection {
  std::uint64_t layer = 0;    ///< its instance number
  std::uint64_t changes = 0;  ///< of its weights and biases
  bool operator==(const Projection&) const = default;
};

/// What a cache holds between its steps.
struct CachedTokens {
  /// The keys and values of one call of self-attention, side by side.
  struct Layer {
    Tensor kv;
    std::uint64_t owner;  ///< the instance number of the calling layer, or 0
  };
  /// What one call of cross-attention has projected.
  struct Memory {
    Tensor key, value;  ///< as they were given
    Tensor kv;
    Projection by{};
  };

  const void* module = nullptr;       ///< never dereferenced
  std::uint64_t instance = 0;         ///< tells the module from a later one at its address
  std::int64_t capacity = 0;          ///< rows for each sequence
  std::vector<std::int64_t> lengths;  ///< none before the first step
  std::vector<Layer> layers;          ///< in the order of the calls
  std::vector<Memory> memories;

  /// Returns a copy of these sequences.
  [[nodiscard]] CachedTokens selected(std::span<const std::int64_t> sequences) const;
};

class KVCacheState {
 public:
  KVCacheState(KVCache& of, std::int64_t capacity) : cache(&of), reserved(capacity) {}

  /// The cache whose step this thread is taking, or null.
  [[nodiscard]] static KVCacheState*& current() noexcept;

  void begin(const void* module, std::uint64_t instance);
  void commit();

  /// Takes the numbers of new tokens of all sequences, some of which may be 0. The step's
  /// `Sequences` are the others.
  void set_batch(std::string_view op, const std::vector<std::int64_t>& added);
  /// The number of sequences of the step, with those without a new token; 0 until it is known.
  [[nodiscard]] std::int64_t batch_size() const noexcept { return std::ssize(added_); }
  /// Those with a new token.
  [[nodiscard]] const std::vector<std::size_t>& present() const noexcept { return present_; }
  /// Checks that `added` are the step's new tokens, and returns the position of each sequence's
  /// first one.
  [[nodiscard]] const std::vector<std::int64_t>& first_positions(std::string_view op,
                                                                 const Sequences& added);
  /// Appends the last `cols` columns of `qkv` to the keys and values of the step's next attention.
  /// Returns all of them side by side, and the offsets that the kernel `attention` takes with them.
  [[nodiscard]] std::pair<Tensor, IndexTensor> append(const Tensor& qkv, std::int64_t cols,
                                                      const Sequences& added);
  /// Returns what `project` makes of the keys and values of the step's next cross-attention. It is
  /// called only if these or the projection differ from the last step's.
  [[nodiscard]] Tensor projected(Projection by, const Tensor& key, const Tensor& value,
                                 const std::function<Tensor()>& project);

  KVCache* cache;  ///< the owner, which changes with a move
  std::int64_t reserved;
  CachedTokens tokens;
  OneThread door;
  bool is_in_step = false;

  // Of the step that is under way.
  struct Angles {
    double base = 0.0;
    Tensor cos{}, sin{};
  };
  Angles angles;                 ///< of the last rotary positions
  std::uint64_t next_owner = 0;  ///< a layer sets its instance number before it attends
  bool has_cross_attention = false;
  bool needs_attention = true;  ///< false if the cache serves only a layer of positions

 private:
  [[nodiscard]] Tensor& next_layer(std::int64_t cols, DeviceId device);

  // Of the step that is under way.
  std::vector<std::int64_t> added_, ends_;  // of all sequences
  std::vector<std::size_t> present_;
  std::vector<std::int64_t> starts_, row_offsets_;  // of the present ones
  bool has_positions_ = false;                      // whether a layer has asked for them
  std::optional<IndexTensor> offsets_;
  std::size_t calls_ = 0, cross_calls_ = 0;
};

}  // namespace spiraltorch::detail
