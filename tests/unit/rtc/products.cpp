// Large products by cuBLASLt and rocBLAS. Small whole numbers make every sum exact.
#include <cmath>

#include "fake_gpu.hpp"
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
