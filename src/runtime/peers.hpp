// Lets a kernel divide its work among the ranks of a group.
#pragma once

#include <functional>
#include <utility>

#include "base/non_copyable.hpp"
#include "runtime/packet.hpp"

namespace spiraltorch {

/// Marks a scope in which several processes launch the same kernel on equal operands. A kernel that
/// supports this computes one part, and gathers the other processes' results.
class Peers : NonCopyable {
 public:
  using Gather = std::function<Packets(const Packet& own)>;

  Peers(int own_rank, int ranks, Gather from_all)
      : rank(own_rank),
        count(ranks),
        gather(std::move(from_all)),
        outer_(std::exchange(slot(), this)) {}
  ~Peers() { slot() = outer_; }

  /// Returns this thread's peers, or null, and clears them. Only the first kernel may use them,
  /// since an interrupt handler may launch an unrelated kernel.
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
