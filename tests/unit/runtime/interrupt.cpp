#include "spiraltorch/base/interrupt.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <chrono>
#include <stdexcept>
#include <thread>
#include <vector>

#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

struct Cancelled {};

// Ends what is computed once `wanted` is set.
struct Cancel {
  std::atomic<bool> wanted{false};
  std::atomic<int> looks{0};
  std::thread::id caller = std::this_thread::get_id();
  InterruptScope scope{[this] {
    CHECK(std::this_thread::get_id() == caller);
    ++looks;
    if (wanted) throw Cancelled();
  }};
};

// Far longer than an interruption takes, however busy the machine is.
constexpr auto kLong = 20s;

void work_for(Clock::duration time) {
  const auto end = Clock::now() + time;
  while (Clock::now() < end) check_interrupt();
}

}  // namespace

TEST_CASE("loops poll an InterruptScope about ten times a second, and never without one") {
  CHECK_FALSE(is_interruptible());
  check_interrupt();
  Cancel cancel;
  CHECK(is_interruptible());
  for (int i = 0; i < 1000; ++i) check_interrupt();
  CHECK(cancel.looks <= 1);  // short work is left alone
  work_for(550ms);
  CHECK(cancel.looks >= 1);
  CHECK(cancel.looks <= 6);
  cancel.wanted = true;
  CHECK_THROWS_AS(work_for(kLong), Cancelled);
}

TEST_CASE("an outer InterruptScope is polled within an inner one; an empty one has no effect") {
  Cancel outer;
  outer.wanted = true;
  int looks = 0;
  const InterruptScope inner([&] { ++looks; });
  const InterruptScope none({});
  CHECK_THROWS_AS(work_for(kLong), Cancelled);
}

TEST_CASE("the process's interrupt check is polled on every thread, beside the scopes") {
  static std::atomic<int> looks{0};
  const InterruptCheck former = set_interrupt_check([] {
    if (++looks == 2) throw Cancelled();
  });
  std::thread([] {
    CHECK(is_interruptible());
    CHECK_THROWS_AS(work_for(kLong), Cancelled);
    const NoInterrupt whole;
    CHECK_FALSE(is_interruptible());
    work_for(250ms);
  }).join();
  CHECK(looks == 2);
  Cancel cancel;
  cancel.wanted = true;
  CHECK_THROWS_AS(work_for(kLong), Cancelled);
  set_interrupt_check(former);
}

TEST_CASE("nothing interrupts a thread within NoInterrupt") {
  Cancel cancel;
  cancel.wanted = true;
  {
    const NoInterrupt whole;
    const InterruptScope inner([] { throw Cancelled(); });
    CHECK_FALSE(is_interruptible());
    work_for(250ms);
  }
  CHECK(is_interruptible());
  CHECK_THROWS_AS(work_for(kLong), Cancelled);
}

TEST_CASE("a cancelled parallel call leaves out what is not begun, and the pool goes on") {
  for (const int threads : {1, 2, 5}) {
    CAPTURE(threads);
    const ScopedThreadCount scope(threads);
    std::atomic<int> done{0};
    {
      Cancel cancel;
      cancel.wanted = true;
      const auto run = [&] {
        parallel_blocks(20000, 1, [&](std::int64_t, std::int64_t, std::int64_t) {
          std::this_thread::sleep_for(1ms);
          ++done;
        });
      };
      CHECK_THROWS_AS(run(), Cancelled);
      const int at_once = done;
      std::this_thread::sleep_for(5ms);
      CHECK(done == at_once);
      CHECK(at_once < 10000);
    }
    std::atomic<std::int64_t> sum{0};
    parallel_blocks(100, 1, [&](std::int64_t i, std::int64_t, std::int64_t) { sum += i; });
    CHECK(sum == 4950);
  }
}

TEST_CASE("a caller is polled for interruptions while it waits for the pool") {
  const ScopedThreadCount scope(3);
  Cancel cancel;
  cancel.wanted = true;
  const auto run = [&] {
    parallel_blocks(3, 1, [&](std::int64_t, std::int64_t, std::int64_t) {
      if (std::this_thread::get_id() != cancel.caller) work_for(kLong);
      std::this_thread::sleep_for(5ms);  // for the others to take theirs
    });
  };
  const auto began = Clock::now();
  for (int i = 0; i < 3; ++i) CHECK_THROWS_AS(run(), Cancelled);
  CHECK(Clock::now() - began < kLong);
}

TEST_CASE("a long range is done in parts, each index once") {
  for (const int threads : {1, 2, 3}) {
    const ScopedThreadCount scope(threads);
    Cancel cancel;
    std::vector<std::atomic<int>> seen(3000);
    std::atomic<int> parts{0};
    parallel_for(3000, 2, [&](std::int64_t begin, std::int64_t end) {
      ++parts;
      for (auto i = begin; i < end; ++i) ++seen[static_cast<std::size_t>(i)];
      std::this_thread::sleep_for(std::chrono::microseconds(20) * (end - begin));
    });
    for (const auto& count : seen) REQUIRE(count == 1);
    CHECK(parts > threads);
    cancel.wanted = true;
    const auto sleep = [](std::int64_t begin, std::int64_t end) {
      std::this_thread::sleep_for(1ms * (end - begin));
    };
    CHECK_THROWS_AS(parallel_for(60000, 1, sleep), Cancelled);
  }
}

TEST_CASE("an error leaves out the tasks that nobody has begun") {
  const ScopedThreadCount scope(2);
  std::atomic<int> done{0};
  const auto run = [&] {
    parallel_blocks(10000, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      if (i == 3) throw std::runtime_error("task");
      std::this_thread::sleep_for(std::chrono::microseconds(50));
      ++done;
    });
  };
  CHECK_THROWS_AS(run(), std::runtime_error);
  CHECK(done < 5000);
}
