#include "ops/kv_cache_state.hpp"

#include <algorithm>
#include <limits>
#include <numeric>

#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/region.hpp"

namespace spiraltorch::detail {
namespace {

constexpr std::string_view kOwnName = "KVCache";
constexpr std::int64_t kLeastCapacity = 64;

[[noreturn]] void refuse_other_layers() {
  fail(Errc::invalid_value, kOwnName,
       "the attention layers differ from those of the earlier tokens, or have another width or "
       "device: call reset, and pass the whole text again");
}

void check_room(std::int64_t sequences, std::int64_t capacity) {
  require(capacity <= std::numeric_limits<std::int32_t>::max() / sequences, Errc::unsupported,
          kOwnName, "the cache would have room for 2^31 tokens or more: divide the batch");
}

// Returns a view of the same elements with a different number of rows.
Tensor with_rows(std::int64_t rows, const Tensor& x) {
  Tensor out = x.detach();
  out.impl()->resize({rows, x.size() / rows});
  return out;
}

// Copies the unused capacity too, so that the number of launches does not grow with the batch.
Tensor copied_on_gpu(const Tensor& kv, std::int64_t count, std::span<const std::int64_t> sequences,
                     std::int64_t capacity) {
  const std::int64_t chosen = std::ssize(sequences);
  Tensor rows = with_rows(count, kv);
  std::vector<std::int64_t> all(static_cast<std::size_t>(count));
  std::iota(all.begin(), all.end(), 0);
  if (!std::ranges::equal(sequences, all)) {
    rows = ops::index_select(
        rows, IndexTensor::from_values(chosen, 1, {sequences.begin(), sequences.end()},
                                       ElementType::i32, kv.device()));
  }
  Tensor out = Tensor::empty(chosen * capacity, kv.cols(), kv.device());
  copy_region(rows, Region::of(rows.sizes()), out,
              Region::of({chosen, out.size() / chosen}).narrowed(1, 0, rows.cols()));
  return out;
}

// Copies a layer's tokens for the selected sequences, with room for `capacity` tokens in each.
// `lengths` covers all sequences of the layer.
Tensor copied_tokens(const Tensor& kv, const std::vector<std::int64_t>& lengths,
                     std::span<const std::int64_t> sequences, std::int64_t capacity) {
  if (!kv.device().is_cpu()) {
    return copied_on_gpu(kv, std::ssize(lengths), sequences, capacity);
  }
  Tensor out = Tensor::empty(std::ssize(sequences) * capacity, kv.cols(), kv.device());
  const auto bytes = [&](std::int64_t rows) {
    return static_cast<std::size_t>(rows * kv.cols()) * sizeof(float);
  };
  const std::int64_t former_capacity = kv.rows() / std::ssize(lengths);
  std::int64_t next = 0;
  for (const std::int64_t s : sequences) {
    if (const std::int64_t length = lengths[static_cast<std::size_t>(s)]; length > 0) {
      copy_bytes(*kv.buffer(), bytes(s * former_capacity), *out.buffer(), bytes(next),
                 bytes(length));
    }
    next += capacity;
  }
  return out;
}

// Whether x still has the snapshot's values. A snapshot of a large host tensor shares its buffer
// until the tensor is changed, which makes the check cheap.
bool equals_snapshot(const Tensor& x, const Tensor& snapshot) {
  if (x.shape() != snapshot.shape() || x.device() != snapshot.device()) {
    return false;
  }
  return x.buffer() == snapshot.buffer() || x.allclose(snapshot, 0.0, 0.0, true);
}

}  // namespace

CachedTokens CachedTokens::selected(std::span<const std::int64_t> sequences) const {
  CachedTokens out = *this;
  out.lengths.clear();
  for (const std::int64_t s : sequences) {
    out.lengths.push_back(lengths[static_cast<std::size_t>(s)]);
  }
  if (sequences.empty()) {
    out.layers.clear();
    return out;
  }
  check_room(std::ssize(sequences), capacity);
  for (Layer& layer : out.layers) {
    layer.kv = copied_tokens(layer.kv, lengths, sequences, capacity);
  }
  return out;
}

KVCacheState*& KVCacheState::current() noexcept {
  thread_local KVCacheState* state = nullptr;
  return state;
}

void KVCacheState::begin(const void* module, std::uint64_t instance) {
  // An empty cache discards any state that a failed first step has left.
  if (tokens.lengths.empty()) {
    tokens.layers.clear();
    tokens.capacity = 0;
    tokens.module = module;
    tokens.instance = instance;
  }
  const bool are_numbered = instance != 0 && tokens.instance != 0;
  require(are_numbered ? instance == tokens.instance : module == tokens.module, Errc::invalid_value,
          kOwnName,
          "the cache holds the tokens of another module: pass it to the whole model, give each "
          "part a cache of its own, or call reset");

  added_.clear();
  present_.clear();
  offsets_.reset();
  angles = {};
  next_owner = 0;
  has_positions_ = has_cross_attention = false;
  needs_attention = true;
  calls_ = cross_calls_ = 0;
}

void KVCacheState::commit() {
  if (calls_ != tokens.layers.size()) {
    refuse_other_layers();
  }

  // Cross-attention alone needs no earlier tokens, unless the model also has positional layers.
  const bool is_used = calls_ > 0 || (has_cross_attention && !has_positions_);
  if (!is_used && needs_attention) {
    warn_model(
        "[KVCache] no self-attention took part in this call, so later calls will not see its "
        "tokens. Compute attention with `attention(q, k, v, causal=True)` or a layer of `nn`, or "
        "pass the whole text without a cache");
  }
  if (has_positions_) {
    tokens.lengths = ends_;
  }
  tokens.memories.resize(cross_calls_);
}

void KVCacheState::set_batch(std::string_view op, const std::vector<std::int64_t>& added) {
  if (has_positions_) {
    require(added == added_, Errc::shape_mismatch, op,
            "with a cache, all layers of a call need the same lengths");
    return;
  }
  added_ = added;
  present_.clear();
  row_offsets_.assign(1, 0);
  for (std::size_t s = 0; s < added.size(); ++s) {
    if (added[s] > 0) {
      present_.push_back(s);
      row_offsets_.push_back(row_offsets_.back() + added[s]);
    }
  }
}

const std::vector<std::int64_t>& KVCacheState::first_positions(std::string_view op,
                                                               const Sequences& added) {
  const std::vector<std::int64_t>& offsets = added.offsets();
  if (added_.empty()) {
    std::vector<std::int64_t> lengths(offsets.size() - 1);
    std::transform(offsets.begin() + 1, offsets.end(), offsets.begin(), lengths.begin(),
                   std::minus());
    set_batch(op, lengths);
  }
  require(offsets == row_offsets_, Errc::shape_mismatch, op,
          "with a cache, all layers of a call need the same lengths");
  if (has_positions_) {
    return starts_;
  }
  if (!tokens.lengths.empty() && tokens.lengths.size() != added_.size()) {
    const std::size_t count = std::exchange(added_, {}).size();
    fail(Errc::shape_mismatch, op,
         text("sequences: got ", count, ", expected the cache's ", tokens.lengths.size(),
              ". Divide the rows by `lengths` or with `Packed`, or keep only some sequences with "
              "the cache's `select`"));
  }

  ends_ = tokens.lengths;
  ends_.resize(added_.size());
  starts_.clear();
  for (const std::size_t s : present_) {
    starts_.push_back(ends_[s]);
    ends_[s] += added_[s];
  }
  has_positions_ = true;
  return starts_;
}

// Returns the keys and values of the next attention call, with capacity for the step's tokens.
Tensor& KVCacheState::next_layer(std::int64_t cols, DeviceId device) {
  const std::int64_t sequences = std::ssize(ends_);
  if (const std::int64_t needed = std::ranges::max(ends_); needed > tokens.capacity) {
    const std::int64_t wanted =
        needed <= reserved ? reserved : std::max(kLeastCapacity, 2 * needed);
    check_room(sequences, wanted);
    tokens.capacity = wanted;
  }

  const std::uint64_t owner = std::exchange(next_owner, 0);
  if (tokens.lengths.empty()) {
    tokens.layers.push_back({Tensor::empty(sequences * tokens.capacity, cols, device), owner});
  }
  if (calls_ >= tokens.layers.size()) {
    refuse_other_layers();
  }
  CachedTokens::Layer& layer = tokens.layers[calls_];
  if (layer.owner != owner || layer.kv.cols() != cols || layer.kv.device() != device) {
    refuse_other_layers();
  }

  if (layer.kv.rows() < sequences * tokens.capacity) {
    std::vector<std::int64_t> all(ends_.size());
    std::iota(all.begin(), all.end(), 0);
    layer.kv = copied_tokens(layer.kv, tokens.lengths, all, tokens.capacity);
  }
  ++calls_;
  return layer.kv;
}

std::pair<Tensor, IndexTensor> KVCacheState::append(const Tensor& qkv, std::int64_t cols,
                                                    const Sequences& added) {
  (void)first_positions("attention", added);
  const Tensor& layer = next_layer(cols, qkv.device());

  // All layers share one upload of the offsets.
  if (!offsets_ || offsets_->device() != qkv.device()) {
    std::vector<std::int64_t> all = row_offsets_;
    const std::size_t line = all.size();
    all.resize(3 * line);
    for (std::size_t i = 0; i < present_.size(); ++i) {
      all[line + i] = static_cast<std::int64_t>(present_[i]) * tokens.capacity;
      all[2 * line + i] = all[line + i] + ends_[present_[i]];
    }
    offsets_ = IndexTensor::from_values(3, added.count() + 1, all, ElementType::i32, qkv.device());
  }
  ops::run(OpId::attention_append, {operand_of(qkv), offsets_->operand()}, operand_of(layer));
  return {layer, *offsets_};
}

Tensor KVCacheState::projected(Projection by, const Tensor& key, const Tensor& value,
                               const std::function<Tensor()>& project) {
  if (grad_enabled()) {  // the caller wants a graph, which must not outlive this step
    return project();
  }
  tokens.memories.resize(std::max(tokens.memories.size(), cross_calls_ + 1));
  CachedTokens::Memory& memory = tokens.memories[cross_calls_++];
  const bool has_one_source = value.is_same(key);
  if (memory.by == by && equals_snapshot(key, memory.key) &&
      ((has_one_source && memory.value.is_same(memory.key)) ||
       equals_snapshot(value, memory.value))) {
    return memory.kv;
  }
  const Tensor of_key = reshaped(key, key.sizes());
  memory = {of_key, has_one_source ? of_key : reshaped(value, value.sizes()), project(), by};
  return memory.kv;
}

}  // namespace spiraltorch::detail
