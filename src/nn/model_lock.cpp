// `ModelLock`: a readers-writer lock over the trees of modules. The locks are listed for the whole
// process, because a model has no list of the models that contain it.
#include <algorithm>
#include <chrono>
#include <mutex>
#include <thread>
#include <unordered_set>
#include <vector>

#include "base/interruptions.hpp"
#include "base/per_process.hpp"
#include "spiraltorch/nn/detail.hpp"

namespace spiraltorch::detail {
namespace {

struct LockRequest {
  const ModelLock* lock;
  const nn::Module* model;
  std::thread::id thread;
  bool is_write;
  bool is_waiting = true;
};

thread_local int own_lock_count = 0;  // the locks that this thread holds

bool share_a_module(const nn::Module& a, const nn::Module& b) {
  if (&a == &b) return true;
  std::unordered_set<const nn::Module*> of_a{&a};
  for (const nn::ModulePtr& part : a.descendants()) of_a.insert(part.get());
  const auto is_shared = [&](const nn::ModulePtr& part) { return of_a.contains(part.get()); };
  return of_a.contains(&b) || std::ranges::any_of(b.descendants(), is_shared);
}

class LockRequests {
 public:
  // A forked child has none of the other threads, so it starts with an empty list.
  [[nodiscard]] static bool survives_fork() { return false; }

  // Lists the request if it is new, and grants it unless it must wait. With `is_polite`, it also
  // waits for writers that are themselves waiting.
  bool try_grant(const LockRequest& request, bool is_polite) {
    const std::lock_guard guard(mutex_);
    auto own = std::ranges::find(requests_, request.lock, &LockRequest::lock);
    if (own == requests_.end()) own = requests_.insert(own, request);
    own->is_waiting = std::ranges::any_of(requests_, [&](const LockRequest& other) {
      if (other.thread == request.thread || (!request.is_write && !other.is_write)) return false;
      const bool blocks = other.is_waiting ? is_polite && other.is_write : !is_suspended(other);
      return blocks && share_a_module(*request.model, *other.model);
    });
    return !own->is_waiting;
  }

  void remove(const ModelLock* lock) {
    const std::lock_guard guard(mutex_);
    std::erase_if(requests_, [lock](const LockRequest& other) { return other.lock == lock; });
  }

 private:
  // Whether a reader's thread waits to write, as when `forward` loads a state. Two
  // such threads would otherwise wait for each other.
  [[nodiscard]] bool is_suspended(const LockRequest& granted) const {
    return !granted.is_write && std::ranges::any_of(requests_, [&](const LockRequest& other) {
      return other.thread == granted.thread && other.is_write && other.is_waiting;
    });
  }

  std::mutex mutex_;
  std::vector<LockRequest> requests_;
};

}  // namespace

ModelLock::ModelLock(const nn::Module& model, Purpose purpose) {
  using std::chrono::microseconds;
  const LockRequest request{this, &model, std::this_thread::get_id(), purpose == Purpose::write};

  // A new reader lets a waiting writer go first, or a busy service would never load. It does so
  // for about a second, because a running prediction may be waiting for it, as for a loader's
  // `map`.
  constexpr microseconds kPause(100);
  int polite_tries = !request.is_write && own_lock_count == 0 ? 10'000 : 0;
  try {
    while (!PerProcess<LockRequests>::get().try_grant(request, polite_tries > 0)) {
      polite_tries = std::max(0, polite_tries - 1);
      std::this_thread::sleep_for(kPause);
      check_interrupt_in_wait();
    }
  } catch (...) {
    PerProcess<LockRequests>::get().remove(this);
    throw;
  }
  ++own_lock_count;
}

ModelLock::~ModelLock() {
  --own_lock_count;
  PerProcess<LockRequests>::get().remove(this);
}

}  // namespace spiraltorch::detail
