// The ways on which many rows go: tiles of rows on CUDA, tiles of pairs, and sums in parts.
#include <cmath>
#include <cstdint>
#include <vector>

#include "ball.hpp"

using namespace ball_test;
using spiraltorch::OpId;

namespace {

spiraltorch::gpu::Limits own_limits() {
  return spiraltorch::gpu::Device::get(kGpu, "test").limits();
}

// The value, then the gradients that are `wanted`. The last operand is the gradient that arrives.
std::vector<Words> both_ways(const Case& c, const std::vector<In>& in, std::int64_t cols,
                             double kappa, std::int64_t wanted) {
  const std::int64_t rows = in[0].rows;
  const std::vector<In> given(in.begin(), in.end() - 1);
  const Out value{{rows, width(c, cols)}};
  if (c.op == OpId::ball_sgd_step) return run(kGpu, c.op, given, {value}, {kappa, 0.3});
  std::vector<Out> out;
  for (std::size_t k = 0; k < given.size(); ++k) {
    if ((wanted >> k & 1) != 0) out.push_back({{rows, given[k].cols}});
  }
  auto all =
      run(kGpu, OpId::ball_grad, in, out, {kappa}, {static_cast<std::int64_t>(c.op), 0, wanted});
  all.insert(all.begin(), run(kGpu, c.op, given, {value}, {kappa}, {0})[0]);
  return all;
}

// Against the kernels without tiles, which ball.cpp and ball_grad.cpp compare with the CPU. One
// thread a row adds in the same order either way.
void compare_tiles(const Case& c, const std::vector<In>& in, std::int64_t cols,
                   std::int64_t wanted) {
  CAPTURE(static_cast<int>(c.op));
  CAPTURE(cols);
  const std::vector<Words> expected = both_ways(c, in, cols, 0.3, wanted);
  auto limits = own_limits();
  limits.tiles_from = 1;
  with_limits(limits, [&] {
    const std::vector<Words> got = both_ways(c, in, cols, 0.3, wanted);
    for (std::size_t k = 0; k < got.size(); ++k) {
      CAPTURE(k);
      if (cols <= 16) CHECK(got[k] == expected[k]);
      check_rows(as_floats(got[k]), as_floats(expected[k]), std::ssize(got[k]) / in[0].rows, 1e-6,
                 1e-6);
    }
  });
}

void check_tiles(const Case& c, std::int64_t cols) {
  for (const std::int64_t rows : {1, 131}) {
    std::vector<In> in = cols <= 16 ? operands(c, rows, cols, 0.3)
                                    : operands(c, rows, cols, 0.3, kInnerNorms, kShortNorms);
    const std::int64_t all = (1 << in.size()) - 1;
    in.push_back(normal(rows, width(c, cols), 77));
    compare_tiles(c, in, cols, all);
    for (std::size_t k = 0; k < in.size(); ++k) {
      std::vector<In> changed = in;
      changed[k].words.back() = 0x7fc00000U;
      changed[k].words.front() = 0xff800000U;
      compare_tiles(c, changed, cols, all);
      changed[k] = repeated_row(in[k], rows);
      compare_tiles(c, changed, cols, 1 << k % (in.size() - 1));
    }
  }
}

// acosh(1 + 2κ|x − y|²/((1 − κ|x|²)(1 − κ|y|²)))/√κ, as an asinh.
float exact_distance(const float* x, const float* y, std::int64_t cols, double kappa) {
  double xx = 0.0;
  double yy = 0.0;
  double apart = 0.0;
  for (std::int64_t j = 0; j < cols; ++j) {
    const double a = x[j];
    const double b = y[j];
    xx += kappa * a * a;
    yy += kappa * b * b;
    apart += kappa * (a - b) * (a - b);
  }
  return static_cast<float>(2.0 * std::asinh(std::sqrt(apart / ((1.0 - xx) * (1.0 - yy)))) /
                            std::sqrt(kappa));
}

}  // namespace

TEST_CASE("ball: tiles of rows") {
  if (!adapter_here() || own_limits().tiles_from == 0) return;
  // Pieces of 1, 2 and 4 words; 1 to 32 threads a row, with pieces left over and without.
  const std::vector<std::int64_t> widths{1,    7,  16, 33,  12, 2,   64, 70,
                                         1024, 15, 10, 300, 32, 132, 5,  3};
  for (std::size_t i = 0; i < kCases.size(); ++i) check_tiles(kCases[i], widths[i % widths.size()]);
}

TEST_CASE("ball: tiles in doubles and in pairs") {
  if (!adapter_here() || own_limits().tiles_from == 0) return;
  auto limits = own_limits();
  for (const bool doubles : {false, true}) {
    limits.doubles = doubles;
    with_limits(limits, [] { check_tiles({OpId::ball_expmap, "pv", 0}, 64); });
  }
}

TEST_CASE("ball: distances of many rows and of all pairs, by the formula") {
  if (!adapter_here()) return;
  const std::vector<double> norms{0.3, 1 - 1e-5, 1e-30, 0.9999, 0.0, 1 - 2e-5, 1e-3};
  for (const double kappa : {1.0, 3e-5}) {
    constexpr std::int64_t kRows = 27001;
    // WebGPU may flush each coordinate's difference below 2⁻¹²⁶, in the ball of radius 1.
    const bool flushes = kGpu.type == spiraltorch::DeviceType::wgpu;
    const double flushed = flushes ? 0x1p-122 / std::sqrt(kappa) : 1e-44;
    const In x = points(kRows, 10, kappa, 1, norms);
    In y = points(kRows, 10, kappa, 6, norms);
    meet(x, y);
    const std::vector<float> of_x = as_floats(x.words);
    const std::vector<float> of_y = as_floats(y.words);
    std::vector<float> expected(kRows);
    for (std::size_t i = 0; i < kRows; ++i)
      expected[i] = exact_distance(&of_x[10 * i], &of_y[10 * i], 10, kappa);
    const Words got = run(kGpu, OpId::ball_dist, {x, y}, {{{kRows, 1}}}, {kappa}, {0})[0];
    check_rows(as_floats(got), expected, 1, 2e-7, flushed);

    expected.resize(std::size_t{33} * 70);
    for (std::size_t i = 0; i < expected.size(); ++i) {
      expected[i] = exact_distance(&of_x[i / 70 * 10], &of_y[i % 70 * 10], 10, kappa);
    }
    const std::vector<In> few{{33, 10, x.words, 10}, {70, 10, y.words, 10}};
    const Words pairs = run(kGpu, OpId::ball_dist_matrix, few, {{{33, 70}}}, {kappa}, {0})[0];
    check_rows(as_floats(pairs), expected, 1, 2e-7, flushed);
  }
}

TEST_CASE("ball: all pairs of rows outside, huge and not finite") {
  if (!adapter_here()) return;
  for (const std::int64_t cols : {2, 16, 17, 40}) {
    for (const std::int64_t rows : {3, 16, 65}) {
      CAPTURE(cols);
      CAPTURE(rows);
      In x = points(rows, cols, 2.0, 3, {0.3, 1.005, 1e30, 0.999, 0.0, 40.0});
      In y = points(97, cols, 2.0, 4);
      x.words[1] = 0x7fc00000U;
      y.words.back() = 0x7f800000U;
      const auto on = [&](spiraltorch::DeviceId device) {
        return as_floats(
            run(device, OpId::ball_dist_matrix, {x, y}, {{{rows, 97}}}, {2.0}, {0})[0]);
      };
      check_rows(on(kGpu), on(kCpu), 1, 1e-6);
    }
  }
}

TEST_CASE("ball: sums whose blocks have several chunks of rows") {
  if (!adapter_here()) return;
  constexpr std::int64_t kRows = 257;  // so many sums get one block each
  for (const std::int64_t cols : {3, 17, 125}) {
    CAPTURE(cols);
    const std::int64_t others = cols == 3 ? 131 : 35;
    const std::vector<In> in{points(kRows, cols, 1.0, 3), points(others, cols, 1.0, 4, kInnerNorms),
                             normal(kRows, others, 5)};
    const auto on = [&](spiraltorch::DeviceId device) {
      return as_floats(run(device, OpId::ball_dist_matrix_grad, in, {{{kRows, cols}}}, {1.0})[0]);
    };
    check_rows(on(kGpu), on(kCpu), cols, 1e-5, 1e-4);
  }
}
