#include "base/subnormals.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <thread>
#include <vector>

#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/custom.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

#if defined(__x86_64__) || defined(__aarch64__)

using namespace spiraltorch;

namespace {

// Whether this thread's own arithmetic rounds 2⁻¹³⁰ to 0.
bool flushes() {
  const volatile float small = 0x1p-100F;
  const volatile float product = small * 0x1p-30F;
  return std::bit_cast<std::uint32_t>(float{product}) == 0;
}

bool is_zero(const Tensor& x) {
  return std::ranges::all_of(x.data(), [](float v) { return v == 0.0F; });
}

}  // namespace

TEST_CASE("subnormals: scopes nest, and callbacks get the program's mode") {
  CHECK(!flushes());
  {
    const SubnormalScope outer(SubnormalMode::flush);
    CHECK(flushes());
    {
      const SubnormalScope inner(SubnormalMode::gradual);
      CHECK(!flushes());
    }

    int gradual_callbacks = 0;
    const WarningScope warnings([&](std::string_view) { gradual_callbacks += flushes() ? 0 : 1; });
    warn("a warning");
    const InterruptScope checks(
        [&] {
          gradual_callbacks += flushes() ? 0 : 1;
          throw Interrupted();
        },
        TimeSpan(0.0));
    check_interrupt();  // starts the timer
    CHECK_THROWS_AS(check_interrupt(), Interrupted);
    CHECK(gradual_callbacks == 2);
    CHECK(flushes());
  }
  CHECK(!flushes());
}

TEST_CASE("subnormals: every worker takes the mode of the caller") {
  const ScopedThreadCount threads(4);
  for (const auto mode : {SubnormalMode::flush, SubnormalMode::gradual}) {
    const SubnormalScope scope(mode);
    std::vector<int> seen(16);
    parallel_blocks(16, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));  // leaves tasks for the workers
      seen[static_cast<std::size_t>(i)] = flushes() ? 1 : 0;
    });
    CHECK(seen == std::vector<int>(16, mode == SubnormalMode::flush ? 1 : 0));
  }
}

TEST_CASE("subnormals: backward passes flush, and other operations do not") {
  const Tensor tiny = Tensor::full(256, 256, 0x1p-70);
  for (const int count : {1, 3}) {
    const ScopedThreadCount threads(count);
    CHECK(tiny.matmul(tiny).at(255, 255) == 0x1p-132);
    CHECK((tiny * tiny).at(255, 255) == 0x1p-140);

    const Tensor x = Tensor::ones(256, 256, {.requires_grad = true});
    (x * tiny).backward(tiny);
    x.matmul(tiny).backward(tiny);
    CHECK(is_zero(*x.grad()));
    CHECK(!flushes());
  }
}

TEST_CASE("subnormals: a backward function runs in the program's mode, also one that throws") {
  const Tensor x = Tensor::ones(1, 1, {.requires_grad = true});
  const Tensor tiny = Tensor::full(1, 1, 0x1p-70);
  const autograd::Function function{
      .name = "probe",
      .forward = [](const auto& inputs, auto&) { return inputs[0]; },
      .backward = [&](const BackwardContext&) -> std::vector<std::optional<Tensor>> {
        CHECK(!flushes());
        CHECK((tiny * tiny).item() == 0x1p-140);
        throw std::runtime_error("stop");
      }};
  CHECK_THROWS_WITH(function({x}).backward(), "stop");
  CHECK(!flushes());
  CHECK((tiny * tiny).item() == 0x1p-140);
}

#endif
