#include "conformance.hpp"

using namespace conformance;
using spiraltorch::OpId;

namespace {

void check(std::int64_t rows, std::int64_t cols) {
  CAPTURE(rows);
  CAPTURE(cols);
  const In x = normal(rows, cols, 1, 2.0F, 5.0F);
  const In w = normal(1, cols, 2);
  const In b = normal(1, cols, 3);
  const In g = normal(rows, cols, 4);
  const std::vector<double> eps{1e-5};
  const std::vector<Out> result{{{rows, cols}}};
  for (const auto& in : {std::vector<In>{x}, {x, w, b}}) {
    check_close(as_floats(run(kGpu, OpId::layer_norm, in, result, eps)[0]),
                as_floats(run(kCpu, OpId::layer_norm, in, result, eps)[0]), 4e-6, 4e-6);
    std::vector<In> operands{x, g};
    if (in.size() > 1) operands.push_back(w);
    for (const std::int64_t wanted : {1, 2, 4, 6, 7}) {
      std::vector<Out> outs;
      if ((wanted & 1) != 0) outs.push_back({{rows, cols}});
      if ((wanted & 2) != 0) outs.push_back({{1, cols}});
      if ((wanted & 4) != 0) outs.push_back({{1, cols}});
      const auto want = run(kCpu, OpId::layer_norm_grad, operands, outs, eps, {wanted});
      const auto got = run(kGpu, OpId::layer_norm_grad, operands, outs, eps, {wanted});
      for (std::size_t i = 0; i < outs.size(); ++i) {
        check_close(as_floats(got[i]), as_floats(want[i]), 1e-5,
                    1e-5 + 1e-6 * static_cast<double>(rows));
      }
    }
  }
}

}  // namespace

TEST_CASE("layer norm and its gradients: shapes, with and without weights") {
  if (!adapter_here()) return;
  check(1, 2);
  check(5, 3);
  check(64, 64);
  check(300, 10);
  check(2100, 520);  // more workgroups than one dispatch sums
  check(3, 1000);
  check(2, 5000);
  check(2, 9001);  // in pieces
}

TEST_CASE("layer norm: constant, vast and far shifted rows beside each other") {
  if (!adapter_here()) return;
  for (const std::int64_t cols : {10, 9002}) {
    std::vector<float> x, expected;
    for (const auto& [mean, deviation] :
         {std::pair{0.1F, 0.0F}, {3e38F, 0.0F}, {0.0F, 3e38F}, {1e7F, 1.0F}, {0x1p48F, 0x1p25F}}) {
      for (std::int64_t j = 0; j < cols; ++j) {
        const float sign = j < cols / 2 ? 1.0F : -1.0F;
        x.push_back(mean + sign * deviation);
        expected.push_back(deviation == 0 ? 0 : sign);
      }
    }
    const auto got = run(kGpu, OpId::layer_norm, {floats(5, cols, x)}, {{{5, cols}}}, {1e-9});
    check_close(as_floats(got[0]), expected, 1e-5, 0);
  }
}

TEST_CASE("layer norm: gradients whose products with the row are beyond float32") {
  if (!adapter_here()) return;
  constexpr float kSteep = 1e32F;
  for (const std::int64_t cols : {10, 9001}) {
    for (const float size : {1e8F, 1e13F, 1e20F, 1e37F}) {
      CAPTURE(cols);
      CAPTURE(size);
      const std::vector in{normal(2, cols, 1, size), normal(2, cols, 2, kSteep)};
      const auto gradient = [&](spiraltorch::DeviceId device) {
        return as_floats(run(device, OpId::layer_norm_grad, in, {{{2, cols}}}, {1e-5}, {1})[0]);
      };
      check_close(gradient(kGpu), gradient(kCpu), 1e-5, 1e-5 * double{kSteep / size});
    }
  }
}

// A row times a power of two has the same result, and a gradient divided by it.
TEST_CASE("layer norm: rows whose squares are beyond float32") {
  if (!adapter_here()) return;
  const double root = std::sqrt(1.25);  // of the variance of 1, 2, 3, 4
  const std::vector<double> unit{-1.5 / root, -0.5 / root, 0.5 / root, 1.5 / root};
  const In g = floats(1, 4, {1.0F, 0.0F, 0.0F, 0.0F});
  for (const float size : {1.0F, 0x1p60F, 0x1p66F, 0x1p100F, 0x1p125F}) {
    CAPTURE(size);
    const In x = floats(1, 4, {size, 2 * size, 3 * size, 4 * size * 0.999999F});
    const auto got = as_floats(run(kGpu, OpId::layer_norm, {x}, {{{1, 4}}}, {1e-5})[0]);
    check_close(std::vector<double>(got.begin(), got.end()), unit, 1e-4, 0.0);
    const auto grad =
        as_floats(run(kGpu, OpId::layer_norm_grad, {x, g}, {{{1, 4}}}, {1e-5}, {1})[0]);
    std::vector<double> expected;
    for (std::size_t j = 0; j < 4; ++j) {
      expected.push_back(((j == 0 ? 1.0 : 0.0) - 0.25 - unit[j] * unit[0] / 4.0) / root /
                         static_cast<double>(size));
    }
    check_close(std::vector<double>(grad.begin(), grad.end()), expected, 1e-3, 1.2e-38);
  }
  const float inf = std::numeric_limits<float>::infinity();
  const In lost = floats(1, 4, {1.0F, inf, 2.0F, 3.0F});
  for (const float y : as_floats(run(kGpu, OpId::layer_norm, {lost}, {{{1, 4}}}, {1e-5})[0])) {
    CHECK(std::isnan(y));
  }
}
