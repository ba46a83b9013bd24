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

/// Runs a library call that may never return on a separate thread, so `call` must own its data. The
/// returned function reports whether the call has finished, and rethrows its exception.
[[nodiscard]] std::function<bool()> run_aside(std::function<void()> call);

}  // namespace spiraltorch::distributed
