#include "spiraltorch/ops/kv_cache.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "base/checks.hpp"
#include "ops/kv_cache_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::string_view kCache = "KVCache";

// Locks a cache against other threads, for a change or a copy between its steps.
OneThread::Use lock_between_steps(std::string_view op, detail::KVCacheState& state) {
  OneThread::Use lock = state.door.enter(op, "cache");
  if (state.is_in_step) {
    fail(Errc::invalid_value, op,
         text("the cache is in use: ", op, " it between calls of the model"));
  }
  return lock;
}

}  // namespace

KVCache::KVCache(std::int64_t capacity)
    : state_(std::make_unique<detail::KVCacheState>(*this, capacity)) {
  check_count(kCache, "capacity", capacity, 0, std::numeric_limits<std::int32_t>::max());
}

KVCache::KVCache(const KVCache& other) : KVCache() { *this = other; }

KVCache& KVCache::operator=(const KVCache& other) {
  if (this == &other) {
    return *this;
  }
  const auto source_lock = lock_between_steps("copy", *other.state_);
  const auto lock = lock_between_steps("copy", *state_);
  const detail::CachedTokens& tokens = other.state_->tokens;
  std::vector<std::int64_t> all(tokens.lengths.size());
  std::iota(all.begin(), all.end(), 0);
  state_->tokens = tokens.selected(all);
  state_->reserved = other.state_->reserved;
  return *this;
}

// This is noexcept so that containers use it. It allocates only an empty state.
KVCache::KVCache(KVCache&& other) noexcept : KVCache() {
  std::swap(state_, other.state_);
  std::swap(state_->cache, other.state_->cache);
}

KVCache::~KVCache() = default;

KVCache* KVCache::active() noexcept {
  detail::KVCacheState* state = detail::KVCacheState::current();
  return state != nullptr ? state->cache : nullptr;
}

KVCache::Step::Step(KVCache& cache, const void* module, std::uint64_t instance)
    : lock_(cache.state_->door.enter(kCache, "cache")),
      state_(cache.state_.get()),
      before_(detail::KVCacheState::current()) {
  if (state_->is_in_step) {
    state_ = nullptr;
  } else {
    state_->begin(module, instance);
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
  const auto lock = state_->door.enter("lengths", "cache");
  return state_->tokens.lengths;
}

void KVCache::reset() {
  const auto lock = lock_between_steps("reset", *state_);
  state_->tokens = {};
}

void KVCache::truncate(const std::vector<std::int64_t>& lengths) {
  const auto lock = lock_between_steps("truncate", *state_);
  std::vector<std::int64_t>& own = state_->tokens.lengths;
  if (lengths.size() != own.size()) {
    fail(Errc::length_mismatch, "truncate",
         text("lengths: got ", lengths.size(), ", expected one for each of the cache's ",
              own.size(), " sequences"));
  }
  for (std::size_t s = 0; s < own.size(); ++s) {
    check_count("truncate", text("length of sequence ", s), lengths[s], 0, own[s]);
  }
  own = lengths;
}

void KVCache::select(const std::vector<std::int64_t>& indices) {
  const auto lock = lock_between_steps("select", *state_);
  const std::int64_t count = std::ssize(state_->tokens.lengths);
  for (const std::int64_t index : indices) {
    if (index < 0 || index >= count) {
      fail(Errc::out_of_range, "select",
           text("index: got ", index, ", expected that of one of the cache's ", count,
                " sequences"));
    }
  }
  state_->tokens = state_->tokens.selected(indices);
}

std::string KVCache::repr() const {
  const std::vector<std::int64_t> all = lengths();
  return text("KVCache(sequences=", all.size(),
              ", longest=", all.empty() ? 0 : std::ranges::max(all), ")");
}

}  // namespace spiraltorch
