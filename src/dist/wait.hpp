// Waits for transfers to finish, by polling with a timeout.
#pragma once

#include <cstddef>
#include <functional>

namespace spiraltorch::distributed {

/// The time of a steady clock, in seconds.
[[nodiscard]] double seconds_now();

/// Polls `is_done` until it is true; returns false after the timeout. It can be interrupted. MPI
/// and NCCL make progress only while polled, so it busy-waits for as long as a transfer of `bytes`
/// may take.
[[nodiscard]] bool wait_for(double seconds, const std::function<bool()>& is_done,
                            std::size_t bytes = 0);

/// Runs a library call that may never return on a separate thread, so `call` must own its data. The
/// returned function reports whether the call has finished, and rethrows its exception.
[[nodiscard]] std::function<bool()> run_aside(std::function<void()> call);

}  // namespace spiraltorch::distributed
