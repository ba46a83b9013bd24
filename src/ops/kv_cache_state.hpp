// What attention and the sequence layers need of the `KVCache` that is taking a step.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/ops/attention.hpp"

namespace spiraltorch::detail {

class KVCacheState {
 public:
  explicit KVCacheState(std::int64_t capacity) : reserved_(capacity) {}

  /// The cache whose step this thread is taking, or null.
  [[nodiscard]] static KVCacheState*& current() noexcept;

  void begin(const void* module);
  void commit();
  void reset();
  [[nodiscard]] const std::vector<std::int64_t>& lengths() const noexcept { return lengths_; }

  /// Checks that `added` are the step's new tokens, and returns the position of each sequence's
  /// first one.
  [[nodiscard]] const std::vector<std::int64_t>& first_positions(std::string_view op,
                                                                 const Sequences& added);
  /// Appends the keys and values of `qkv` to those of the step's next attention. Returns all of
  /// them side by side, and the offsets that the kernel `attention` takes with them.
  [[nodiscard]] std::pair<Tensor, IndexTensor> append(const Tensor& qkv, const Sequences& added);

  OneThread door;
  bool is_in_step = false;

 private:
  [[nodiscard]] Tensor& next_layer(const Tensor& qkv);

  std::int64_t reserved_;
  std::int64_t capacity_ = 0;          // rows for each sequence
  const void* module_ = nullptr;       // never dereferenced
  std::vector<std::int64_t> lengths_;  // none before the first step
  std::vector<Tensor> layers_;         // in the order of the calls

  // Of the step that is under way.
  std::optional<Sequences> added_;
  std::vector<std::int64_t> starts_, ends_;
  std::optional<IndexTensor> offsets_;
  std::size_t calls_ = 0;
};

}  // namespace spiraltorch::detail
