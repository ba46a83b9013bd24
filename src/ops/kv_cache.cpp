#include "spiraltorch/ops/kv_cache.hpp"

#include <algorithm>
#include <limits>

#include "base/checks.hpp"
#include "ops/kv_cache_state.hpp"
#include "ops/launch.hpp"
#include "ops/range.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kCache = "KVCache";
constexpr std::int64_t kLeastCapacity = 64;
constexpr std::int64_t kMostCachedRows = std::numeric_limits<std::int32_t>::max();

[[noreturn]] void refuse_other_layers() {
  fail(Errc::invalid_value, kCache,
       "the attention layers differ from those of the earlier tokens in number, width or device: "
       "call reset, and pass the whole text again");
}

// A handle of the same elements with one row for each sequence.
Tensor row_for_each(std::int64_t sequences, const Tensor& x) {
  Tensor out = x.detach();
  out.impl()->shape = {sequences, x.size() / sequences};
  return out;
}

}  // namespace

namespace detail {

KVCacheState*& KVCacheState::current() noexcept {
  thread_local KVCacheState* state = nullptr;
  return state;
}

void KVCacheState::reset() {
  lengths_.clear();
  layers_.clear();
  capacity_ = 0;
}

void KVCacheState::begin(const void* module) {
  if (lengths_.empty()) {
    reset();  // what a failed first step has left
    module_ = module;
  }
  require(module == module_, Errc::invalid_value, kCache,
          "the cache holds the tokens of another module: pass it to the whole model, give each "
          "part a cache of its own, or call reset");
  added_.reset();
  offsets_.reset();
  calls_ = 0;
}

void KVCacheState::commit() {
  if (calls_ != layers_.size()) {
    refuse_other_layers();
  }
  if (added_) {
    lengths_ = ends_;
  }
}

const std::vector<std::int64_t>& KVCacheState::first_positions(std::string_view op,
                                                               const Sequences& added) {
  if (added_) {
    require(added_->offsets() == added.offsets(), Errc::shape_mismatch, op,
            "with a cache, all layers of a call need the same lengths");
    return starts_;
  }
  if (!lengths_.empty() && std::ssize(lengths_) != added.count()) {
    fail(Errc::shape_mismatch, op,
         text("sequences: got ", added.count(), ", expected the cache's ", lengths_.size(),
              ". Give each at least one token, by `lengths` or as a row for `Packed`"));
  }

  starts_ = lengths_;
  starts_.resize(static_cast<std::size_t>(added.count()));
  ends_ = starts_;
  for (std::size_t s = 0; s < ends_.size(); ++s) {
    ends_[s] += added.offsets()[s + 1] - added.offsets()[s];
  }
  added_ = added;
  return starts_;
}

// The keys and values of the next call, with room for the step's tokens.
Tensor& KVCacheState::next_layer(const Tensor& qkv) {
  const std::int64_t sequences = std::ssize(ends_), cols = qkv.cols() / 3 * 2;
  if (const std::int64_t needed = std::ranges::max(ends_); needed > capacity_) {
    const std::int64_t wanted =
        needed <= reserved_ ? reserved_ : std::max(kLeastCapacity, 2 * needed);
    require(wanted <= kMostCachedRows / sequences, Errc::unsupported, kCache,
            "the cache would have room for 2^31 tokens or more: divide the batch");
    capacity_ = wanted;
  }
  if (lengths_.empty()) {
    layers_.push_back(Tensor::empty(sequences * capacity_, cols, qkv.device()));
  }
  if (calls_ >= layers_.size() || layers_[calls_].cols() != cols ||
      layers_[calls_].device() != qkv.device()) {
    refuse_other_layers();
  }

  Tensor& layer = layers_[calls_];
  if (layer.rows() < sequences * capacity_) {
    const Tensor larger = Tensor::empty(sequences * capacity_, cols, qkv.device());
    const Tensor old = row_for_each(sequences, layer);
    ops::put(old, row_for_each(sequences, larger), {0, 1, sequences}, {0, 1, old.cols()});
    layer = larger;
  }
  ++calls_;
  return layer;
}

std::pair<Tensor, IndexTensor> KVCacheState::append(const Tensor& qkv, const Sequences& added) {
  (void)first_positions("attention", added);
  const Tensor& layer = next_layer(qkv);

  // All layers share one upload of the offsets.
  if (!offsets_ || offsets_->device() != qkv.device()) {
    std::vector<std::int64_t> all = added.offsets();
    const std::size_t line = all.size();
    all.resize(3 * line);
    for (std::size_t s = 0; s < ends_.size(); ++s) {
      all[line + s] = static_cast<std::int64_t>(s) * capacity_;
      all[2 * line + s] = all[line + s] + ends_[s];
    }
    offsets_ = IndexTensor::from_values(3, added.count() + 1, all, ElementType::i32, qkv.device());
  }
  ops::run(OpId::attention_append, {operand_of(qkv), offsets_->operand()}, operand_of(layer));
  return {layer, *offsets_};
}

}  // namespace detail

KVCache::KVCache(std::int64_t capacity) : state_(std::make_unique<detail::KVCacheState>(capacity)) {
  check_count(kCache, "capacity", capacity, 0, kMostCachedRows);
}

KVCache::~KVCache() = default;

KVCache::Step::Step(KVCache& cache, const void* module)
    : use_(cache.state_->door.enter(kCache, "cache")),
      state_(cache.state_.get()),
      before_(detail::KVCacheState::current()) {
  if (state_->is_in_step) {
    state_ = nullptr;
  } else {
    state_->begin(module);
    state_->is_in_step = true;
  }
  detail::KVCacheState::current() = cache.state_.get();
}

KVCache::Step::~Step() {
  if (state_ != nullptr) {
    state_->is_in_step = false;
  }
  detail::KVCacheState::current() = before_;
}

void KVCache::Step::commit() {
  if (state_ != nullptr) {
    state_->commit();
  }
}

std::vector<std::int64_t> KVCache::lengths() const {
  const auto alone = state_->door.enter("lengths", "cache");
  return state_->lengths();
}

void KVCache::reset() {
  const auto alone = state_->door.enter("reset", "cache");
  require(!state_->is_in_step, Errc::invalid_value, "reset",
          "the cache is in use: reset it between calls of the model");
  state_->reset();
}

std::string KVCache::repr() const {
  const std::vector<std::int64_t> all = lengths();
  return text("KVCache(sequences=", all.size(),
              ", longest=", all.empty() ? 0 : std::ranges::max(all), ")");
}

}  // namespace spiraltorch
