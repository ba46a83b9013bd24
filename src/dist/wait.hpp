// Polling with timeouts for the ends of transfers.
#pragma once

#include <cstddef>
#include <functional>

namespace spiraltorch::distributed {

/// The time of a steady clock, in seconds.
[[nodiscard]] double seconds_now();

/// Polls `is_done` until it is true; returns false after the timeout. It can be interrupted. The
/// libraries make progress only while polled, so it spins for as long as `bytes` may take.
[[nodiscard]] bool wait_for(double seconds, const std::function<bool()>& is_done,
                            std::size_t bytes = 0);

/// Runs a library's call that may never return on a thread of its own, so `call` owns what it uses.
/// The result says whether the call has ended, and throws what the call has thrown.
[[nodiscard]] std::function<bool()> run_aside(std::function<void()> call);

}  // namespace spiraltorch::distributed
