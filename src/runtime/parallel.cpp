#include "spiraltorch/runtime/parallel.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <limits>
#include <memory>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/non_copyable.hpp"
#include "base/per_process.hpp"
#include "base/process_limits.hpp"
#include "base/subnormals.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"
#include "system/machine.hpp"

namespace spiraltorch {
namespace {

constexpr int kMaxThreads = 1024;
// Looks at a flag this often before it sleeps: about 30 µs, a few times what a wake-up costs, so
// that loops of short parallel regions do not pay for one each.
constexpr int kSpins = 1500;
// Waits up to this long are common between the products of a decoder's token. A thread that slept
// begins the next region late, and then the others fall asleep waiting for it.
constexpr std::chrono::microseconds kShortWait(250);
// How often workers let the caller look whether it is interrupted, and see themselves that it was.
constexpr std::chrono::milliseconds kBetweenRings(25);
thread_local bool inside_task = false;
thread_local int own_count = 0;  // of a ScopedThreadCount; 0: the process' number
thread_local detail::OpenMpParallel openmp = nullptr;  // of an OpenMpScope

const char* wanted_threads() {
  const char* value = std::getenv("SPIRALTORCH_NUM_THREADS");
  return value == nullptr ? "" : value;
}

// The number that the whole text is, blanks aside; 0 unless it is one in range.
int number_of_threads(const char* value) {
  char* end = nullptr;
  const long count = std::strtol(value, &end, 10);
  const bool whole = end != value && end[std::strspn(end, " \t\r\n")] == '\0';
  return whole && count >= 1 && count <= kMaxThreads ? static_cast<int>(count) : 0;
}

struct ThreadCount {
  std::atomic<int> count{number_of_threads(wanted_threads())};
  // The variable's value says nothing, and nobody has been told.
  std::atomic<bool> unread{count == 0 && *wanted_threads() != '\0'};
  ThreadCount() {
    if (count == 0) count = std::min(usable_cores(), kMaxThreads);
  }
};

std::atomic<int>& count_slot() {
  static ThreadCount threads;
  // Outside of the constructor: a handler may wait for a lock whose owner waits for that to end.
  if (threads.unread.load(std::memory_order_relaxed) && threads.unread.exchange(false)) {
    warn_device(text("SPIRALTORCH_NUM_THREADS: got '", wanted_threads(), "', expected 1 to ",
                     kMaxThreads, ": using the cores of this process"));
  }
  return threads.count;
}

void pause() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  __asm__ __volatile__("yield");
#endif
}

// Returns once `value` differs from `old`. A thread spins through a short wait if its last one was
// short too, which is rare where threads have to share their cores.
template <class T>
void wait_for_change(std::atomic<T>& value, T old) {
  const auto changes_within = [&](int spins) {
    for (int i = 0; i < spins; ++i) {
      if (value.load() != old) return true;
      pause();
    }
    return false;
  };
  if (changes_within(kSpins)) return;

  thread_local bool was_short = false;
  const auto end = std::chrono::steady_clock::now() + kShortWait;
  while (was_short && std::chrono::steady_clock::now() < end) {
    if (changes_within(kSpins / 10)) return;
  }
  value.wait(old);
  was_short = std::chrono::steady_clock::now() < end;
}

// Workers and the caller claim tasks one by one, so a worker that has lost its core holds nobody
// up. A claim is (generation, next task) in one word: a late worker of an older generation cannot
// claim. Errors are kept, never thrown on a worker; the first one closes what is not yet claimed.
// The caller's InterruptScope is asked on the caller alone: workers wake it where it waits for
// them.
class Pool : NonCopyable {
  struct Closed {};  // ends a task whose results nobody wants

 public:
  // Ends the workers; the next run starts new ones.
  void stop() {
    stop_.store(true);
    limit_.store(0);
    limit_.notify_all();
    generation_.fetch_add(1);
    generation_.notify_all();
    for (auto& worker : workers_) worker.join();
    workers_.clear();
    threads_ = 1;
    stop_.store(false);
  }

  // The caller is one of the threads.
  void run(int threads, std::uint32_t count, const detail::TaskRef& task) {
    grow(threads);
    if (limit_.exchange(threads) != threads) limit_.notify_all();
    const std::uint32_t generation = generation_.load() + 1;
    // Closed first: a late worker must not take the old claim for one below the new count.
    claim_.store(std::uint64_t{generation} << 32 | std::numeric_limits<std::uint32_t>::max());
    task_ = &task;
    count_ = count;
    error_ = nullptr;
    closed_.store(false);
    interruptible_.store(is_interruptible());
    left_.store(count);
    claim_.store(std::uint64_t{generation} << 32);
    generation_.store(generation);
    generation_.notify_all();
    inside_task = true;  // also for what the caller's scope calls
    share(generation);
    wait(generation);
    inside_task = false;
    if (error_) std::rethrow_exception(std::exchange(error_, nullptr));
  }

 private:
  // The C library aborts if a thread finds no memory for its thread-local data. So stacks must not
  // take the last addresses, and workers begin once the reserve is free again.
  void grow(int threads) {
    if (threads_ >= threads) return;
    constexpr std::size_t kReserve = std::size_t{40} << 20;  // never touched
    const CallbackScope outside;  // a new thread begins with the mode of its creator
    const std::lock_guard starting(start_mutex_);
    const std::unique_ptr<void, void (*)(void*)> reserve(system::allocate(64, kReserve),
                                                         system::release);
    try {
      for (; reserve && threads_ < threads; ++threads_) {
        workers_.emplace_back([this, number = threads_] {
          {
            const std::lock_guard started(start_mutex_);
          }
          work(number);
        });
      }
    } catch (const std::exception&) {
      // The system allows no more: tasks are claimed one by one, so fewer workers do them too.
      threads_ = threads;
    }
  }

  // The next task of this generation, if there is one.
  bool claim(std::uint32_t generation, std::uint32_t& task) {
    std::uint64_t word = claim_.load();
    while (word >> 32 == generation && static_cast<std::uint32_t>(word) < count_.load()) {
      if (claim_.compare_exchange_weak(word, word + 1)) {
        task = static_cast<std::uint32_t>(word);
        return true;
      }
    }
    return false;
  }

  void share(std::uint32_t generation) {
    for (std::uint32_t i = 0; claim(generation, i);) {
      try {
        check_interrupt();
        (*task_.load())(i);
      } catch (...) {
        close(generation);
      }
      if (left_.fetch_sub(1) == 1) ring();
    }
  }

  void ring() {
    bell_.fetch_add(1);
    bell_.notify_all();
  }

  // Waits for the tasks under way.
  void wait(std::uint32_t generation) {
    while (true) {
      const std::uint32_t rings = bell_.load();
      if (left_.load() == 0) return;
      wait_for_change(bell_, rings);
      if (closed_.load()) continue;
      try {
        check_interrupt();
      } catch (...) {
        close(generation);
      }
    }
  }

  // Keeps the exception that is being handled; what nobody has claimed is left out. Called while a
  // task is under way.
  void close(std::uint32_t generation) {
    {
      const std::lock_guard lock(error_mutex_);
      if (!error_) error_ = std::current_exception();
    }
    closed_.store(true);
    std::uint64_t word = claim_.load();
    while (word >> 32 == generation && static_cast<std::uint32_t>(word) < count_.load()) {
      if (claim_.compare_exchange_weak(word, word | std::numeric_limits<std::uint32_t>::max())) {
        left_.fetch_sub(count_.load() - static_cast<std::uint32_t>(word));
        return;
      }
    }
  }

  void share_as_worker(std::uint32_t generation) {
    if (!interruptible_.load()) return share(generation);
    const InterruptScope scope(
        [this] {
          if (closed_.load()) throw Closed();
          ring();
        },
        kBetweenRings);
    share(generation);
  }

  void work(int number) {
    inside_task = true;
    std::uint32_t seen = 0;
    while (true) {
      const int limit = limit_.load();
      if (stop_.load()) return;
      if (number >= limit) {  // sleeps through the runs of fewer threads
        limit_.wait(limit);
        continue;
      }
      wait_for_change(generation_, seen);
      seen = generation_.load();
      if (number < limit_.load()) share_as_worker(seen);
    }
  }

  int threads_ = 1;
  std::vector<std::thread> workers_;
  std::atomic<int> limit_{1};  // threads of this run; those of a higher number rest
  std::atomic<std::uint32_t> generation_{0};
  std::atomic<std::uint64_t> claim_{0};
  std::atomic<std::uint32_t> count_{0};
  std::atomic<std::uint32_t> left_{0};
  std::atomic<std::uint32_t> bell_{0};  // rings wake the caller
  std::atomic<bool> closed_{false};     // by an error
  std::atomic<bool> interruptible_{false};
  std::atomic<const detail::TaskRef*> task_{nullptr};
  std::atomic<bool> stop_{false};
  std::mutex start_mutex_;
  std::mutex error_mutex_;
  std::exception_ptr error_;
};

// A forked child has no workers: the parent's pool can be neither used, joined nor destroyed there.
struct SharedPool {
  std::mutex mutex;
  Pool pool;
  static bool survives_fork() { return false; }
};

// Joins the workers where the library ends before the process. A thread that computes even then
// keeps them.
struct StopAtExit {
  ~StopAtExit() {
    SharedPool& shared = PerProcess<SharedPool>::get();
    const std::unique_lock lock(shared.mutex, std::try_to_lock);
    if (lock.owns_lock()) shared.pool.stop();
  }
};

// As the pool does, but on a team of OpenMP, whose threads no exception may leave.
void run_on_openmp(int threads, std::int64_t count, const detail::TaskRef& task) {
  std::atomic<std::int64_t> next{0};
  std::atomic_flag has_failed;
  std::exception_ptr error;
  auto share = [&] {
    inside_task = true;
    try {
      for (std::int64_t i = next++; i < count; i = next++) {
        check_interrupt();
        task(i);
      }
    } catch (...) {
      next = count;
      if (!has_failed.test_and_set()) error = std::current_exception();
    }
    inside_task = false;
  };
  const auto region = [](void* data) { (*static_cast<decltype(share)*>(data))(); };
  const CallbackScope foreign;  // threads that OpenMP starts would keep a changed mode for good
  openmp(region, &share, static_cast<unsigned>(threads), 0);
  if (error) std::rethrow_exception(error);
}

int checked(std::string_view op, int count) {
  if (count >= 1 && count <= kMaxThreads) return count;
  fail(Errc::invalid_value, op, text("count: got ", count, ", expected 1 to ", kMaxThreads));
}

}  // namespace

int thread_count() {
  return own_count != 0 ? own_count : count_slot().load(std::memory_order_relaxed);
}

void set_thread_count(int count) { count_slot().store(checked("set_thread_count", count)); }

ScopedThreadCount::ScopedThreadCount(std::optional<int> count) : before_(own_count) {
  if (count) own_count = checked("ScopedThreadCount", *count);
}

ScopedThreadCount::~ScopedThreadCount() { own_count = before_; }

namespace detail {

OpenMpScope::OpenMpScope(OpenMpParallel parallel) : before_(std::exchange(openmp, parallel)) {}

OpenMpScope::~OpenMpScope() { openmp = before_; }

void run_tasks(std::int64_t count, TaskRef task) {
  // Nested calls, and callers that find the pool busy, do their own work.
  const int threads = thread_count();
  if (!inside_task && threads > 1 && count > 1 &&
      count <= std::numeric_limits<std::uint32_t>::max()) {
    // Each thread computes in the caller's mode, so that results do not depend on the thread.
    auto as_caller = [&task, mode = subnormal_mode(),
                      is_in_pass = is_in_backward_pass()](std::int64_t i) {
      const SubnormalScope subnormals(mode);
      const BackwardScope pass(is_in_pass);
      task(i);
    };
    if (openmp != nullptr) return run_on_openmp(threads, count, TaskRef(as_caller));
    SharedPool& shared = PerProcess<SharedPool>::get();
    static const StopAtExit stop;
    const std::unique_lock lock(shared.mutex, std::try_to_lock);
    if (lock.owns_lock()) {
      const DeviceId device = default_device();
      auto there = [&](std::int64_t i) {
        const DeviceScope scope(device);
        as_caller(i);
      };
      shared.pool.run(threads, static_cast<std::uint32_t>(count),
                      device.is_cpu() ? TaskRef(as_caller) : TaskRef(there));
      return;
    }
  }
  for (std::int64_t i = 0; i < count; ++i) {
    if (count > 1) check_interrupt();
    task(i);
  }
}

std::int64_t PartSize::next() {
  constexpr std::int64_t kWanted = 10'000'000;  // nanoseconds
  check_interrupt();
  const std::int64_t now =
      std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
  if (began_ == 0) {
    began_ = now;
    return size_;
  }
  const auto took = now - std::exchange(began_, now);
  if (took < kWanted) size_ *= 2;
  if (took > 4 * kWanted) size_ = std::max<std::int64_t>(1, size_ / 2);
  return size_;
}

}  // namespace detail
}  // namespace spiraltorch
