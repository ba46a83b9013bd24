#include "dist/group.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <utility>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "dist/control.hpp"
#include "dist/wait.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "system/process.hpp"

namespace spiraltorch::distributed {
namespace {

// Leaks the buffers of a failed transfer, because the library may still access them.
void abandon(const std::vector<Group::Words>& buffers) {
  static std::mutex mutex;
  static auto& all = *new std::vector<Group::Words>;
  const std::scoped_lock lock(mutex);
  all.insert(all.end(), buffers.begin(), buffers.end());
}

std::string words_of_exception() {
  try {
    throw;
  } catch (const std::exception& error) {
    const std::string_view all = error.what();  // Python errors begin with a traceback
    return std::string(all.substr(all.rfind('\n', all.size() - 2) + 1));
  } catch (...) {
    return "an exception";
  }
}

std::string line_at(std::string_view all, std::size_t position) {
  all.remove_prefix(all.substr(0, position).rfind('\n') + 1);
  return all.empty() ? "nothing more" : std::string(all.substr(0, all.find('\n')));
}

}  // namespace

Group::Group(Membership member, std::unique_ptr<Control> control,
             std::unique_ptr<Transport> transport)
    : member_(member),
      control_(std::move(control)),
      transport_(std::move(transport)),
      process_(system::process_id()) {}

Group::~Group() = default;

bool Group::is_closed() const noexcept { return is_closed_ || process_ != system::process_id(); }
bool Group::has_failed() const { return !control_->failure().empty(); }

void Group::abort(std::string_view why) {
  if (is_closed()) return;
  is_abandoned_ = true;
  fail_all(why);
}

void Group::fail_all(std::string_view why) {
  if (is_closed()) return;
  control_->fail(text("rank ", rank(), ": got an abort (", why, "), expected it to continue"));
}

void Group::close() {
  if (is_closed()) return;
  is_closed_ = true;
  control_->leave();
}

void Group::end() {
  const auto alone = door_.enter("close", "communicator");
  if (control_->is_over()) control_->stop();
  // Do not abort a healthy MPI group: MPI would treat that as a failure of the whole job.
  if (transport_ && (has_failed() || !memory().is_cpu())) transport_->abort();
}

void Group::check_sound() {
  if (const std::string why = control_->failure(); !why.empty()) fail(Errc::device, op_, why);
}

// Compares messages, because an error that has passed through a Python callback is a new object,
// whose text is a traceback that ends with the original message.
bool Group::is_thrown_by_all() const {
  try {
    throw;
  } catch (const std::exception& error) {
    std::string_view message = error.what();
    while (message.ends_with('\n')) message.remove_suffix(1);
    return !error_of_all_.empty() && message.ends_with(error_of_all_);
  } catch (...) {
    return false;
  }
}

void Group::together(std::string_view op, std::string_view facts,
                     const std::function<void()>& work) {
  require(process_ == system::process_id(), Errc::device, op,
          "a forked process cannot use its parent's communicator");
  require(!is_closed_, Errc::device, op, "the communicator is closed");
  const auto alone = door_.enter(op, "communicator");
  const std::string outer = std::exchange(op_, std::string(op));
  try {
    agree(facts);
    work();
  } catch (...) {
    if (ranks() > 1 && !is_thrown_by_all()) fail_all(text("in ", op, ", ", words_of_exception()));
    op_ = outer;
    throw;
  }
  op_ = outer;
}

// Uses one reduction of a fixed size, so it cannot mismatch even if another rank called a different
// operation. A checksum is equal on all ranks if each part's maximum equals its minimum, which is
// found as the maximum of the negated part.
bool Group::agree(std::string_view facts, bool flag) {
  check_sound();
  if (ranks() == 1) return flag;
  const std::string all = text(op_, '\n', facts);
  const std::uint64_t sum = checksum_of(all);
  std::array<float, 7> own{}, most{};
  for (std::size_t i = 0; i < 3; ++i) {
    own[i] = static_cast<float>(sum >> (22 * i) & 0x3FFFFFU);
    own[i + 3] = -own[i];
  }
  own.back() = flag ? 1.0F : 0.0F;
  const Words words = words_of(own.data(), sizeof own);
  reduce(words, own.size(), Fold::max);
  download(*words, 0, most.data(), sizeof most);
  if (!std::equal(own.begin(), own.end() - 1, most.begin())) refuse_facts(all);
  return most.back() > 0;
}

void Group::refuse_facts(const std::string& facts) {
  Packet own;
  own.put_list(facts);
  Packets all = gather(own);
  const std::string_view first = all.front().take_text();
  for (std::size_t rank = 1; rank < all.size(); ++rank) {
    const std::string_view other = all[rank].take_text();
    if (other == first) continue;
    const auto position =
        static_cast<std::size_t>(std::ranges::mismatch(first, other).in1 - first.begin());
    control_->fail(text("rank ", rank, ": got ", line_at(other, position), ", expected ",
                        line_at(first, position), " as on rank 0"));
    break;
  }
  fail(Errc::device, op_, control_->failure());
}

void Group::same(const std::function<void()>& work) {
  try {
    work();
  } catch (const InvalidArgument& error) {
    error_of_all_ = error.what();
    throw;
  }
}

void Group::alike(const std::function<void()>& work) {
  (void)gather_results([&](Packet&) { work(); });
}

Packets Group::gather_results(const std::function<void(Packet&)>& work) {
  Packet own;
  try {
    own.put(true);
    work(own);
  } catch (const Error& error) {
    if (ranks() == 1) throw;
    own.clear();
    own.put(false);
    own.put(error.code());
    own.put(dynamic_cast<const FormatError*>(&error) != nullptr);
    own.put_list(text(error.what(), " (on rank ", rank(), ')'));
  }
  Packets all = gather(own);
  for (Packet& from : all) {
    if (from.take<bool>()) continue;
    try {
      const auto code = from.take<Errc>();
      const bool is_format = from.take<bool>();
      const std::string message(from.take_text());
      if (!is_format) throw_error(code, message);
      throw FormatError(op_, message.substr(message.find("] ") + 2), code);
    } catch (const Error& error) {
      error_of_all_ = error.what();
      throw;
    }
  }
  return all;
}

void Group::transfer(const std::vector<Words>& buffers, std::size_t sent,
                     const std::function<void()>& begin) {
  control_->count();
  check_sound();
  if (!transport_) return;
  std::size_t bytes = 0;
  for (const Words& buffer : buffers) bytes += buffer->bytes();
  bool is_done = false;
  const auto give_up = [&](const std::string& why) {
    abandon(buffers);
    control_->fail(why);
    transport_->abort();
  };
  try {
    begin();
    (void)wait_for(
        member_.timeout, [&] { return (is_done = transport_->is_done()) || has_failed(); }, bytes);
  } catch (const DeviceError& error) {
    // The library may detect a dead rank first. Wait for Control, whose error names that rank.
    const NoInterrupt moment;
    (void)wait_for(ranks() > 1 ? 0.3 : 0, [&] { return has_failed(); });
    give_up(text("rank ", rank(), ": ", error.what()));
    if (error.driver() != nullptr) fail_device(op_, control_->failure(), *error.driver());
    check_sound();
  } catch (...) {
    give_up(text("rank ", rank(), ": got ", words_of_exception(), ", expected it to continue"));
    throw;
  }
  if (!is_done) {
    if (!has_failed()) has_timed_out_ = true;
    const int late = control_->laggard();
    give_up(text("rank ", late < 0 ? rank() : late, " did not ", late < 0 ? "finish " : "join ",
                 op_, " within ", member_.timeout, " s (the timeout of init)"));
    check_sound();
  }
  bytes_sent_ += static_cast<std::int64_t>(sent);
}

void Group::await_start() {
  transfer({}, 0, [] {});
}

void Group::reduce(const Words& values, std::size_t count, Fold fold) {
  if (count == 0) return;
  const auto all = at(ranks());
  transfer({values}, 8 * count * (all - 1) / all,
           [&] { transport_->reduce(*values, count, fold); });
}

void Group::reduce_scatter(const Words& from, const Words& to, std::size_t each, Fold fold) {
  if (each == 0) return;
  if (!transport_) return copy_bytes(*from, 0, *to, 0, 4 * each);
  transfer({from, to}, 4 * each * at(ranks() - 1),
           [&] { transport_->reduce_scatter(*from, *to, each, fold); });
}

void Group::broadcast(const Words& values, std::size_t count, int root) {
  if (count == 0) return;
  const bool is_last = (rank() + 1) % ranks() == root;
  transfer({values}, is_last ? 0 : 4 * count, [&] { transport_->broadcast(*values, count, root); });
}

void Group::gather(const Words& from, const Words& to, std::size_t each) {
  if (each == 0) return;
  if (!transport_) return copy_bytes(*from, 0, *to, 0, 4 * each);
  transfer({from, to}, 4 * each * at(ranks() - 1), [&] { transport_->gather(*from, *to, each); });
}

Group::Words Group::words_of(const void* bytes, std::size_t size) const {
  Words out = Buffer::allocate(memory(), size);
  upload(*out, 0, bytes, size);
  return out;
}

void Group::add_up(std::vector<std::uint32_t>& counts) {
  if (counts.empty()) return;
  const Words words = words_of(counts.data(), 4 * counts.size());
  reduce(words, counts.size(), Fold::count);
  download(*words, 0, counts.data(), 4 * counts.size());
}

// Short packets are sent together with the sizes, in one transfer.
Packets Group::gather(const Packet& own) {
  struct Head {
    std::uint64_t size = 0;
    std::array<std::byte, 120> bytes{};
  } head{own.size()};
  std::copy_n(own.data(), std::min(own.size(), head.bytes.size()), head.bytes.data());
  Packets in = empty_packets();
  std::vector<Head> heads(in.size());
  const Words all = Buffer::allocate(memory(), heads.size() * sizeof head);
  gather(words_of(&head, sizeof head), all, sizeof head / 4);
  download(*all, 0, heads.data(), heads.size() * sizeof head);
  const bool are_short = std::ranges::max(heads, {}, &Head::size).size <= head.bytes.size();
  for (std::size_t r = 0; r < in.size(); ++r) {
    if (std::cmp_equal(r, rank())) {
      in[r] = own;
    } else {
      auto* to = in[r].add<std::byte>(heads[r].size);
      if (are_short) std::copy_n(heads[r].bytes.data(), heads[r].size, to);
    }
  }
  if (!are_short) send_and_receive(Packets(in.size(), own), in);
  return in;
}

void Group::exchange(Packets& out, Packets& in) {
  Packets reported = empty_packets(), heard = empty_packets();
  in.resize(out.size());
  for (std::size_t r = 0; r < out.size(); ++r) {
    reported[r].put<std::uint64_t>(out[r].size());
    heard[r].put<std::uint64_t>(0);
  }
  send_and_receive(reported, heard);
  for (std::size_t r = 0; r < in.size(); ++r) {
    in[r].clear();
    (void)in[r].add<std::byte>(heard[r].take<std::uint64_t>());
  }
  send_and_receive(out, in);
  std::swap(out[at(rank())], in[at(rank())]);
  for (Packet& packet : out) packet.clear();
}

// Exchanges packets with all other ranks, starting with the next higher one. The packets of `in`
// must already have their sizes.
void Group::send_and_receive(const Packets& out, Packets& in) {
  const bool on_gpu = !memory().is_cpu();
  std::vector<Parcel> parcels;
  std::vector<Words> buffers;
  std::size_t sent = 0;
  for (const bool is_sent : {false, true}) {
    for (int step = 1; step < ranks(); ++step) {
      const int other = (rank() + step) % ranks();
      const Packet& packet = (is_sent ? out : in)[at(other)];
      if (packet.size() == 0) continue;
      const std::size_t size = packet.size();
      buffers.push_back(
          on_gpu ? Buffer::allocate(memory(), size)
                 : Buffer::adopt_host(packet.data(), size, {packet.memory(), packet.data()}));
      if (on_gpu && is_sent) upload(*buffers.back(), 0, packet.data(), size);
      parcels.push_back({other, is_sent, buffers.back(), size});
      sent += is_sent ? size : 0;
    }
  }
  transfer(buffers, sent, [&] { transport_->exchange(parcels); });
  for (const Parcel& p : parcels) {
    if (on_gpu && !p.is_sent) download(*p.buffer, 0, in[at(p.rank)].data(), p.size);
  }
}

std::string arithmetic_of(DeviceId device) {
  const std::string arch = find_backend(device.type)->driver->describe(device.index).arch;
  return text(backend_name(device.type), ' ', arch,
              device.is_cpu() ? " (SPIRALTORCH_SIMD)\n" : "\n");
}

}  // namespace spiraltorch::distributed
