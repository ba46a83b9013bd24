#include "backend/wgpu/feeder.hpp"

#include <chrono>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "system/process.hpp"

namespace spiraltorch::wgpu {
namespace {

// The polling interval: several times the cost of a submission, so that small dispatches are still
// batched.
constexpr std::chrono::microseconds kLookInterval{250};
// Idle polls before the thread sleeps, so that a training loop need not wake it.
constexpr int kQuietLooks = 16;

std::atomic<bool> feeders_allowed{true};
std::atomic<Feeder*> latest_feeder{nullptr};

}  // namespace

void Feeder::allow(bool allowed) noexcept { feeders_allowed.store(allowed); }

void Feeder::start(std::function<void()> look, std::function<void()> at_exit) {
  // Register the exit handler for each device. Handlers run in reverse order, so ours runs before
  // the driver's.
  if (!feeders_allowed.load() || std::atexit(stop_all) != 0) return;
  try {
    thread_ = std::thread([this, look = std::move(look), at_exit = std::move(at_exit)] {
      run(look);
      at_exit();
    });
  } catch (const std::system_error&) {
    return;  // work then waits for a full batch or a read
  }
  process_ = system::process_id();
  earlier_ = latest_feeder.exchange(this);
}

void Feeder::set(std::atomic<bool>& flag) {
  const std::lock_guard lock(mutex_);
  flag.store(true);
  changed_.notify_one();
}

void Feeder::run(const std::function<void()>& look) {
  int quiet = kQuietLooks;
  while (!is_stopped_.load()) {
    if (is_wanted_.load()) {
      quiet = 0;
      look();
    }
    if (++quiet <= kQuietLooks) {
      std::this_thread::sleep_for(kLookInterval);
    } else {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return is_wanted_.load() || is_stopped_.load(); });
      quiet = 0;
    }
  }
}

void Feeder::stop_all() {
  for (Feeder* one = latest_feeder.exchange(nullptr); one != nullptr; one = one->earlier_) {
    // After a fork, skip the feeders whose threads belong to the parent process.
    if (one->process_ != system::process_id()) continue;
    one->set(one->is_stopped_);
    one->thread_.join();
  }
}

}  // namespace spiraltorch::wgpu
