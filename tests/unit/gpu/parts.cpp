// Operands above the largest binding: the same results from parts of them.
#include <functional>

#include "check_error.hpp"
#include "conformance.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/barycenter.hpp"

using namespace conformance;
using namespace spiraltorch;

namespace {

constexpr std::uint64_t kSmall = 1U << 20U;
constexpr std::int64_t kLong = 300001;  // columns of a row above it

const std::vector<Shape> kShapes{{1100, 1000}, {700, 1001}, {3, 300004}, {3, kLong},
                                 {600007, 2},  {1, 600001}, {600001, 1}};

struct Case {
  OpId op;
  std::vector<In> in;
  Out out;
  std::vector<std::int64_t> ints{};
  double relative = 0.0;  // 0: the same bits
  double absolute = 0.0;
};

void check(const Case& c) {
  CAPTURE(std::string(op_info(c.op).name));
  CAPTURE(c.out.shape.rows);
  CAPTURE(c.out.shape.cols);
  const Words expected = run(kCpu, c.op, c.in, {c.out}, {}, c.ints)[0];
  Words got;
  with_bindings(kSmall, [&] { got = run(kGpu, c.op, c.in, {c.out}, {}, c.ints)[0]; });
  if (c.relative == 0.0) {
    const bool same = got == expected;
    CHECK(same);
  } else {
    check_close(as_floats(got), as_floats(expected), c.relative, c.absolute);
  }
}

In repeated_number(Shape shape) {
  In out = floats(1, 1, {3.5F});
  out.rows = shape.rows;
  out.cols = shape.cols;
  out.row_stride = out.col_stride = 0;
  return out;
}

In turned(In x) {  // read as its transpose
  std::swap(x.rows, x.cols);
  x.row_stride = 1;
  x.col_stride = x.rows;
  return x;
}

}  // namespace

TEST_CASE("parts: elementwise work with rows, columns and numbers repeated") {
  if (!adapter_here()) return;
  for (const Shape s : kShapes) {
    const In x = normal(s.rows, s.cols, 1);
    const auto a = as_floats(x.words);
    for (const In& other :
         {repeated_row(normal(1, s.cols, 2), s.rows), repeated_column(normal(s.rows, 1, 3), s.cols),
          repeated_number(s), turned(normal(s.cols, s.rows, 4)), normal(s.rows, s.cols, 5)}) {
      const auto b = as_floats(other.words);
      std::vector<float> sums;
      for (std::int64_t i = 0; i < s.rows; ++i) {
        for (std::int64_t j = 0; j < s.cols; ++j) {
          sums.push_back(a[sums.size()] +
                         b[static_cast<std::size_t>(i * other.row_stride + j * other.col_stride)]);
        }
      }
      CAPTURE(s.rows);
      CAPTURE(s.cols);
      CAPTURE(other.row_stride);
      CAPTURE(other.col_stride);
      Words got;
      with_bindings(kSmall, [&] { got = run(kGpu, OpId::add, {x, other}, {{s}})[0]; });
      const bool same = as_floats(got) == sums;
      CHECK(same);
    }
  }
}

TEST_CASE("parts: cuts, transposes and copies") {
  if (!adapter_here()) return;
  for (const Shape s : kShapes) {
    const In x = normal(s.rows, s.cols, 1);
    check({OpId::transpose, {x}, {{s.cols, s.rows}}});
    const Shape part{(s.rows + 2) / 3, (s.cols + 1) / 2};
    check({OpId::strided_copy, {x}, {s}, {0, 0, 0, 1, s.size(), 1, 1}});
    check({OpId::strided_copy, {x}, {s}, {0, s.size() - 1, 0, 1, s.size(), -1, 1}});
    check({OpId::strided_copy, {x}, {{1, 1}}, {0, s.size() - 1, 0, 0}});
    check({OpId::strided_copy,
           {x},
           {part},
           {0, 0, 0, 2, part.rows, 3 * s.cols, part.cols, part.cols, 2, 1}});
    check({OpId::strided_copy,
           {normal(1, s.cols, 2)},
           {s, {}, x.words},
           {0, 0, s.rows / 2 * s.cols, 1, s.cols, 1, 1}});
    check({OpId::complex_join, {x, normal(s.rows, s.cols, 3)}, {{s.rows, 2 * s.cols}}});
  }
  check({OpId::complex_plane, {normal(300, 2002, 1)}, {{300, 1001}}, {1}});
  check({OpId::philox_uniform, {}, {{1, 600001}}, {7, 0xFFFFFFF0}});
}

TEST_CASE("parts: rows by number") {
  if (!adapter_here()) return;
  for (const std::int64_t cols : {1000, 1001}) {
    const In x = normal(700, cols, 1);
    In rows{1, 900, {}, 900, 1, ElementType::i32};
    for (std::uint32_t i = 0; i < 900; ++i) rows.words.push_back(i * 311 % 700);
    check({OpId::gather_rows, {x, rows}, {{900, cols}}});
    rows.words.resize(2);
    rows.cols = rows.row_stride = 2;
    check({OpId::gather_rows, {x, rows}, {{2, cols}}});
  }
}

TEST_CASE("parts: sums and extremes") {
  if (!adapter_here()) return;
  for (const Shape s : kShapes) {
    const In x = normal(s.rows, s.cols, 1);
    for (const std::int64_t axis : {-1, 0, 1}) {
      CAPTURE(s.rows);
      CAPTURE(axis);
      if (axis == 0 && s.cols >= 300000) continue;  // a row is the least that is bound
      const Shape small = axis < 0 ? Shape{1, 1} : axis == 0 ? Shape{1, s.cols} : Shape{s.rows, 1};
      check({OpId::max, {x}, {small}, {axis}});
      check({OpId::min, {x}, {small}, {axis}});
      check({OpId::norm, {x}, {small}, {axis}, 0x1p-22});
      check({OpId::sum, {x}, {small}, {axis}, 0x1p-22, 1e-3});
      if (small.size() > std::int64_t{kSmall / 4}) continue;  // results are bound whole there
      const Words y = run(kCpu, OpId::max, {x}, {{small}}, {}, {axis})[0];
      const In most{small.rows, small.cols, y, small.cols};
      check({OpId::extremum_grad, {x, most, normal(small.rows, small.cols, 2)}, {s}, {axis}});
    }
  }
  const In x = normal(1100, 1000, 3);
  const std::vector<double> weights(1100, 0.25);
  Words got;
  with_bindings(kSmall,
                [&] { got = run(kGpu, OpId::weighted_sum, {x}, {{{1, 1000}}}, weights)[0]; });
  check_close(as_floats(got),
              as_floats(run(kCpu, OpId::weighted_sum, {x}, {{{1, 1000}}}, weights)[0]), 0x1p-22,
              1e-4);
}

TEST_CASE("parts: softmax and its gradients") {
  if (!adapter_here()) return;
  for (const Shape s : {Shape{1100, 1000}, {700, 1001}, {600007, 2}, {40, 20000}, {40, 20001}}) {
    const In x = normal(s.rows, s.cols, 1, 3.0F);
    const In g = normal(s.rows, s.cols, 2);
    for (const OpId op : {OpId::softmax, OpId::log_softmax}) {
      check({op, {x}, {s}, {}, 5e-7, 1e-14});
      In y = x;
      y.words = run(kCpu, op, {x}, {{s}})[0];
      const OpId grad = op == OpId::softmax ? OpId::softmax_grad : OpId::log_softmax_grad;
      check({grad, {y, g}, {s}, {}, 1e-6, 6e-7 * std::sqrt(static_cast<double>(s.cols))});
    }
  }
  with_bindings(kSmall, [] {
    const Tensor x = Tensor::ones(2, kLong).to(kGpu);
    check_error(Errc::unsupported, [&] { (void)x.softmax(); });
  });
}

TEST_CASE("parts: searches") {
  if (!adapter_here()) return;
  In x = normal(1, 600001, 1);
  const Out flat{{1, 1}, ElementType::i64};
  const Out flag{{1, 1}, ElementType::i32};
  const auto both = [&] {
    check({OpId::first_non_finite, {x}, flat, {0}});
    In y = x;
    y.words[550000] ^= 1U << 30U;
    for (const In& other : {x, y}) {
      const std::vector<double> tolerances{1e-5, 1e-8};
      Words got;
      with_bindings(kSmall, [&] {
        got = run(kGpu, OpId::all_close, {x, other}, {flag}, tolerances, {0})[0];
      });
      CHECK(got == run(kCpu, OpId::all_close, {x, other}, {flag}, tolerances, {0})[0]);
    }
  };
  both();
  x.words[500000] = x.words[600000] = 0x7FC00000U;
  both();
  x.words[300] = 0x7F800000U;
  both();
}

TEST_CASE("parts: a barycenter's densities") {
  if (!adapter_here()) return;
  constexpr std::int64_t kCells = 5001;
  std::vector<Tensor> on_cpu, on_gpu;
  std::vector<double> weights;
  for (unsigned u = 0; u < 30; ++u) {
    std::vector<float> masses = as_floats(normal(1, kCells, u).words);
    std::ranges::transform(masses, masses.begin(), [](float x) { return std::exp(x); });
    masses[u] = 0;  // which counts only with a positive weight
    on_cpu.emplace_back(1, kCells, masses);
    on_gpu.push_back(on_cpu.back().to(kGpu));
    weights.push_back(u % 4);
  }

  // A binding holds all densities, or seven, or none.
  const auto wanted = z_space_barycenter(on_cpu, weights).intermediates;
  for (const std::uint64_t bytes : {kSmall, std::uint64_t{150'000}, std::uint64_t{16'384}}) {
    CAPTURE(bytes);
    with_bindings(bytes, [&] {
      const auto got = z_space_barycenter(on_gpu, weights).intermediates;
      for (std::size_t k = 0; k < wanted.size(); ++k) {
        check_close(got[k].density.data(), wanted[k].density.data(), 2e-6, 0);
        CHECK(got[k].entropy == doctest::Approx(wanted[k].entropy).epsilon(1e-6));
        CHECK(got[k].kl_energy == doctest::Approx(wanted[k].kl_energy).epsilon(1e-5));
      }
    });
  }
}
