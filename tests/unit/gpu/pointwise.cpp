// Kernels for masks, indices and random numbers, and the checks that a training step defers.
#include "runtime/calls/pointwise.hpp"

#include "check_error.hpp"
#include "conformance.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "tensor/deferred_checks.hpp"
#include "tensor/host_copy.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

constexpr Shape kPointwiseShape{130, 67};

void check_same_bits(OpId op, const std::vector<In>& in, const std::vector<Out>& out,
                     const std::vector<double>& scalars = {},
                     const std::vector<std::int64_t>& ints = {}) {
  CAPTURE(std::string(op_info(op).name));
  const bool same = run(kGpu, op, in, out, scalars, ints) == run(kCpu, op, in, out, scalars, ints);
  CHECK(same);
}

// Returns integers from −50 to 50, as elements of any type.
In small_integers(ElementType type) {
  In out{kPointwiseShape.rows, kPointwiseShape.cols, {}, kPointwiseShape.cols, 1, type};
  for (std::int32_t i = 0; i < kPointwiseShape.size(); ++i) {
    const std::int32_t value = i * 37 % 101 - 50;
    out.words.push_back(type == ElementType::f32
                            ? std::bit_cast<std::uint32_t>(static_cast<float>(value))
                            : std::bit_cast<std::uint32_t>(value));
    if (type == ElementType::i64) out.words.push_back(value < 0 ? 0xFFFFFFFFU : 0U);
  }
  return out;
}

void check_masks_and_indices() {
  const Shape shape = kPointwiseShape;
  const In whole = small_integers(ElementType::f32);
  const In row = repeated_row(normal(1, shape.cols, 1, 30.0F), shape.rows);
  const std::vector<std::int64_t> less{static_cast<std::int64_t>(Relation::less)};
  check_same_bits(OpId::compare, {whole, row}, {{shape}}, {}, less);
  In flags = whole;
  flags.words = run(kCpu, OpId::compare, {whole, row}, {{shape}}, {}, less)[0];
  check_same_bits(OpId::where, {flags, row, whole}, {{shape}});
  check_same_bits(OpId::dropout, {whole}, {{shape}}, {1.25}, {7, 0xFFFFFFF0, 1 << 22});
  check_same_bits(OpId::extremum_index, {whole}, {{{1, shape.cols}, ElementType::i32}}, {}, {0, 1});
  check_same_bits(OpId::convert, {whole}, {{shape, ElementType::i32}, {shape}}, {},
                  {0, 1, -3, 40, 9});

  for (const ElementType type : {ElementType::i32, ElementType::i64}) {
    In x = small_integers(type);
    check_same_bits(OpId::convert, {x}, {{shape}});
    check_same_bits(OpId::flat_positions, {x}, {{shape, type}}, {}, {100, 1, 0});
    x.row_stride = -shape.cols;
    x.col_stride = -1;
    check_same_bits(OpId::convert, {x}, {{shape, type}}, {}, {shape.size() - 1});
  }
}

}  // namespace

TEST_CASE("pointwise: masks and indices have the CPU's bits, also in parts") {
  if (!adapter_here()) return;
  check_masks_and_indices();
  with_bindings(8192, check_masks_and_indices);
}

TEST_CASE("pointwise: bounds of indices saturate, and probes find elements out of range") {
  if (!adapter_here()) return;
  const std::vector<Out> bounds{{{1, 2}, ElementType::i32}};
  In wide = small_integers(ElementType::i64);
  CHECK(run(kGpu, OpId::index_bounds, {small_integers(ElementType::i32)}, bounds)[0] ==
        Words{std::bit_cast<std::uint32_t>(-50), 50});
  wide.words.back() = 1;
  CHECK(run(kGpu, OpId::index_bounds, {wide}, bounds)[0] ==
        Words{std::bit_cast<std::uint32_t>(-50), 0x7FFFFFFFU});
  check_same_bits(OpId::index_bounds, {wide}, bounds);

  const float nan = std::numeric_limits<float>::quiet_NaN();
  const In x = floats(1, 7, {-0.0F, 1.0F, -1e-45F, nan, 0.5F, 1.0000001F, 0.0F});
  for (const DeviceId device : {kCpu, kGpu}) {
    const auto probes = as_floats(run(device, OpId::range_probe, {x}, {{{1, 4}}}, {0.0, 1.0})[0]);
    check_close(probes, {0.0F, nan, nan, nan}, 0.0, 1e-30);
  }
}

TEST_CASE("pointwise: random numbers have the CPU's bits") {
  if (!adapter_here()) return;
  const std::vector<Out> out{{{1, 20001}}};
  for (const double bound : {1.0, 1.0 / 28.0, 0x1.fffffffffffffp-3, 0x1p-100, 0x1p100}) {
    check_same_bits(OpId::philox_uniform, {}, out, {bound}, {-3, 0xFFFFFFF0, 1});
  }

  // These bounds put a product next to the midpoint of two float32, where rounding twice matters.
  for (const std::uint32_t word : philox_block(5, 0)) {
    const double size = std::abs(2.0 * uniform_from_word(word) - 1.0);
    for (const double midpoint : {1.0 + 0x1p-24, 1.0 + 0x3p-24, 2.0 - 0x1p-24}) {
      check_same_bits(OpId::philox_uniform, {}, {{{1, 4}}}, {midpoint / size}, {5, 0, 1});
    }
  }

  if (kGpu.type != DeviceType::wgpu) {
    check_same_bits(OpId::philox_normal, {}, out, {}, {-3, 0xFFFFFFF0});
  }
}

TEST_CASE("pointwise: ln(sinh(z)/z) and its derivative are accurate on both sides of the series") {
  if (!adapter_here()) return;
  const std::vector<float> halves{0.0F, 1e-3F, 0.1F, 0.499F, 0.5F, 2.0F, 100.0F};
  std::vector<float> values{0.0F};
  std::vector<float> slopes{0.0F};
  for (const float half : std::span(halves).subspan(1)) {
    const double z = 2.0 * half;
    values.push_back(static_cast<float>(std::log(std::sinh(z) / z)));
    slopes.push_back(static_cast<float>(2.0 * (1.0 / std::tanh(z) - 1.0 / z)));
  }
  for (const DeviceId device : {kCpu, kGpu}) {
    const auto got =
        run(device, OpId::log_sinhc, {floats(7, 1, halves)}, {{{7, 1}}, {{7, 1}}}, {2.0});
    check_close(as_floats(got[0]), values, 2e-6, 1e-30);
    check_close(as_floats(got[1]), slopes, 2e-6, 1e-30);
  }
}

TEST_CASE("pointwise: a step defers the checks of losses, ids and samples") {
  if (!adapter_here()) return;
  const DeviceScope there(kGpu);
  const Tensor x(2, 2, {1, 2, 3, 4});
  const Tensor bad(2, 1, {1, -2});
  nn::Embedding table(3, 2);
  const auto check_deferred = [](Errc code, const auto& call) {
    detail::DeferredChecks checks;
    CHECK_NOTHROW((void)call());
    check_error(code, [&] { checks.finish(); });
  };
  check_deferred(Errc::invalid_value, [&] { return nn::CrossEntropy({}, 0.1).forward(x, bad); });
  check_deferred(Errc::invalid_value, [&] { return nn::BinaryCrossEntropy().forward(x, x); });
  check_deferred(Errc::invalid_value, [&] { return nn::Huber().weighted(x, x, bad); });
  check_deferred(Errc::out_of_range, [&] { return table.forward(bad); });
  check_deferred(Errc::invalid_value, [&] { return ops::multinomial(-x, 1); });
  check_deferred(Errc::non_finite, [&] { return table.forward(ops::multinomial(x * 0.0, 1)); });
}

TEST_CASE("pointwise: the host's copy of a batch serves until either tensor changes") {
  if (!adapter_here()) return;
  const Tensor original(1, 2, {1, 2});
  Tensor copy = original.to(kGpu);
  {
    const detail::HostCopy known(copy, original);
    CHECK(detail::HostCopy::or_same(copy.detach()).buffer() == original.buffer());
    CHECK(detail::HostCopy::or_same(copy.clone()).device() == kGpu);
    copy.fill_(3.0);
    CHECK(detail::HostCopy::or_same(copy).device() == kGpu);
  }
  CHECK(detail::HostCopy::or_same(copy).device() == kGpu);
}
