#include "dist/wait.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::distributed {

double seconds_now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

bool wait_for(double seconds, const std::function<bool()>& is_done, std::size_t bytes) {
  constexpr double kAwake = 2e-3, kSlowLink = 1e8, kLongestNap = 1e-3;
  const double awake = kAwake + static_cast<double>(bytes) / kSlowLink;
  double waited = 0;
  for (double last = seconds_now(); !is_done();) {
    const double now = seconds_now();
    waited += std::min(now - std::exchange(last, now), 1.0);  // ignore time spent suspended
    if (waited > seconds) return false;
    check_interrupt();
    if (waited < awake) {
      std::this_thread::yield();
    } else {
      std::this_thread::sleep_for(
          std::chrono::duration<double>(std::min(waited / 100, kLongestNap)));
    }
  }
  return true;
}

std::function<bool()> run_aside(std::function<void()> call) {
  std::packaged_task<void()> task(std::move(call));
  const std::shared_future<void> end = task.get_future().share();
  std::thread(std::move(task)).detach();
  return [end] {
    if (end.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return false;
    end.get();
    return true;
  };
}

}  // namespace spiraltorch::distributed
