// Operations that a GPU has no kernel for.
#include <array>

#include "conformance.hpp"
#include "runtime/cpu_fallback.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/warning.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

std::vector<float> counted(std::int64_t n) {
  std::vector<float> out;
  for (std::int64_t i = 1; i <= n; ++i) out.push_back(static_cast<float>(i));
  return out;
}

bool lacks_nearest() {
  return adapter_here() && !supports(*find_backend(kGpu.type), OpId::embed_nearest);
}

// The four nearest nodes of two.
std::vector<Words> nearest(DeviceId device) {
  In queries{1, 2, {3, 20}, 2, 1, ElementType::i32};
  return run(device, OpId::embed_nearest, {normal(40, 3, 7, 0.01F), queries},
             {{{2, 4}, ElementType::i32}}, {}, {0});
}

}  // namespace

TEST_CASE("an operation without a kernel falls back to the CPU, counted and with a warning") {
  if (!lacks_nearest()) return;
  std::vector<std::string> warnings;
  const WarningScope scope([&](std::string_view message) { warnings.emplace_back(message); });
  const std::uint64_t before = host_detours(kGpu);
  const auto got = nearest(kGpu);
  CHECK(got == nearest(kCpu));
  CHECK(got == nearest(kGpu));
  CHECK(host_detours(kGpu) == before + 2);
  CHECK(host_detours(kCpu) == 0);
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].find("embed_nearest") != std::string::npos);
  CHECK(warnings[0].find("'" + to_text(kGpu) + "'") != std::string::npos);
}

TEST_CASE("strict mode refuses an operation without a kernel") {
  if (!lacks_nearest()) return;
  const std::uint64_t before = host_detours(kGpu);
  set_strict(true);
  try {
    (void)nearest(kGpu);
    FAIL_CHECK("nothing thrown");
  } catch (const Unsupported& e) {
    CHECK(std::string(e.what()).find("[embed_nearest] device: got " + to_text(kGpu)) == 0);
  }
  set_strict(false);
  CHECK(host_detours(kGpu) == before);
}

TEST_CASE("CPU fallback: in place, repeated operands, parts of a result") {
  if (!adapter_here()) return;
  const auto a = put(kGpu, floats(3, 4, counted(12)).words);
  const auto b = put(kGpu, floats(1, 4, {10, 20, 30, 40}).words);
  const KernelOperand x = operand(*a, {3, 4});
  KernelOperand row = operand(*b, {3, 4});
  row.row_stride = 0;
  fall_back_to_cpu(OpId::add, {.in = std::array{x, row}, .out = {&x, 1}, .scalars = {}, .ints = {}},
                   kGpu);
  CHECK(as_floats(get(*a)) == std::vector<float>{11, 22, 33, 44, 15, 26, 37, 48, 19, 30, 41, 52});
  const auto c = put(kGpu, floats(1, 1, {7}).words);
  const KernelOperand seven = operand(*c, {1, 1});
  const std::array<std::int64_t, 7> second_column{0, 0, 1, 1, 2, 0, x.cols};
  fall_back_to_cpu(OpId::strided_copy,
                   {.in = {&seven, 1}, .out = {&x, 1}, .scalars = {}, .ints = second_column}, kGpu);
  CHECK(as_floats(get(*a)) == std::vector<float>{11, 7, 33, 44, 15, 7, 37, 48, 19, 30, 41, 52});
}
