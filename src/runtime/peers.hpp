#pragma once

#include <functional>
#include <utility>

#include "runtime/packet.hpp"

namespace spiraltorch {

/// While it lives, several processes launch the same kernel on equal operands. A kernel that can
/// divide its work does a part, and fetches the other parts' results.
class Peers {
 public:
  using Gather = std::function<Packets(const Packet& own)>;

  Peers(int own_rank, int ranks, Gather from_all)
      : rank(own_rank),
        count(ranks),
        gather(std::move(from_all)),
        outer_(std::exchange(slot(), this)) {}
  ~Peers() { slot() = outer_; }
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  /// This thread's, or null. Only one kernel gets them: an interruption may launch another.
  [[nodiscard]] static const Peers* take() noexcept { return std::exchange(slot(), nullptr); }

  const int rank, count;
  const Gather gather;

 private:
  static const Peers*& slot() noexcept {
    thread_local const Peers* peers = nullptr;
    return peers;
  }
  const Peers* outer_;
};

}  // namespace spiraltorch
