#include "spiraltorch/base/one_thread.hpp"

#include <chrono>
#include <thread>

#include "base/per_process.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {
// The address of this variable identifies a running thread.
thread_local constinit char here = 0;
}  // namespace

bool OneThread::try_enter() {
  const auto self = reinterpret_cast<std::uintptr_t>(&here);
  std::uintptr_t now = inside_.load();
  if (now != self) {
    // A thread that was inside the call at the time of a fork does not exist in the child.
    const bool left_behind = now != 0 && process_.load() != process_number();
    if (now != 0 && !left_behind) return false;
    if (!inside_.compare_exchange_strong(now, self)) return false;
    process_ = process_number();
    depth_ = 0;
  }
  ++depth_;
  return true;
}

OneThread::Use OneThread::enter(std::string_view op, std::string_view what) {
  if (try_enter()) return Use(this);
  fail(Errc::invalid_value, op,
       text(what, ": got a call while another thread uses it, expected one at a time"));
}

OneThread::Use OneThread::take_turn() {
  while (!try_enter()) std::this_thread::sleep_for(std::chrono::microseconds(20));
  return Use(this);
}

OneThread::Use::~Use() {
  if (door_ != nullptr && --door_->depth_ == 0) door_->inside_.store(0);
}

}  // namespace spiraltorch
