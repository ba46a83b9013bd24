#include "system/signal.hpp"

#include <csignal>

namespace spiraltorch::system {
namespace {

int number_of(Signal::Kind kind) {
  if (kind == Signal::Kind::terminate) return SIGTERM;
  return kind == Signal::Kind::interrupt ? SIGINT : SIGPIPE;
}

}  // namespace

struct Signal::Former {
  struct sigaction action{};
};

Signal::Signal(Kind kind) : kind_(kind), former_(std::make_unique<Former>()) {}
Signal::~Signal() = default;

void Signal::remember() { ::sigaction(number_of(kind_), nullptr, &former_->action); }

bool Signal::was_ignored() const noexcept { return former_->action.sa_handler == SIG_IGN; }

void Signal::take(void (*handler)(int)) noexcept {
  struct sigaction ours{};
  sigemptyset(&ours.sa_mask);
  ours.sa_handler = handler == nullptr ? SIG_IGN : handler;
  ours.sa_flags = SA_RESTART;
  ::sigaction(number_of(kind_), &ours, nullptr);
}

void Signal::give_back() const noexcept {
  ::sigaction(number_of(kind_), &former_->action, nullptr);
}

}  // namespace spiraltorch::system
