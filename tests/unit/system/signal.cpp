#include "system/signal.hpp"

#include <doctest/doctest.h>

#include <csignal>

using namespace spiraltorch;

namespace {

int first = 0, second = 0;

// Windows would forget one that does not come back.
void count_first(int number) {
  ++first;
  (void)std::signal(number, count_first);
}
void count_second(int) { ++second; }

}  // namespace

// On Windows the call comes from another thread, which found the handler a moment ago.
TEST_CASE("A Ctrl-C in flight while the handler is restored leaves the former handler in force") {
  const auto before = std::signal(SIGINT, count_first);
  system::Signal ctrl_c(system::Signal::Kind::interrupt);
  ctrl_c.remember();
  ctrl_c.take(count_second);
  const auto late = std::signal(SIGINT, SIG_IGN);
  (void)std::signal(SIGINT, late);
  ctrl_c.give_back();
  late(SIGINT);
  CHECK(first + second == 1);
  first = second = 0;
  std::raise(SIGINT);
  CHECK(first == 1);
  first = 0;
  (void)std::signal(SIGINT, before);
}

TEST_CASE("The Ctrl-C handler is installed and restored") {
  system::Signal outer(system::Signal::Kind::interrupt), inner(system::Signal::Kind::interrupt);
  outer.remember();
  CHECK_FALSE(outer.was_ignored());
  outer.take([](int) { ++first; });
  std::raise(SIGINT);
  std::raise(SIGINT);  // the handler stays
  inner.remember();
  inner.take([](int) { ++second; });
  std::raise(SIGINT);
  inner.give_back();
  std::raise(SIGINT);
  inner.take(nullptr);
  std::raise(SIGINT);
  inner.remember();
  CHECK(inner.was_ignored());
  CHECK(first == 3);
  CHECK(second == 1);
  outer.give_back();
}
