// The background thread that submits pending WebGPU commands.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace spiraltorch::wgpu {

/// A thread that submits recorded commands while the program does other work. It sleeps while there
/// are none, and stops at exit before the drivers do. It is never destroyed.
class Feeder {
 public:
  /// Calls `look` at short intervals between `wake` and `rest`, and `at_exit` last. Neither throws.
  void start(std::function<void()> look, std::function<void()> at_exit);
  void wake() {
    if (!is_wanted_.load()) set(is_wanted_);
  }
  void rest() noexcept { is_wanted_.store(false); }
  /// Enables or disables `start`, for tests that count submissions.
  static void allow(bool allowed) noexcept;

 private:
  void run(const std::function<void()>& look);
  void set(std::atomic<bool>& flag);
  static void stop_all();

  std::atomic<bool> is_wanted_{false};
  std::atomic<bool> is_stopped_{false};
  std::mutex mutex_;
  std::condition_variable changed_;
  std::thread thread_;
  int process_ = 0;
  Feeder* earlier_ = nullptr;  // the feeder started before this one
};

}  // namespace spiraltorch::wgpu
