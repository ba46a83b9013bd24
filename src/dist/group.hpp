// The process group behind a Communicator: collectives, agreement and error propagation.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "dist/transport.hpp"
#include "runtime/packet.hpp"
#include "runtime/peers.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch::distributed {

class Control;

/// A process's rank, device and timeout in a group.
struct Membership {
  Seat seat{};
  int local_rank = 0;
  DeviceId device{};
  double timeout = InitOptions().timeout;
};

/// The ranks behind a Communicator, as used by the library's distributed algorithms.
///
/// Every collective operation runs inside `together`. The transfers within it are not compared
/// across ranks, so every rank must make the same ones. A failed transfer throws DeviceError, and
/// so does every later one.
class Group : NonCopyable {
 public:
  /// A single rank needs no transport.
  Group(Membership member, std::unique_ptr<Control> control, std::unique_ptr<Transport> transport);
  ~Group();

  [[nodiscard]] const Membership& member() const noexcept { return member_; }
  [[nodiscard]] int rank() const noexcept { return member_.seat.rank; }
  [[nodiscard]] int ranks() const noexcept { return member_.seat.ranks; }
  [[nodiscard]] Transport* transport() const noexcept { return transport_.get(); }
  /// The device that holds the buffers of transfers.
  [[nodiscard]] DeviceId memory() const { return transport_ ? transport_->memory() : DeviceId{}; }
  [[nodiscard]] std::int64_t bytes_sent() const noexcept { return bytes_sent_; }
  /// Whether the group is closed, which it is in a forked child.
  [[nodiscard]] bool is_closed() const noexcept;
  [[nodiscard]] bool has_failed() const;
  /// Whether this rank has called `abort`.
  [[nodiscard]] bool is_abandoned() const noexcept { return is_abandoned_; }
  /// Whether this rank has waited for another one until the timeout.
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  /// Throws the group's failure, if it has failed.
  void check_sound();
  [[nodiscard]] Control& control() const noexcept { return *control_; }

  /// Runs `work` once all ranks have called with the same `op` and `facts` (lines of text that
  /// describe the call). An exception from `work` aborts the group, unless all ranks throw it.
  void together(std::string_view op, std::string_view facts, const std::function<void()>& work);
  /// Compares `facts` across ranks again, after users' code has run. Returns whether any rank set
  /// `flag`.
  bool agree(std::string_view facts, bool flag = false);
  /// Runs local `work`. If it throws an Error on any rank, every rank throws the error of the
  /// lowest such rank.
  void alike(const std::function<void()>& work);
  /// Runs `work` and propagates its errors as `alike` does, then gathers the packet that each
  /// rank's `work` has filled.
  [[nodiscard]] Packets gather_results(const std::function<void(Packet&)>& work);
  /// Runs `work` that is identical on all ranks. An InvalidArgument from it is thrown on every
  /// rank, so it does not abort the group.
  void same(const std::function<void()>& work);

  // A transfer buffer, whose size is counted in 32-bit words. MPI or NCCL may still write to it
  // after a failure.
  using Words = std::shared_ptr<Buffer>;
  void reduce(const Words& values, std::size_t count, Fold fold);
  void reduce_scatter(const Words& from, const Words& to, std::size_t each, Fold fold);
  void broadcast(const Words& values, std::size_t count, int root);
  void gather(const Words& from, const Words& to, std::size_t each);

  /// Sums over all ranks, in place.
  void add_up(std::vector<std::uint32_t>& counts);
  /// All-gathers one packet from each rank.
  [[nodiscard]] Packets gather(const Packet& own);
  /// Sends out[r] to rank r, whose packet becomes in[r]. `out` is cleared.
  void exchange(Packets& out, Packets& in);
  [[nodiscard]] Peers peers() {
    return {rank(), ranks(), [this](const Packet& own) { return gather(own); }};
  }
  [[nodiscard]] Packets empty_packets() const { return Packets(static_cast<std::size_t>(ranks())); }

  /// Waits until a new transport has connected all ranks.
  void await_start();
  /// Aborts the group. Any thread may call it.
  void abort(std::string_view why);
  void close();
  /// Frees the transport, once no rank needs it.
  void end();

 private:
  void fail_all(std::string_view why);
  /// Whether all ranks have thrown the exception that is being handled.
  [[nodiscard]] bool is_thrown_by_all() const;
  void transfer(const std::vector<Words>& buffers, std::size_t sent,
                const std::function<void()>& begin);
  void send_and_receive(const Packets& out, Packets& in);
  [[nodiscard]] Words words_of(const void* bytes, std::size_t size) const;
  [[noreturn]] void refuse_facts(const std::string& facts);

  Membership member_;
  std::unique_ptr<Control> control_;
  std::unique_ptr<Transport> transport_;
  int process_;
  OneThread door_;
  std::string op_ = "init";
  std::string error_of_all_;  // the message of the last error that all ranks have thrown
  std::atomic<bool> is_closed_{false}, is_abandoned_{false}, has_timed_out_{false};
  std::atomic<std::int64_t> bytes_sent_{0};
};

/// Returns the group that training uses by default, or null in a single process.
[[nodiscard]] std::shared_ptr<Group> current_group();
/// Returns a line for the `facts` of `together` that identifies the device's arithmetic. Ranks
/// compare it, because only equal devices give bit-identical results.
[[nodiscard]] std::string arithmetic_of(DeviceId device);

}  // namespace spiraltorch::distributed
