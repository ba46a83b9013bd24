#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch {

/// Host threads used by `parallel_for`: SPIRALTORCH_NUM_THREADS, else the cores this process may
/// use. The pool starts with the first parallel call, grows where more threads are asked for, and
/// its threads sleep between calls.
[[nodiscard]] SPIRALTORCH_API int thread_count();
/// For the whole process. 1 <= count <= 1024, else `invalid_value`.
SPIRALTORCH_API void set_thread_count(int count);

/// While it lives, what this thread computes uses `count` threads; other threads and the process'
/// own number are left alone. Without a count nothing changes.
///
/// @code
///   const ScopedThreadCount one(1);
/// @endcode
class SPIRALTORCH_API ScopedThreadCount {
 public:
  [[nodiscard]] explicit ScopedThreadCount(std::optional<int> count);
  ~ScopedThreadCount();
  ScopedThreadCount(const ScopedThreadCount&) = delete;
  ScopedThreadCount& operator=(const ScopedThreadCount&) = delete;

 private:
  int before_;
};

namespace detail {
/// A non-owning reference to a callable; no allocation.
class TaskRef {
 public:
  template <class F>
  explicit TaskRef(F& f)
      : object_(const_cast<void*>(static_cast<const void*>(&f))),
        call_([](void* object, std::int64_t i) { (*static_cast<F*>(object))(i); }) {}
  void operator()(std::int64_t i) const { call_(object_, i); }

 private:
  void* object_;
  void (*call_)(void*, std::int64_t);
};
/// Runs task(0) … task(count-1) on the pool and the caller, which claim them one by one. Nested
/// calls run inline. The first exception, also one of the caller's InterruptScope, leaves out what
/// nobody has claimed, and is rethrown here after the tasks under way ended.
SPIRALTORCH_API void run_tasks(std::int64_t count, TaskRef task);

/// Sizes for the parts of a long range, so that each takes some milliseconds.
class SPIRALTORCH_API PartSize {
 public:
  explicit PartSize(std::int64_t first) : size_(first) {}
  /// Of the part that begins now; looks for an interruption.
  [[nodiscard]] std::int64_t next();

 private:
  std::int64_t size_;
  std::int64_t began_ = 0;  // nanoseconds of a steady clock
};

/// body(begin, end), in parts where the thread can be interrupted between them.
template <class F>
void run_range(std::int64_t begin, std::int64_t end, std::int64_t grain, F& body) {
  const std::int64_t short_enough = 8 * std::max<std::int64_t>(1, grain);
  if (end - begin <= short_enough || !is_interruptible()) {
    body(begin, end);
    return;
  }
  for (PartSize size(short_enough); begin < end;) {
    const std::int64_t part = std::min(end - begin, size.next());
    body(begin, begin + part);
    begin += part;
  }
}
}  // namespace detail

/// Splits [0, n) into blocks of `block` and calls body(index, begin, end) for each. The split
/// depends on n and block only, so per-block partial results combined in index order do not depend
/// on the number of threads.
template <class F>
void parallel_blocks(std::int64_t n, std::int64_t block, F&& body) {
  const std::int64_t count = (n + block - 1) / block;
  auto task = [&](std::int64_t i) { body(i, i * block, std::min(n, (i + 1) * block)); };
  if (count <= 1 || thread_count() == 1) {
    for (std::int64_t i = 0; i < count; ++i) {
      if (count > 1) check_interrupt();
      task(i);
    }
    return;
  }
  detail::run_tasks(count, detail::TaskRef(task));
}

/// Splits [0, n) into one contiguous range a thread, none shorter than `grain`, and calls
/// body(begin, end); in an InterruptScope once for each part of a long range, wherever the clock
/// has it end. Runs inline, without waking a thread, where n <= grain.
template <class F>
void parallel_for(std::int64_t n, std::int64_t grain, F&& body) {
  if (n <= 0) return;
  if (n <= grain) {
    body(std::int64_t{0}, n);
    return;
  }
  const std::int64_t most = std::max<std::int64_t>(1, n / std::max<std::int64_t>(1, grain));
  const std::int64_t ranges = std::min<std::int64_t>(most, thread_count());
  if (ranges <= 1) {
    detail::run_range(0, n, grain, body);
    return;
  }
  auto task = [&](std::int64_t i) {
    detail::run_range(n * i / ranges, n * (i + 1) / ranges, grain, body);
  };
  detail::run_tasks(ranges, detail::TaskRef(task));
}

}  // namespace spiraltorch
