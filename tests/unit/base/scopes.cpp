#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "base/long_call.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/base/option_word.hpp"
#include "spiraltorch/base/progress.hpp"
#include "spiraltorch/base/version.hpp"
#include "spiraltorch/base/warning.hpp"

using namespace spiraltorch;
using namespace std::chrono_literals;

TEST_CASE("DeviceScope is per thread and restores the previous device") {
  const DeviceId gpu{DeviceType::cuda, 1};
  CHECK(default_device() == DeviceId{});
  {
    const DeviceScope outer(gpu);
    CHECK(default_device() == gpu);
    {
      const DeviceScope inner(DeviceId{});
      CHECK(default_device().is_cpu());
    }
    CHECK(default_device() == gpu);
    std::thread([] { CHECK(default_device().is_cpu()); }).join();
  }
  CHECK(default_device().is_cpu());
}

TEST_CASE("a WarningScope gets every thread's warnings until it ends") {
  std::vector<std::string> outer;
  std::vector<std::string> inner;
  const WarningScope all([&](std::string_view m) { outer.emplace_back(m); });
  warn("one");
  {
    const WarningScope here([&](std::string_view m) { inner.emplace_back(m); });
    std::thread([] { warn("two"); }).join();
  }
  warn("three");
  CHECK(outer == std::vector<std::string>{"one", "three"});
  CHECK(inner == std::vector<std::string>{"two"});
}

namespace {
void wait_for_look() {
  std::this_thread::sleep_for(12ms);
  check_interrupt();
}
}  // namespace

TEST_CASE("a ProgressScope tells how far the innermost long call is") {
  std::vector<CallProgress> heard;
  const ProgressScope scope([&](const CallProgress& p) { heard.push_back(p); }, 5ms);
  check_interrupt();
  wait_for_look();
  CHECK(heard.empty());  // no long call
  LongCall outer("outer", 10);
  outer.advance(4);
  wait_for_look();
  {
    LongCall inner("inner");
    inner.advance();
    wait_for_look();
  }
  outer.advance(6);
  wait_for_look();
  REQUIRE(heard.size() == 3);
  CHECK(heard[0].call == "outer");
  CHECK(heard[0].done == 4);
  CHECK(heard[0].total == 10);
  CHECK(heard[0].seconds_left.value() == doctest::Approx(heard[0].seconds * 6 / 4));
  CHECK(heard[1].call == "inner");
  CHECK_FALSE(heard[1].seconds_left);
  CHECK(heard[2].done == 10);
  CHECK_FALSE(heard[2].seconds_left);
}

TEST_CASE("a ProgressScope's callback may compute without reporting progress") {
  int heard = 0;
  const ProgressScope scope(
      [&](const CallProgress&) {
        ++heard;
        const LongCall inner("inner");
        wait_for_look();
      },
      0ms);
  check_interrupt();
  const LongCall outer("outer");
  wait_for_look();
  wait_for_look();
  CHECK(heard == 2);
}

TEST_CASE("what a ProgressScope's function throws ends the call") {
  const ProgressScope scope([](const CallProgress&) { throw std::string("enough"); }, 1ms);
  const LongCall call("call", 2);
  check_interrupt();
  CHECK_THROWS_AS(wait_for_look(), std::string);
}

namespace {
int handled = 0;
void handle(int) { ++handled; }
void wait_for_interruption() {
  for (int i = 0; i < 30; ++i) wait_for_look();
}
}  // namespace

TEST_CASE("Ctrl-C ends one call of the innermost scope, and other handlers stay") {
  const auto before = std::signal(SIGINT, handle);
  {
    const CtrlC outer;
    {
      const CtrlC inner;
      std::raise(SIGINT);
      CHECK(inner.pending());
      CHECK_THROWS_AS(wait_for_interruption(), Interrupted);
      CHECK_FALSE(inner.pending());
      CHECK_NOTHROW(wait_for_interruption());  // where a checkpoint is written, say
    }
    CHECK_NOTHROW(wait_for_interruption());
    CHECK(handled == 0);
    std::raise(SIGINT);
    std::raise(SIGINT);  // nobody has answered the first
    CHECK(handled == 1);
  }
  {
    const CtrlC scope;
    std::raise(SIGINT);
  }
  CHECK(handled == 3);  // the two that ended no call
  CHECK((std::signal(SIGINT, SIG_IGN) == handle));
  {
    const CtrlC scope;
    std::raise(SIGINT);
    CHECK_FALSE(scope.pending());
  }
  CHECK((std::signal(SIGINT, before) == SIG_IGN));
}

TEST_CASE("scopes may end in any order, and are not asked within themselves") {
  int requested = 0;
  auto first = std::make_unique<InterruptScope>([&] { ++requested; }, 1ms);
  auto second = std::make_unique<InterruptScope>([] {}, 1ms);
  first.reset();
  second.reset();
  wait_for_look();
  wait_for_look();
  CHECK(requested == 0);
  int depth = 0;
  int most = 0;
  const InterruptScope slow(
      [&] {
        most = std::max(most, ++depth);
        if (depth < 5) wait_for_look();
        --depth;
      },
      1ms);
  check_interrupt();
  wait_for_look();
  CHECK(most == 1);
  std::vector<std::string> heard;
  auto a = std::make_unique<WarningScope>([&](std::string_view m) { heard.emplace_back(m); });
  auto b = std::make_unique<WarningScope>([](std::string_view) {});
  const WarningScope c([&](std::string_view m) { heard.emplace_back(m); });
  a.reset();
  b.reset();
  warn("x");
  CHECK(heard == std::vector<std::string>{"x"});
}

TEST_CASE("each code has its class") {
  const auto thrown = [](Errc code) { fail(code, "test", "message"); };
  CHECK_THROWS_AS(thrown(Errc::shape_mismatch), InvalidArgument);
  CHECK_THROWS_AS(thrown(Errc::out_of_range), OutOfRange);
  CHECK_THROWS_AS(thrown(Errc::out_of_range), InvalidArgument);
  CHECK_THROWS_AS(thrown(Errc::dtype), DTypeError);
  CHECK_THROWS_AS(thrown(Errc::unsupported), Unsupported);
  CHECK_THROWS_AS(thrown(Errc::device), DeviceError);
  CHECK_THROWS_AS(thrown(Errc::out_of_memory), OutOfMemory);
  CHECK_THROWS_AS(thrown(Errc::io), IoError);
  CHECK_THROWS_AS(throw FormatError("test", "message"), IoError);
  try {
    thrown(Errc::internal);
  } catch (const InvalidArgument&) {
    FAIL("an internal error is nobody's argument");
  } catch (const Error& e) {
    CHECK(std::string(e.what()) == "[test] message");
  }
}

TEST_CASE("values, codes and errors print themselves") {
  std::ostringstream out;
  out << DeviceId{DeviceType::hip, 3} << ' ' << Errc::not_converged;
  CHECK(out.str() == "hip:3 not_converged");
}

namespace users {
struct Figure {
  [[nodiscard]] std::string text() const { return "figure"; }
};
struct Circle : Figure {};
std::ostream& operator<<(std::ostream& out, const Figure& f) {
  return out << '<' << f.text() << '>';
}
}  // namespace users

TEST_CASE("users' types print as their authors define") {
  std::ostringstream out;
  out << users::Circle();
  CHECK(out.str() == "<figure>");
}

TEST_CASE("a list is a view, of braces as well") {
  const auto sum = [](List<int> numbers) {
    int total = 0;
    for (const int n : numbers) total += n;
    return total;
  };
  const std::vector<int> some{1, 2, 3};
  CHECK(sum({4, 5}) == 9);
  CHECK(sum({}) == 0);
  CHECK(sum(some) == 6);
  CHECK(sum(std::span(some).first(2)) == 3);
  CHECK(sum({some.data(), 2}) == 3);
  CHECK(sum({some.begin() + 1, some.end()}) == 5);
  int own[] = {4, 5};
  CHECK(sum(own) == 9);
  CHECK(sum(std::span<int>(own)) == 9);
}

TEST_CASE("words of options are texts; names for messages may be left out") {
  const std::string word = OptionWord("focused");
  CHECK(word == "focused");
  CHECK(OptionWord("a") == "a");
  CHECK(OptionWord("a") == OptionWord("a"));
  CHECK(parse_device("cuda:2").device.index == 2);
  CHECK(decode_utf8("é") == std::vector<std::uint32_t>{0xE9});
  const std::string device = DeviceId{DeviceType::wgpu, 1};
  CHECK(device == "wgpu:1");
}

TEST_CASE("the version is the headers'") {
  std::ostringstream out;
  out << SPIRALTORCH_VERSION_MAJOR << '.' << SPIRALTORCH_VERSION_MINOR << '.'
      << SPIRALTORCH_VERSION_PATCH;
  CHECK(version() == out.str());
}

TEST_CASE("a TimeSpan is a duration of any unit, whole or not") {
  CHECK(TimeSpan(250ms).seconds() == 0.25);
  CHECK(TimeSpan(2min).seconds() == 120.0);
  CHECK(TimeSpan(std::chrono::duration<float>(0.5F)).seconds() == 0.5);
}

TEST_CASE("a handler gets every repetition of a warning, and can read its category") {
  std::vector<WarningCategory> heard;
  const WarningScope scope([&](std::string_view) { heard.push_back(warning_category()); });
  for (const auto give : {warn_usage, warn_data, warn_data, warn_model, warn_device, warn}) {
    give("one text");
  }
  using enum WarningCategory;
  CHECK(heard == std::vector{usage, data, data, model, device, other});
  CHECK(warning_category() == other);
}

TEST_CASE("the newest of scopes and process-wide handlers gets a warning") {
  static std::string heard;
  heard.clear();
  const WarningHandler first = [](std::string_view) { heard += '1'; };
  const WarningHandler second = [](std::string_view) { heard += '2'; };
  const auto scoped = [](std::string_view) { heard += 's'; };
  const WarningHandler before = set_warning_handler(first);

  SUBCASE("a handler outlasts the scope in which it was set") {
    {
      const WarningScope outer([](std::string_view) {});
      set_warning_handler(second);
      {
        const WarningScope inner(scoped);
        warn("x");
      }
      warn("x");
    }
    warn("x");
    CHECK(heard == "s22");
  }
  SUBCASE("a scope ends while warnings are turned off") {
    auto scope = std::make_unique<WarningScope>(scoped);
    const WarningHandler saved = set_warning_handler(nullptr);
    scope.reset();
    warn("x");
    set_warning_handler(saved);
    warn("x");
    CHECK(heard == "1");
  }
  SUBCASE("scopes end in the order in which they began") {
    auto early = std::make_unique<WarningScope>([](std::string_view) {});
    auto late = std::make_unique<WarningScope>(scoped);
    early.reset();
    warn("x");
    late.reset();
    warn("x");
    CHECK(heard == "s1");
  }
  set_warning_handler(before);
}

TEST_CASE("the default handler writes each distinct message once") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  const int standard_error = ::dup(STDERR_FILENO);
  ::dup2(ends[1], STDERR_FILENO);
  for (const char* message : {"repeated", "other", "repeated"}) warn_data(message);
  ::dup2(standard_error, STDERR_FILENO);
  ::close(standard_error);
  ::close(ends[1]);

  std::array<char, 256> written{};
  CHECK(::read(ends[0], written.data(), written.size() - 1) > 0);
  ::close(ends[0]);
  CHECK(std::string(written.data()) ==
        "spiraltorch: warning: repeated\nspiraltorch: warning: other\n");
}
