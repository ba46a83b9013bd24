#include "dist/control.hpp"

#include <algorithm>
#include <utility>

#include "base/columns.hpp"
#include "dist/wait.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

constexpr double kBeat = 0.2, kSilence = 5;  // heartbeat interval and timeout, in seconds
constexpr std::size_t kLongestFailure = 2000;

}  // namespace

Control::Control(int rank, std::vector<Line> lines) : rank_(rank) {
  for (int other = 0; other < std::ssize(lines); ++other) {
    if (other == rank) continue;
    peers_.push_back({std::move(lines[static_cast<std::size_t>(other)]), other, {0, other}});
  }
  if (!peers_.empty()) thread_ = std::thread([this] { run(); });
}

Control::~Control() { stop(); }

void Control::stop() {
  is_over_ = true;
  if (thread_.joinable()) thread_.join();
}

void Control::run() {
  std::vector<const system::Socket*> sockets;
  sockets.reserve(peers_.size());
  for (const Peer& peer : peers_) sockets.push_back(&peer.line.socket());
  for (double last = seconds_now(), reported = 0; !is_over_;) {
    system::Socket::wait(sockets, 100);
    {
      const std::scoped_lock lock(mutex_);
      const double now = seconds_now();
      // Ignore time in which this process was suspended, since the other ranks may have been too.
      const double passed = std::min(now - std::exchange(last, now), 2 * kBeat);
      for (Peer& peer : peers_) listen(peer, passed);
      if (std::exchange(has_news_, false) || now - reported >= kBeat) {
        tell();
        reported = now;
      }
    }
    // With many ranks, messages arrive constantly. Sleep, so that one pass handles a batch of them.
    std::this_thread::sleep_for(std::chrono::microseconds(50) * peers_.size());
  }
}

void Control::listen(Peer& peer, double seconds) {
  if (!peer.line.is_open()) return;
  peer.silence += seconds;
  const auto mark_of = [](const Json& j) {
    return Mark{j[0].get<std::int64_t>(), j[1].get<int>()};
  };
  try {
    while (const auto state = peer.line.hear()) {
      peer.silence = 0;
      peer.slowest = mark_of(state->at("slowest"));
      first_gone_ = std::min(first_gone_, mark_of(state->at("gone")));
      if (first_gone_.rank >= 0) is_calm_ = false;
      note(state->at("failure").string());
      if (state->at("left").get<bool>() && !std::exchange(peer.has_left, true)) has_news_ = true;
    }
  } catch (const JsonError&) {
    peer.line.close();
  }
  if (peer.line.is_open() && peer.silence < kSilence) return;
  if (!std::exchange(peer.has_left, true)) {
    note(text("rank ", peer.rank,
              peer.line.is_open() ? text(" has not responded for ", kSilence, " s")
                                  : " closed its connection"));
  }
  peer.line.close();
  has_news_ = true;
}

void Control::note(const std::string& why) {
  if (why.empty() || !failure_.empty()) return;
  failure_ = cut_to_width(why, kLongestFailure);
  is_calm_ = false;
  has_news_ = true;
}

Control::Mark Control::slowest() const {
  Mark out{begun_, rank_};
  for (const Peer& peer : peers_) out = std::min(out, peer.slowest);
  return out;
}

// Sends this rank's state to its peers. Rank 0 reports for the whole group, so it sets "left" only
// once all ranks have left.
void Control::tell() {
  const bool have_all_left = has_left_ && std::ranges::all_of(peers_, &Peer::has_left);
  const Mark slow = rank_ == 0 ? slowest() : Mark{begun_, rank_};
  const Json state{{"slowest", Json::array({slow.begun, slow.rank})},
                   {"gone", Json::array({first_gone_.begun, first_gone_.rank})},
                   {"left", rank_ == 0 ? have_all_left : has_left_},
                   {"failure", failure_}};
  for (Peer& peer : peers_) peer.line.say(state);
  if (have_all_left) is_over_ = true;
}

void Control::fail(const std::string& why) {
  const std::scoped_lock lock(mutex_);
  note(why);
  tell();
}

std::string Control::failure() {
  if (is_calm_) return {};
  const std::scoped_lock lock(mutex_);
  if (first_gone_.begun < begun_) {
    note(text("rank ", first_gone_.rank,
              " has exited or closed its communicator: every rank must make the same calls"));
  }
  return failure_;
}

int Control::laggard() const {
  const std::scoped_lock lock(mutex_);
  const Mark slow = slowest();
  return slow.begun < begun_ && slow.rank != rank_ ? slow.rank : -1;
}

void Control::leave() {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(has_left_, true)) return;
  first_gone_ = std::min(first_gone_, {begun_, rank_});
  is_calm_ = false;
  tell();
}

}  // namespace spiraltorch::distributed
