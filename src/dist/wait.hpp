#pragma once

#include <cstddef>
#include <functional>

namespace spiraltorch::distributed {

/// Of a steady clock.
[[nodiscard]] double seconds_now();

/// Asks `is_done` until it says so; false once the seconds are over. Can be interrupted. Libraries
/// move data only while they are asked, so the thread stays awake as long as `bytes` may take.
[[nodiscard]] bool wait_for(double seconds, const std::function<bool()>& is_done,
                            std::size_t bytes = 0);

/// Runs a library's call that may never return on a thread of its own, so `call` owns what it uses.
/// The result says whether the call has ended, and throws what the call has thrown.
[[nodiscard]] std::function<bool()> run_aside(std::function<void()> call);

}  // namespace spiraltorch::distributed
