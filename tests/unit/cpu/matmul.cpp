#include "backend/cpu/matmul.hpp"

#include <dlfcn.h>

#include <cmath>
#include <cstdlib>
#include <thread>

#include "base/subnormals.hpp"
#include "check_error.hpp"
#include "kernel_test.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace spiraltorch;
using namespace kernel_test;

namespace {

void check_product(std::int64_t m, std::int64_t n, std::int64_t k, bool ta, bool tb,
                   bool accumulate) {
  CAPTURE(m);
  CAPTURE(n);
  CAPTURE(k);
  const Matrix a = ta ? random_matrix(k, m, 10) : random_matrix(m, k, 10);
  const Matrix b = tb ? random_matrix(n, k, 11) : random_matrix(k, n, 11);
  const Matrix c = random_matrix(m, n, 12);
  const auto ba = to_buffer(a);
  const auto bb = to_buffer(b);
  every_level(
      [&] {
        return run_guarded(OpId::matmul,
                           {operand(*ba, {a.rows, a.cols}), operand(*bb, {b.rows, b.cols})}, {m, n},
                           {}, {ta ? 1 : 0, tb ? 1 : 0, accumulate ? 1 : 0}, c.values);
      },
      [&](const std::vector<float>& got) {
        for (std::int64_t i = 0; i < m; ++i) {
          for (std::int64_t j = 0; j < n; ++j) {
            double sum = accumulate ? c.at(i, j) : 0.0;
            double terms = std::abs(sum);
            for (std::int64_t l = 0; l < k; ++l) {
              const double t =
                  double(ta ? a.at(l, i) : a.at(i, l)) * (tb ? b.at(j, l) : b.at(l, j));
              sum += t;
              terms += std::abs(t);
            }
            const double bound = double(k + 1) * 0x1p-24 * terms;
            REQUIRE(std::abs(got[static_cast<std::size_t>(i * n + j)] - sum) <= bound);
          }
        }
      });
}

}  // namespace

TEST_CASE("products of odd shapes, transposed, added to the result") {
  const std::array<std::array<std::int64_t, 3>, 14> shapes{{{1, 1, 1},
                                                            {1, 17, 5},
                                                            {5, 1, 300},
                                                            {7, 1, 3},
                                                            {6, 16, 4},
                                                            {13, 33, 1},
                                                            {12, 32, 257},
                                                            {31, 7, 19},
                                                            {64, 64, 64},
                                                            {97, 101, 103},
                                                            {150, 40, 300},
                                                            {3, 200, 520},
                                                            {145, 130, 260},
                                                            {300, 5, 60}}};
  for (const auto& [m, n, k] : shapes) {
    for (const bool ta : {false, true}) {
      for (const bool tb : {false, true}) {
        check_product(m, n, k, ta, tb, false);
        check_product(m, n, k, ta, tb, true);
      }
    }
  }
}

TEST_CASE("a product wider than one block of columns") {
  check_product(20, 3100, 30, false, true, false);
  check_product(20, 3100, 30, true, true, false);
}

TEST_CASE("products of several strips, passes and parts of rows") {
  check_product(29, 301, 901, false, false, true);
  check_product(4201, 19, 31, false, true, false);
  check_product(20, 50, 1024, false, false, false);  // rows that are copied
}

TEST_CASE("products of wide tiles, with narrow ones beside them, and of whole vectors") {
  check_product(31, 700, 448, true, false, true);  // two strips of a packed block
  for (const std::int64_t n : {8, 16, 32}) check_product(16, n, 7000, false, false, false);
}

TEST_CASE("few rows have the bits of many, however threads divide the passes") {
  const auto product = [](const Matrix& a, std::int64_t rows, const Matrix& b, const Matrix& bias) {
    std::vector<float> c(static_cast<std::size_t>(rows * b.cols), 0.5F);
    cpu::multiply({cpu::view_of(a.values.data(), a.cols, false),
                   cpu::view_of(b.values.data(), b.cols, false), c.data(), rows, b.cols, a.cols,
                   true, bias.values.data(), true});
    return c;
  };
  if (std::getenv("SPIRALTORCH_BLAS") != nullptr) return;
  for (const auto& [k, n] : {std::pair{440, 1501}, {576, 1536}, {3072, 260}, {2000, 130}}) {
    const Matrix a = random_matrix(17, k, 1), b = random_matrix(k, n, 2);
    const Matrix bias = random_matrix(1, n, 3);
    kernel_test::each_level([&] {
      const std::vector<float> many = product(a, 17, b, bias);
      for (const int threads : {1, 2, 3, 5}) {
        set_thread_count(threads);
        for (const std::int64_t rows : {1, 7}) {
          const std::vector<float> few = product(a, rows, b, bias);
          CHECK(std::equal(few.begin(), few.end(), many.begin()));
        }
      }
    });
  }
}

TEST_CASE("a matrix that is packed once gives the products of the plain one") {
  for (const std::int64_t m : {1, 8, 13, 301}) {
    for (const auto& shape : {std::pair{5, 3}, {384, 96}, {901, 71}}) {
      const std::int64_t k = shape.first, n = shape.second;
      const Matrix a = random_matrix(m, k, 1), b = random_matrix(n, k, 2);
      const Matrix bias = random_matrix(1, n, 3);
      const cpu::MatrixView view = cpu::view_of(b.values.data(), k, true);
      std::vector<float> c(static_cast<std::size_t>(m * n));
      every_level(
          [&] {
            cpu::PackedMatrix(view, k, n)
                .multiply(a.values.data(), m, bias.values.data(), c.data());
            return c;
          },
          [&](const std::vector<float>& got) {
            const cpu::MatrixView left = cpu::view_of(a.values.data(), k, false);
            cpu::multiply({left, view, c.data(), m, n, k, false, bias.values.data()});
            CHECK(got == c);
          });
    }
  }
}

TEST_CASE("who looks for interruptions during a product may multiply larger matrices") {
  const Tensor a = Tensor::rand(500, 44800, 1), b = Tensor::rand(44800, 96, 2);
  const Tensor c = Tensor::rand(200, 448, 3), d = Tensor::rand(448, 1024, 4);
  Tensor zeros = Tensor::zeros(1, 1), got = zeros;
  std::thread([&] {  // whose packing space is new
    const ScopedThreadCount one(1);
    int looks = 0;
    const InterruptScope scope(
        [&] {
          if (++looks != 3) return;
          (void)c.matmul(d);
          zeros = Tensor::zeros(96, 448);  // as large as the space that was given up
        },
        TimeSpan(0.0));
    got = a.matmul(b);
  })
      .join();
  CHECK(got.data() == a.matmul(b).data());
  CHECK(zeros.data() == std::vector<float>(zeros.data().size()));
}

TEST_CASE("an optional BLAS library computes when SPIRALTORCH_BLAS names one") {
  const char* path = std::getenv("SPIRALTORCH_BLAS");
  if (path == nullptr) return;  // this file is run once more with a fake one
  void* library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
  REQUIRE(library != nullptr);
  const auto calls = reinterpret_cast<int (*)()>(dlsym(library, "fake_blas_calls"));
  REQUIRE((calls != nullptr));
  const int before = calls();
  const auto buffer = to_buffer({2, 2, {1, 2, 3, 4}});
  const auto got = run_guarded(OpId::matmul, {operand(*buffer, {2, 2}), operand(*buffer, {2, 2})},
                               {2, 2}, {}, {0, 0, 0});
  CHECK(calls() == before + 1);
  CHECK(got == std::vector<float>{7, 10, 15, 22});

  // The library does not inherit a flushing mode, so 2⁻⁷⁰ · 2⁻⁷⁰ keeps its subnormal value.
  const Tensor tiny = Tensor::eye(2) * 0x1p-70;
  const Tensor square = [&] {
    const SubnormalScope flush(SubnormalMode::flush);
    return tiny.matmul(tiny);
  }();
  CHECK(square.at(0, 0) == 0x1p-140);
}

TEST_CASE("an unusable BLAS library is an error at each product") {
  const char* path = std::getenv("SPIRALTORCH_BLAS");
  if (path == nullptr) return;  // run as its own test with a path that does not exist
  const Matrix a = random_matrix(2, 2, 1);
  const auto buffer = to_buffer(a);
  for (int i = 0; i < 2; ++i) {
    check_error(Errc::device, [&] {
      (void)run_guarded(OpId::matmul, {operand(*buffer, {2, 2}), operand(*buffer, {2, 2})}, {2, 2},
                        {}, {0, 0, 0});
    });
  }
}
