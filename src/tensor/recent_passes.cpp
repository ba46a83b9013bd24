#include "tensor/recent_passes.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "base/per_process.hpp"
#include "tensor/leaf_gradients.hpp"

namespace spiraltorch::detail {
namespace {

// The number of backward passes that are remembered. It covers the networks and losses of one step,
// and the passes of accumulated batches only repeat the same parameters.
constexpr std::size_t kRecentPasses = 8;

struct ReachedParameter {
  std::uintptr_t identity;
  std::weak_ptr<TensorImpl> parameter;
};

// Each slot has its own lock, so concurrent backward passes do not wait for each other.
struct RecentPass {
  std::mutex mutex;
  std::atomic<bool> is_filled{false};
  std::uint64_t number = 0;  // counted from 1
  std::thread::id thread;
  std::vector<ReachedParameter> reached;
};

struct RecentPasses {
  std::atomic<std::uint64_t> count{0};
  std::array<RecentPass, kRecentPasses> passes;
  bool survives_fork() {
    return std::ranges::all_of(passes,
                               [](RecentPass& pass) { return is_free_after_fork(pass.mutex); });
  }
};

template <class IsWanted>
std::vector<Tensor> take_unlisted(const IsWanted& is_wanted, const IsListed& is_listed) {
  std::vector<Tensor> unlisted;
  RecentPasses& recent = PerProcess<RecentPasses>::get();
  for (RecentPass& pass : recent.passes) {
    if (!pass.is_filled) continue;
    const std::scoped_lock lock(pass.mutex);
    if (!is_wanted(pass)) continue;
    for (const auto& [identity, parameter] : pass.reached) {
      if (auto alive = is_listed(identity) ? nullptr : parameter.lock()) {
        unlisted.emplace_back(std::move(alive));
      }
    }
    pass.reached.clear();
    pass.is_filled = false;
  }
  return unlisted;
}

}  // namespace

void record_pass(std::span<const FoundGradient> leaves) {
  const auto is_parameter = [](const FoundGradient& found) { return found.leaf->sink != nullptr; };
  if (std::ranges::none_of(leaves, is_parameter)) {
    return;
  }

  RecentPasses& recent = PerProcess<RecentPasses>::get();
  const std::uint64_t number = ++recent.count;
  RecentPass& pass = recent.passes[number % kRecentPasses];
  const std::scoped_lock lock(pass.mutex);
  pass.is_filled = true;
  pass.number = number;
  pass.thread = std::this_thread::get_id();
  pass.reached.clear();
  for (const FoundGradient& found : leaves) {
    if (is_parameter(found)) {
      pass.reached.push_back({reinterpret_cast<std::uintptr_t>(found.leaf.get()), found.leaf});
    }
  }
}

std::uint64_t recorded_passes() { return PerProcess<RecentPasses>::get().count; }

std::vector<Tensor> take_unlisted_since(std::uint64_t count, const IsListed& is_listed) {
  const auto is_wanted = [count](const RecentPass& pass) {
    return pass.number > count && pass.thread == std::this_thread::get_id();
  };
  return take_unlisted(is_wanted, is_listed);
}

std::vector<Tensor> take_unlisted_beside(const IsListed& is_listed) {
  const auto is_wanted = [&is_listed](const RecentPass& pass) {
    return std::ranges::any_of(pass.reached, std::cref(is_listed), &ReachedParameter::identity);
  };
  return take_unlisted(is_wanted, is_listed);
}

}  // namespace spiraltorch::detail
