// Failure detection between ranks, by heartbeats.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/non_copyable.hpp"
#include "dist/line.hpp"

namespace spiraltorch::distributed {

/// Detects whether the other ranks are alive, which neither MPI nor NCCL reports. A thread of each
/// rank sends its state to rank 0 five times a second, and rank 0 replies with the group's. No
/// tensor data travel here.
class Control : NonCopyable {
 public:
  /// `lines` are the connections that a Rendezvous has opened.
  Control(int rank, std::vector<Line> lines);
  ~Control();

  /// Records that this rank begins its next transfer.
  void count() noexcept { ++begun_; }
  /// Reports a failure to all ranks. Only the first one is recorded.
  void fail(const std::string& why);
  /// Returns why this rank's current transfer cannot finish, or an empty string if it can.
  [[nodiscard]] std::string failure();
  /// Returns the rank that has begun the fewest transfers if it is behind this rank, or else −1.
  [[nodiscard]] int laggard() const;
  /// Records that this rank will begin no further transfer.
  void leave();
  /// Stops the heartbeat thread, so the other ranks receive nothing more from this one.
  void stop();
  /// Whether every rank has left or is lost.
  [[nodiscard]] bool is_over() const noexcept { return is_over_; }

 private:
  struct Mark {
    std::int64_t begun = std::numeric_limits<std::int64_t>::max();
    int rank = -1;
    bool operator<(const Mark& o) const {
      return begun != o.begun ? begun < o.begun : rank < o.rank;
    }
  };
  struct Peer {
    Line line;
    int rank = 0;
    Mark slowest{0, 0};
    bool has_left = false;
    double silence = 0;
  };

  void run();
  // The following functions must be called with the lock held.
  void listen(Peer& peer, double seconds);
  void note(const std::string& why);
  void tell();
  [[nodiscard]] Mark slowest() const;

  const int rank_;
  std::atomic<std::int64_t> begun_{0};
  std::atomic<bool> is_calm_{true};  // no rank has failed or left
  std::atomic<bool> is_over_{false};
  mutable std::mutex mutex_;
  std::vector<Peer> peers_;
  std::string failure_;
  Mark first_gone_;  // the least progress among the ranks that have left
  bool has_left_ = false, has_news_ = false;
  std::thread thread_;
};

}  // namespace spiraltorch::distributed
