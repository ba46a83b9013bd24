// The key and value cache for generating text.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/ops/attention.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

namespace detail {
class KVCacheState;
}  // namespace detail

/// Caches the keys and values of the tokens that a model has processed, so that the model needs to
/// run only on new tokens.
///
/// During `forward`, every causal self-attention of this thread appends to the cache and attends to
/// all of it, and position layers continue after the cached tokens, however deeply they are nested.
/// No gradients are recorded. A cache is bound to one module and one number of sequences, until
/// `reset` or `select`. In cross-attention, `MultiheadAttention` reuses its projected keys and
/// values as long as their inputs stay the same. A call that runs no attention gives a warning.
///
/// `forward` throws `InvalidArgument` if it gets a different module or number of sequences. It also
/// throws for layers that would give other results than on the whole text: non-causal
/// self-attention, and pooling other than `LastTokenPooling`. After any exception the cache is as
/// it was before.
///
/// @code
///   KVCache cache;
///   Tensor logits = cache.forward(model, prompt);
///   logits = cache.forward(model, ops::sample_logits(logits.row(-1)));
/// @endcode
class SPIRALTORCH_API KVCache {
 public:
  /// Reserves room for `capacity` tokens of each sequence. A full cache is reallocated with twice
  /// the room that it needs. Throws `InvalidArgument` if `capacity` is negative.
  explicit KVCache(std::int64_t capacity = 0);
  ~KVCache();
  /// Copies the tokens. The copy is bound to the same module. Throws `InvalidArgument` during a
  /// step.
  KVCache(const KVCache& other);
  KVCache& operator=(const KVCache& other);
  /// Moves the tokens without copying them, and leaves `other` empty. Assignment, in contrast,
  /// always copies.
  KVCache(KVCache&& other) noexcept;

  /// Returns the cache that has an open `Step` on this thread, or null.
  [[nodiscard]] static KVCache* active() noexcept;

  /// A scope in which the layers of this thread use the cache. The new tokens are kept only after
  /// `commit`. A step nested in another step of the same cache is part of the outer one.
  class SPIRALTORCH_API Step {
   public:
    /// `module` is the address of the called module, and `instance` is its `instance_number`, if it
    /// has one.
    [[nodiscard]] Step(KVCache& cache, const void* module, std::uint64_t instance = 0);
    ~Step();
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;
    void commit();

   private:
    OneThread::Use lock_;
    detail::KVCacheState* state_;  // null inside another step
    detail::KVCacheState* before_;
    NoGrad no_grad_;
  };

  /// Returns module(input, more...) for tokens that follow those in the cache, and appends them.
  /// `module` is a layer, a pointer to one, or a function; `more` may be the `Sequences` of the new
  /// tokens.
  template <class Module, class... More>
  Tensor forward(Module& module, const Tensor& input, const More&... more) {
    if constexpr (requires { module(input, more...); }) {
      std::uint64_t instance = 0;
      if constexpr (requires { instance = module.instance_number(); }) {
        instance = module.instance_number();
      }
      Step step(*this, std::addressof(module), instance);
      Tensor out = module(input, more...);
      step.commit();
      return out;
    } else if constexpr (requires { module->instance_number(); }) {
      require(module != nullptr, Errc::invalid_value, "KVCache", "module is required");
      return forward(*module, input, more...);
    } else {
      static_assert(sizeof...(More) == 1, "expected a module, its input, and perhaps Sequences");
      const SequenceScope scope(more...);
      return forward(module, input);
    }
  }
  /// Runs the module on token ids, such as those that `sample_logits` returns, and caches them.
  template <class Module, std::same_as<IndexTensor> Ids, class... More>
  Tensor forward(Module& module, const Ids& input, const More&... more) {
    return forward(module, ops::to_tensor(input), more...);
  }

  /// Returns the number of tokens of each sequence, without those of a step that is under way.
  [[nodiscard]] std::vector<std::int64_t> lengths() const;
  /// Clears all tokens, and unbinds the module. Throws `InvalidArgument` during a step.
  void reset();
  /// Keeps only the first tokens of each sequence, for example to undo a turn of a conversation.
  /// Throws `InvalidArgument` unless there is a length for each sequence, from 0 to its current
  /// length.
  void truncate(const std::vector<std::int64_t>& lengths);
  /// Keeps the given sequences, in this order. A repeated index forks its sequence, and an omitted
  /// one ends it. Throws `OutOfRange` if there is no sequence with one of the indices.
  void select(const std::vector<std::int64_t>& indices);
  [[nodiscard]] std::string repr() const;

 private:
  std::unique_ptr<detail::KVCacheState> state_;
};

}  // namespace spiraltorch
