// Large products by cuBLASLt and rocBLAS. Small whole numbers make every sum exact.
#include <cmath>

#include "backend/rtc/split_products.hpp"
#include "fake_gpu.hpp"
#include "ops/launch.hpp"
#include "ops/linear.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/runtime/precision.hpp"

using namespace spiraltorch;
using namespace fake_gpu;

namespace {

Tensor whole_numbers(std::int64_t rows, std::int64_t cols) {
  std::vector<float> values = Tensor::randn(rows, cols, static_cast<std::uint64_t>(rows)).data();
  for (float& x : values) x = std::round(3 * x);
  return {rows, cols, values};
}

bool multiplies_right(bool trans_a = false, bool trans_b = false) {
  const Tensor a = trans_a ? whole_numbers(150, 190) : whole_numbers(190, 150);
  const Tensor b = trans_b ? whole_numbers(171, 150) : whole_numbers(150, 171);
  return ops::matmul(a.to(gpu_device()), b.to(gpu_device()), trans_a, trans_b).data() ==
         ops::matmul(a, b, trans_a, trans_b).data();
}

Tensor split_product(const Tensor& a, const Tensor& b, const MatmulCall& call = {}) {
  const Tensor x = (call.trans_a ? a.transpose() : a).to(gpu_device());
  const Tensor y = (call.trans_b ? b.transpose() : b).to(gpu_device());
  const Tensor out = Tensor::full(a.rows(), b.cols(), NAN).to(gpu_device());
  const std::array in{ops::operand_of(x), ops::operand_of(y)};
  const std::array result{ops::operand_of(out)};
  REQUIRE(rtc::multiply_by_splitting({in, result, {}, {}}, call, 64));
  return out.to(DeviceId{});
}

// Returns the norm of the difference from the product in double, relative to that product's norm.
double error_of_split(const Tensor& a, const Tensor& b, const MatmulCall& call = {}) {
  const std::vector<float> x = a.data(), y = b.data(), found = split_product(a, b, call).data();
  double errors = 0, squares = 0;
  for (std::int64_t i = 0; i < std::ssize(found); ++i) {
    double sum = 0;
    for (std::int64_t k = 0; k < a.cols(); ++k) {
      sum += double{x.data()[i / b.cols() * a.cols() + k]} * y.data()[k * b.cols() + i % b.cols()];
    }
    errors += std::pow(found.data()[i] - sum, 2);
    squares += sum * sum;
  }
  return std::sqrt(errors / squares);
}

}  // namespace

TEST_CASE("process: products by the vendor" * doctest::skip()) {
  const FakeGpu fake;
  for (const bool trans_a : {false, true}) {
    for (const bool trans_b : {false, true}) CHECK(multiplies_right(trans_a, trans_b));
  }
  CHECK(fake.compiled() == 0);

  for (const std::int64_t cols : {171, 172}) {
    const Tensor x = whole_numbers(190, 150), w = whole_numbers(150, cols);
    const Tensor bias = whole_numbers(1, cols), there = bias.to(gpu_device());
    CHECK(ops::linear(x.to(gpu_device()), w.to(gpu_device()), &there, true).data() ==
          ops::linear(x, w, &bias, true).data());
    const Tensor spoilt(190, 150, std::vector<float>(x.data().size(), NAN));
    CHECK(std::isnan(
        ops::linear(spoilt.to(gpu_device()), w.to(gpu_device()), &there, true).at(0, 0)));
  }

  const Tensor fine = Tensor::eye(170).scale(1 + 0x1p-20).to(gpu_device());
  CHECK(ops::matmul(fine, fine).at(0, 0) == 1 + 0x1p-19F);
  allow_tf32(true);
  CHECK(ops::matmul(fine, fine).at(0, 0) == (&vendor() == &kCuda ? 1 : 1 + 0x1p-19F));
}

TEST_CASE("process: products without the vendor" * doctest::skip()) {
  const FakeGpu fake;
  setenv(vendor().blas, "/nowhere", 1);
  CHECK(multiplies_right());
  CHECK(fake.compiled() > 0);
}

TEST_CASE("process: a product that fails" * doctest::skip()) {
  FakeGpu fake;
  fake.fail("cublasLtMatmul:13,rocblas_sgemm:13");
  check_fails(Errc::device, {"[matmul]", "blas", "(13)"}, [] { (void)multiplies_right(); });
  fake.fail("cublasLtMatmulAlgoGetHeuristic:15,rocblas_sgemm:2");  // it has no kernel
  CHECK(multiplies_right(true));
  CHECK(fake.compiled() > 0);
}

TEST_CASE("process: products of split factors" * doctest::skip()) {
  if (&vendor() != &kCuda) return;
  const FakeGpu fake;
  for (const bool trans_a : {false, true}) {
    for (const bool trans_b : {false, true}) {
      CHECK(error_of_split(Tensor::randn(72, 44, 1), Tensor::randn(44, 68, 2), {trans_a, trans_b}) <
            3e-7);
    }
  }

  // Long sums of positive terms show the truncation, and columns may have any units.
  const Tensor a = Tensor::randn(8, 5000, 3), b = Tensor::randn(5000, 8, 4);
  const Tensor units = (Tensor::randn(1, 5000, 5).clamp(-3, 3) * 20.0).exp();
  CHECK(error_of_split(a.abs(), b.abs()) < 2e-6);
  CHECK(error_of_split(a.abs(), b.abs(), {true, true}) < 2e-6);
  CHECK(error_of_split(a * units, b / units.transpose()) < 2e-6);

  // Each pair of special numbers has float32's product.
  const std::vector<float> special{NAN, INFINITY, -INFINITY, 0, 1, -1.0001F, 3.4028e38F, 1e-42F};
  const Tensor column(8, 1, special), zeros(8, 3);
  const Tensor rows = Tensor::cat_cols({column, zeros});
  const std::vector<float> found = split_product(rows, rows.transpose()).data();
  for (std::size_t i = 0; i < found.size(); ++i) {
    const float x = special[i / 8], y = special[i % 8];
    CAPTURE(x);
    CAPTURE(y);
    if (!std::isfinite(x * y)) {
      CHECK((std::isnan(x * y) ? std::isnan(found[i]) : found[i] == x * y));
    } else {  // the parts of a number cannot be finer than bfloat16's smallest
      CHECK(std::abs(found[i] - x * y) <= 3e-7 * std::abs(x * y) + 1e-40 * std::abs(double{x} + y));
    }
  }
}
