#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dist/transport.hpp"
#include "runtime/packet.hpp"
#include "runtime/peers.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch::distributed {

class Control;

/// What a process knows of its place in a group.
struct Membership {
  Seat seat{};
  int local_rank = 0;
  DeviceId device{};
  double timeout = InitOptions().timeout;
};

/// The ranks behind a Communicator, for the layers that work on several of them.
///
/// All that ranks do together stands in `together`. Transfers within it are not compared, so every
/// rank makes the same ones. A transfer that fails throws DeviceError, and so does each later one.
class Group {
 public:
  /// A single rank needs no transport.
  Group(Membership member, std::unique_ptr<Control> control, std::unique_ptr<Transport> transport);
  ~Group();
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  [[nodiscard]] const Membership& member() const noexcept { return member_; }
  [[nodiscard]] int rank() const noexcept { return member_.seat.rank; }
  [[nodiscard]] int ranks() const noexcept { return member_.seat.ranks; }
  [[nodiscard]] Transport* transport() const noexcept { return transport_.get(); }
  /// Where the buffers of transfers lie.
  [[nodiscard]] DeviceId memory() const { return transport_ ? transport_->memory() : DeviceId{}; }
  [[nodiscard]] std::int64_t bytes_sent() const noexcept { return bytes_sent_; }
  /// Also in a forked child.
  [[nodiscard]] bool is_closed() const noexcept;
  [[nodiscard]] bool has_failed() const;
  /// Whether this rank has called `abort`.
  [[nodiscard]] bool is_abandoned() const noexcept { return is_abandoned_; }
  /// Whether this rank has waited for another one until the timeout.
  [[nodiscard]] bool has_timed_out() const noexcept { return has_timed_out_; }
  /// Throws that failure.
  void check_sound();
  [[nodiscard]] Control& control() const noexcept { return *control_; }

  /// Runs `work` once all ranks have come with the same `op` and `facts`, which are lines of text.
  /// An exception that leaves `work` aborts the group, unless all ranks throw it.
  void together(std::string_view op, std::string_view facts, const std::function<void()>& work);
  /// Compares again, after users' code has run. Returns whether any rank gave a `flag`.
  bool agree(std::string_view facts, bool flag = false);
  /// Runs `work`, which makes no transfer. Every rank throws the Error of the first that met one.
  void alike(const std::function<void()>& work);
  /// The same, and then every rank's packet.
  [[nodiscard]] Packets gather_results(const std::function<void(Packet&)>& work);
  /// `work` is the same on all ranks, so its InvalidArgument leaves the group whole.
  void same(const std::function<void()>& work);

  // Counts are those of words of 32 bits. After a failure a library may still write the buffers.
  using Words = std::shared_ptr<Buffer>;
  void reduce(const Words& values, std::size_t count, Fold fold);
  void reduce_scatter(const Words& from, const Words& to, std::size_t each, Fold fold);
  void broadcast(const Words& values, std::size_t count, int root);
  void gather(const Words& from, const Words& to, std::size_t each);

  /// Sums over all ranks, in place.
  void add_up(std::vector<std::uint32_t>& counts);
  /// Every rank's packet.
  [[nodiscard]] Packets gather(const Packet& own);
  /// Sends out[r] to rank r, whose packet becomes in[r]. `out` is cleared.
  void exchange(Packets& out, Packets& in);
  [[nodiscard]] Peers peers() {
    return {rank(), ranks(), [this](const Packet& own) { return gather(own); }};
  }
  [[nodiscard]] Packets empty_packets() const { return Packets(static_cast<std::size_t>(ranks())); }

  /// Waits until a new transport has joined its ranks.
  void await_start();
  /// From any thread.
  void abort(std::string_view why);
  void close();
  /// Frees the transport, once no rank needs it.
  void end();

 private:
  void fail_all(std::string_view why);
  /// Of the exception that is being handled.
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

/// The group that a training uses without being told; null for a process on its own.
[[nodiscard]] std::shared_ptr<Group> current_group();
/// A line of `facts`: ranks compute equal bits on equal devices alone.
[[nodiscard]] std::string arithmetic_of(DeviceId device);

}  // namespace spiraltorch::distributed
