#include "base/no_fork.hpp"

#include <atomic>
#include <chrono>
#include <thread>

#include "system/process.hpp"

namespace spiraltorch {
namespace {

constexpr std::chrono::seconds kLongestWaitOfFork(1);
constexpr std::chrono::microseconds kPauseAroundFork(20);

constinit std::atomic<int> threads_in_sections{0};
constinit std::atomic<int> pending_forks{0};
constinit thread_local int own_sections = 0;

// The forking thread may itself be in a critical section, which continues in parent and child.
int own_share() { return own_sections > 0 ? 1 : 0; }

void before_fork() {
  ++pending_forks;
  const auto deadline = std::chrono::steady_clock::now() + kLongestWaitOfFork;
  while (threads_in_sections > own_share() && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kPauseAroundFork);
  }
}

void after_fork_in_parent() { --pending_forks; }

void after_fork_in_child() {
  pending_forks = 0;
  threads_in_sections = own_share();
}

[[maybe_unused]] const int kForkWaitsForSections =
    system::at_fork(before_fork, after_fork_in_parent, after_fork_in_child);

}  // namespace

// Each side announces itself before it looks for the other, so at least one sees the other.
NoFork::NoFork() noexcept {
  if (own_sections++ > 0) return;
  ++threads_in_sections;
  while (pending_forks > 0) {
    --threads_in_sections;
    while (pending_forks > 0) std::this_thread::sleep_for(kPauseAroundFork);
    ++threads_in_sections;
  }
}

NoFork::~NoFork() {
  if (--own_sections == 0) --threads_in_sections;
}

}  // namespace spiraltorch
