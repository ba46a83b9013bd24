#include "system/signal.hpp"

#include <csignal>
#include <mutex>

namespace spiraltorch::system {
namespace {

using Handler = void (*)(int);
std::mutex changes;  // Windows handles Ctrl-C on a separate thread
Handler handler_now = nullptr;

// Windows resets a handler when it calls it, so reinstall it, unless it was removed meanwhile.
void call_handler(int number) {
  Handler handler = nullptr;
  {
    const std::lock_guard lock(changes);
    handler = handler_now;
    if (handler != nullptr) (void)std::signal(number, call_handler);
  }
  if (handler != nullptr) {
    handler(number);
  } else {
    (void)std::raise(number);
  }
}

}  // namespace

struct Signal::Former {
  Handler handler = SIG_DFL;
  Handler called = nullptr;  // the handler that is called if `handler` is call_handler
};

Signal::Signal(Kind kind) : kind_(kind), former_(std::make_unique<Former>()) {}
Signal::~Signal() = default;

// Only SIGINT matters here: Windows has no SIGPIPE (the write fails), and SIGTERM cannot be sent.
void Signal::remember() {
  if (kind_ != Kind::interrupt) return;
  const std::lock_guard lock(changes);
  former_->handler = std::signal(SIGINT, SIG_IGN);
  (void)std::signal(SIGINT, former_->handler);
  former_->called = handler_now;
}

bool Signal::was_ignored() const noexcept { return former_->handler == SIG_IGN; }

void Signal::take(void (*handler)(int)) noexcept {
  if (kind_ != Kind::interrupt) return;
  const std::lock_guard lock(changes);
  handler_now = handler;
  (void)std::signal(SIGINT, handler == nullptr ? SIG_IGN : call_handler);
}

void Signal::give_back() const noexcept {
  if (kind_ != Kind::interrupt) return;
  const std::lock_guard lock(changes);
  handler_now = former_->called;
  (void)std::signal(SIGINT, former_->handler);
}

}  // namespace spiraltorch::system
