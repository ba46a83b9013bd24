#include "base/no_fork.hpp"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <latch>
#include <mutex>
#include <thread>

using namespace spiraltorch;

namespace {

// Forks, and returns whether the condition holds in the child.
bool holds_in_child(const std::function<bool()>& condition) {
  const pid_t child = fork();
  if (child == 0) _exit(condition() ? 0 : 1);
  int status = -1;
  REQUIRE(waitpid(child, &status, 0) == child);
  return status == 0;
}

}  // namespace

TEST_CASE("a child finds the data of a ForkSafeLock whole, and its mutex unlocked") {
  std::mutex mutex;
  std::atomic<int> halves = 0;
  const auto write = [&] {
    const ForkSafeLock lock(mutex);
    ++halves;
    halves.notify_one();
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    const NoFork nested;
    ++halves;
  };

  // The writer outlives the fork. The thread sanitizer would report an ended one as leaked.
  std::latch forked(1);
  std::thread writer([&] {
    write();
    forked.wait();
  });
  halves.wait(0);
  CHECK(holds_in_child([&] { return halves == 2 && mutex.try_lock(); }));
  forked.count_down();
  writer.join();
}

TEST_CASE("a section that waits for the forking thread does not block the fork") {
  std::mutex held_by_forker;
  std::unique_lock held(held_by_forker);
  std::atomic<bool> is_inside = false;
  std::thread waiter([&] {
    const NoFork section;
    is_inside = true;
    is_inside.notify_one();
    const std::lock_guard lock(held_by_forker);
  });
  is_inside.wait(false);
  CHECK(holds_in_child([] {
    const NoFork section;
    return true;
  }));
  held.unlock();
  waiter.join();
}
