#include "conformance.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace conformance;
using spiraltorch::OpId;
using spiraltorch::Shape;

namespace {

// Any bits, not-a-numbers and subnormal numbers among them: data must pass unchanged.
In any_bits(std::int64_t rows, std::int64_t cols, unsigned seed) {
  std::mt19937 engine(seed);
  Words words(static_cast<std::size_t>(rows * cols));
  for (std::uint32_t& w : words) w = static_cast<std::uint32_t>(engine());
  return {rows, cols, words, cols};
}

void check(OpId op, const std::vector<In>& in, const Out& out,
           const std::vector<std::int64_t>& ints = {}) {
  CAPTURE(std::string(spiraltorch::op_info(op).name));
  CAPTURE(out.shape.rows);
  CAPTURE(out.shape.cols);
  CHECK(run(kGpu, op, in, {out}, {}, ints) == run(kCpu, op, in, {out}, {}, ints));
}

const std::vector<Shape> kShapes{{1, 1},    {1, 7},     {5, 3},     {3, 1000},
                                 {1000, 3}, {257, 129}, {4, 65537}, {70000, 2}};

}  // namespace

TEST_CASE("transpose and complex planes: shapes") {
  if (!adapter_here()) return;
  for (const Shape shape : kShapes) {
    const In x = any_bits(shape.rows, shape.cols, 1);
    check(OpId::transpose, {x}, {{shape.cols, shape.rows}});
    check(OpId::complex_join, {x, any_bits(shape.rows, shape.cols, 2)},
          {{shape.rows, 2 * shape.cols}});
    const In z = any_bits(shape.rows, 2 * shape.cols, 3);
    for (const std::int64_t part : {0, 1}) check(OpId::complex_plane, {z}, {shape}, {part});
  }
}

// The arguments are `accumulate`, both first positions, the number of axes, and for each axis its
// length and both strides.
TEST_CASE("strided_copy: steps of both signs") {
  if (!adapter_here()) return;
  const In x = any_bits(257, 129, 4);
  check(OpId::strided_copy, {x}, {{1, 1}}, {0, 77, 0, 0});
  check(OpId::strided_copy, {x}, {{100, 129}}, {0, 30 * 129, 0, 1, 12900, 1, 1});
  check(OpId::strided_copy, {x}, {{257, 129}}, {0, 257 * 129 - 1, 0, 1, 257 * 129, -1, 1});
  check(OpId::strided_copy, {x}, {{100, 40}}, {0, 250 * 129 + 120, 0, 2, 100, -258, 40, 40, -3, 1});
  check(OpId::strided_copy, {any_bits(4, 65537, 5)}, {{2, 32769}},
        {0, 4 * 65537 - 1, 0, 2, 2, -3 * 65537, 32769, 32769, -2, 1});
}

TEST_CASE("strided_copy: reversing the order of up to seven axes") {
  if (!adapter_here()) return;
  for (std::int64_t axes = 3, count = 27; axes <= 7; ++axes, count *= 3) {
    std::vector<std::int64_t> ints{0, 0, 0, axes};
    for (std::int64_t stride = 1; stride < count; stride *= 3) {
      ints.insert(ints.end(), {3, stride, count / 3 / stride});
    }
    check(OpId::strided_copy, {any_bits(1, count, 5)}, {{1, count}}, ints);
  }
}

TEST_CASE("strided_copy: repeating and adding, while the rest stays") {
  if (!adapter_here()) return;
  const Out base{{257, 129}, {}, normal(257, 129, 6).words};
  const In x = normal(100, 40, 7);
  for (const std::int64_t adds : {0, 1}) {
    check(OpId::strided_copy, {x}, base, {adds, 0, 250 * 129 + 120, 2, 100, 40, -258, 40, 1, -3});
    check(OpId::strided_copy, {x}, base, {adds, 0, 5, 2, 100, 0, 258, 40, 1, 1});
    check(OpId::strided_copy, {x}, base, {adds, 9, 11 * 129, 2, 20, 0, 645, 30, 0, 4});
  }
}

TEST_CASE("philox_uniform: the bits of the CPU") {
  if (!adapter_here()) return;
  for (const std::int64_t seed :
       {std::int64_t{0}, std::int64_t{-3}, std::int64_t{0x123456789abcdef0}}) {
    for (const std::int64_t first :
         {std::int64_t{0}, std::int64_t{0xFFFFFFFE}, std::int64_t{1} << 40}) {
      for (const Shape shape : {Shape{1, 1}, {1, 7}, {257, 129}, {4, 65537}}) {
        check(OpId::philox_uniform, {}, {shape}, {seed, first});
      }
    }
  }
}

TEST_CASE("an upload into released memory waits for what still reads it") {
  if (!adapter_here()) return;
  using spiraltorch::Tensor;
  for (const std::int64_t side : {64, 1024}) {  // a small upload travels within the batch
    const Tensor ones = Tensor::ones(side, side), fives = Tensor::full(side, side, 5);
    const Tensor sum = [&] {
      const Tensor x = ones.to(kGpu);
      return x.add(x);
    }();
    const Tensor next = fives.to(kGpu);  // takes the memory of x
    CHECK(sum.data() == ones.scale(2).data());
    CHECK(next.data() == fives.data());
  }
}
