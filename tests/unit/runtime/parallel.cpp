#include "spiraltorch/runtime/parallel.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cmath>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "effort.hpp"
#include "own_process.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/runtime/layer_detail.hpp"

using namespace spiraltorch;

namespace {

struct Threads {
  explicit Threads(int n) : before(thread_count()) { set_thread_count(n); }
  ~Threads() { set_thread_count(before); }
  int before;
};

std::vector<float> exponentials(const std::vector<float>& values) {
  const Shape shape{1, std::ssize(values)};
  const auto in = Buffer::allocate({}, values.size() * sizeof(float));
  const auto out = Buffer::allocate({}, values.size() * sizeof(float));
  upload(*in, 0, values.data(), values.size() * sizeof(float));
  const KernelOperand from = operand(*in, shape), to = operand(*out, shape);
  launch(OpId::exp, {.in = {&from, 1}, .out = {&to, 1}, .scalars = {}, .ints = {}});
  std::vector<float> results(values.size());
  download(*out, 0, results.data(), results.size() * sizeof(float));
  return results;
}

// Whether so many tasks run at the same time, each waiting for the others.
bool at_once(int tasks) {
  std::atomic<int> begun{0};
  std::atomic<bool> met{true};
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  parallel_blocks(tasks, 1, [&](std::int64_t, std::int64_t, std::int64_t) {
    ++begun;
    while (begun < tasks && met) {
      if (std::chrono::steady_clock::now() > give_up) met = false;
      std::this_thread::yield();
    }
  });
  return met;
}

}  // namespace

TEST_CASE("every index is visited once, for any number of threads") {
  for (const int threads : {1, 2, 3, 7}) {
    const Threads guard(threads);
    std::vector<std::atomic<int>> seen(1000);
    parallel_for(1000, 1, [&](std::int64_t begin, std::int64_t end) {
      for (auto i = begin; i < end; ++i) ++seen[static_cast<std::size_t>(i)];
    });
    parallel_blocks(1000, 33, [&](std::int64_t, std::int64_t begin, std::int64_t end) {
      for (auto i = begin; i < end; ++i) ++seen[static_cast<std::size_t>(i)];
    });
    for (const auto& count : seen) CHECK(count == 2);
  }
}

TEST_CASE("small work stays on the calling thread") {
  const Threads guard(4);
  const auto caller = std::this_thread::get_id();
  parallel_for(100, 100,
               [&](std::int64_t, std::int64_t) { CHECK(std::this_thread::get_id() == caller); });
}

TEST_CASE("an exception reaches the caller and the pool goes on") {
  const Threads guard(3);
  const auto run = [] {
    parallel_for(90, 1, [](std::int64_t begin, std::int64_t) {
      if (begin > 0) throw std::runtime_error("task");
    });
  };
  CHECK_THROWS_AS(run(), std::runtime_error);
  std::atomic<int> sum{0};
  parallel_for(90, 1, [&](std::int64_t b, std::int64_t e) { sum += static_cast<int>(e - b); });
  CHECK(sum == 90);
}

TEST_CASE("a team of OpenMP runs every task once, and hands an exception to the caller") {
  static std::vector<unsigned> teams;
  const Threads guard(3);
  const detail::OpenMpScope scope(
      [](void (*region)(void*), void* data, unsigned threads, unsigned) {
        teams.push_back(threads);
        std::vector<std::thread> others;
        for (unsigned i = 1; i < threads; ++i) others.emplace_back(region, data);
        region(data);
        for (std::thread& other : others) other.join();
      });

  std::vector<int> visits(1000);
  parallel_blocks(1000, 10, [&](std::int64_t, std::int64_t begin, std::int64_t end) {
    parallel_blocks(end - begin, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      ++visits[static_cast<std::size_t>(begin + i)];
    });
  });
  CHECK(visits == std::vector<int>(1000, 1));
  CHECK(teams == std::vector<unsigned>{3});  // nested calls start none

  const auto fail = [](std::int64_t, std::int64_t) { throw std::runtime_error("task"); };
  CHECK_THROWS_AS(parallel_for(90, 1, fail), std::runtime_error);
}

TEST_CASE("nested and concurrent calls finish") {
  const Threads guard(2);
  std::atomic<int> sum{0};
  const auto work = [&] {
    parallel_for(8, 1, [&](std::int64_t b, std::int64_t e) {
      for (auto i = b; i < e; ++i) {
        parallel_for(10, 1,
                     [&](std::int64_t x, std::int64_t y) { sum += static_cast<int>(y - x); });
      }
    });
  };
  std::thread other(work);
  work();
  other.join();
  CHECK(sum == 160);
}

TEST_CASE("short regions of changing size follow each other closely") {
  const Threads guard(3);
  for (std::int64_t round = 0; round < 20000; ++round) {
    const std::int64_t n = 1 + round % 7;
    std::atomic<std::int64_t> sum{0};
    parallel_blocks(n, 1, [&](std::int64_t i, std::int64_t, std::int64_t) { sum += i + 1; });
    REQUIRE(sum == n * (n + 1) / 2);
  }
}

TEST_CASE("thread counts out of range are refused") {
  CHECK_THROWS_AS(set_thread_count(0), Error);
  CHECK_THROWS_AS(set_thread_count(5000), Error);
  const int before = thread_count();
  CHECK_THROWS_AS((void)ScopedThreadCount(0), Error);
  CHECK_THROWS_AS((void)ScopedThreadCount(5000), Error);
  CHECK(thread_count() == before);
}

TEST_CASE("a scope's number of threads holds for its own thread") {
  const Threads guard(2);
  {
    const ScopedThreadCount one(1);
    CHECK(thread_count() == 1);
    {
      const ScopedThreadCount four(4), as_before({});
      CHECK(thread_count() == 4);
    }
    CHECK(thread_count() == 1);
    int elsewhere = 0;
    std::thread([&] { elsewhere = thread_count(); }).join();
    CHECK(elsewhere == 2);
    set_thread_count(3);
    CHECK(thread_count() == 1);
  }
  CHECK(thread_count() == 3);
}

TEST_CASE("work takes the threads that it asks for, however many there are") {
  const Threads guard(2);
  for (const int threads : {2, 7, 3, 2, 5}) {
    const ScopedThreadCount scope(threads);
    CHECK(at_once(threads));
    std::mutex mutex;
    std::set<std::thread::id> seen;
    parallel_blocks(100, 1, [&](std::int64_t, std::int64_t, std::int64_t) {
      std::this_thread::sleep_for(std::chrono::microseconds(20));
      const std::lock_guard lock(mutex);
      seen.insert(std::this_thread::get_id());
    });
    CHECK(std::ssize(seen) <= threads);
  }
}

TEST_CASE("a forked child computes what its parent does, with threads of its own") {
  if (running_under_sanitizers()) return;  // that of threads allows none in a forked child
  const Threads guard(2);
  std::vector<float> values(1'000'000);
  for (std::size_t i = 0; i < values.size(); ++i) values[i] = static_cast<float>(i) * 1e-5F;
  const std::vector<float> expected = exponentials(values);
  CHECK(at_once(2));
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    alarm(30);  // a child that waits for its parent's threads waits for ever
    int wrong = exponentials(values) == expected ? 0 : 1;
    if (!at_once(2)) wrong += 2;
    set_thread_count(3);  // one more than there are
    if (exponentials(values) != expected) wrong += 4;
    _exit(wrong);
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 0);
  CHECK(exponentials(values) == expected);
}

TEST_CASE("a system that allows few threads is no obstacle") {
  if (running_under_sanitizers()) return;  // they need more addresses than are left here
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    const rlimit addresses{1U << 30, 1U << 30};  // a thread's stack takes 8 MiB
    std::atomic<int> sum{0};
    if (setrlimit(RLIMIT_AS, &addresses) != 0) _exit(2);
    set_thread_count(1000);
    parallel_for(90, 1, [&](std::int64_t b, std::int64_t e) { sum += static_cast<int>(e - b); });
    _exit(sum == 90 ? 0 : 1);
  }
  int status = 0;
  REQUIRE(waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

// Run by the next case: the variable is read once a process.
TEST_CASE("process: threads" * doctest::skip()) {
  set_warning_handler([](std::string_view message) { print(message); });
  const int count = thread_count();
  print("threads " + std::to_string(thread_count() == count ? count : -1));
}

TEST_CASE("SPIRALTORCH_NUM_THREADS: a number, or one warning and the cores of the process") {
  const auto threads = [](const std::string& value) {
    return printed_by("process: threads", {{"SPIRALTORCH_NUM_THREADS", value}});
  };
  const auto cores = threads("");
  REQUIRE(cores.size() == 1);
  CHECK(threads("3") == Lines{"threads 3"});
  CHECK(threads(" 3 ") == Lines{"threads 3"});
  CHECK(threads("1024") == Lines{"threads 1024"});
  for (const std::string bad : {"3x", "0", "-2", "1025", "99999999999999999999", "two", "2.5"}) {
    CHECK(threads(bad) == Lines{"SPIRALTORCH_NUM_THREADS: got '" + bad +
                                    "', expected 1 to 1024: using the cores of this process",
                                cores[0]});
  }
}
