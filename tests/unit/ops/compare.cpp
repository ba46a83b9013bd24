#include "spiraltorch/ops/compare.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <cmath>
#include <limits>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/reduce.hpp"

using namespace spiraltorch;

namespace {

using Rows = std::vector<std::vector<double>>;

std::vector<int> bits(const Mask& mask) { return {mask.span().begin(), mask.span().end()}; }

const double kNan = std::numeric_limits<double>::quiet_NaN();

}  // namespace

TEST_CASE("comparisons give masks") {
  const Tensor x(2, 3, {1, -2, 3, 0, kNan, 2});
  CHECK(bits(x > 0) == std::vector{1, 0, 1, 0, 0, 1});
  CHECK(bits(x >= 0) == std::vector{1, 0, 1, 1, 0, 1});
  CHECK(bits(x < 2) == std::vector{1, 1, 0, 1, 0, 0});
  CHECK(bits(x <= 2) == std::vector{1, 1, 0, 1, 0, 1});
  CHECK(bits(x > Tensor(1, 3, {0, 0, 2})) == std::vector{1, 0, 1, 0, 0, 0});
  CHECK(bits(Tensor(2, 1, {1, 2}) >= x) == std::vector{1, 1, 0, 1, 0, 1});
  CHECK(bits(ops::equal(x, x)) == std::vector{1, 1, 1, 1, 0, 1});
  CHECK(bits(ops::not_equal(x, x)) == std::vector{0, 0, 0, 0, 1, 0});
  check_error(Errc::shape_mismatch, [&] { (void)(x > Tensor(2, 2)); });
  Tensor y(1, 2, {1, 2});
  CHECK((y(0, 0) < y(0, 1)));  // elements are numbers
  CHECK((y[0] < 2).count() == 1);
}

TEST_CASE("masks combine, count and say where") {
  const Mask a(2, 2, {1, 0, 7, 0});
  const Mask b(2, 2, {1, 1, 0, 0});
  CHECK(bits(a & b) == std::vector{1, 0, 0, 0});
  CHECK(bits(a | b) == std::vector{1, 1, 1, 0});
  CHECK(bits(a ^ b) == std::vector{0, 1, 1, 0});
  CHECK(bits(~a) == std::vector{0, 1, 0, 1});
  CHECK(a.count() == 2);
  CHECK((a.any() && !a.all() && (a | ~a).all() && !(a & ~a).any()));
  CHECK(a.positions().data() == std::vector<std::int64_t>{0, 2});
  CHECK(a.to_tensor().tolist() == Rows{{1, 0}, {1, 0}});
  CHECK((a(-1, 0) && !a(0, 1)));
  CHECK((Tensor(1, 1, {0.5}) < 1 ? true : false));
  check_error(Errc::shape_mismatch, [&] { (void)static_cast<bool>(a); });
  CHECK(a.repr() == "Mask([[1, 0], [1, 0]])");
  CHECK(Mask().size() == 0);
  CHECK(bits(~Mask()).empty());
  check_error(Errc::out_of_range, [&] { (void)a(2, 0); });
  check_error(Errc::length_mismatch, [] { (void)Mask(2, 2, {1}); });
  check_error(Errc::invalid_shape, [] { (void)Mask(-1, 2, {}); });
  constexpr std::int64_t kMany = std::int64_t{1} << 32;  // its square is 0 in 64 bits
  check_error(Errc::invalid_shape, [] { (void)Mask(kMany, kMany, {}); });
  check_error(Errc::shape_mismatch, [&] { (void)(a & Mask(1, 2, {1, 1})); });
}

TEST_CASE("masks select elements, rows and columns") {
  const Tensor x(2, 3, {1, -2, 3, -4, 5, -6});
  CHECK(ops::masked_select(x, x > 0).tolist() == Rows{{1, 3, 5}});
  CHECK(ops::masked_select(x, Mask(2, 1, {0, 1})).tolist() == Rows{{-4, 5, -6}});
  CHECK(ops::masked_select(x, Mask(1, 3, {1, 0, 1})).tolist() == Rows{{1, 3}, {-4, -6}});
  CHECK(ops::masked_select(x, x > 9).shape() == Shape{1, 0});
  CHECK(ops::masked_select(x, Mask(2, 1, {0, 0})).shape() == Shape{0, 3});
  CHECK(ops::take(x, IndexTensor::from_values(1, 2, {5, 0})).tolist() == Rows{{-6, 1}});
  check_error(Errc::shape_mismatch, [&] { (void)ops::masked_select(x, Mask(3, 1, {1, 0, 0})); });
  check_error(Errc::out_of_range, [&] { (void)ops::take(x, IndexTensor::from_values(1, 1, {6})); });
}

TEST_CASE("where takes each element, and its gradient, from one side") {
  const Tensor a(2, 2, {1, 2, 3, 4}, {.requires_grad = true});
  const Tensor b(1, 2, {10, kNan}, {.requires_grad = true});
  const Mask left(2, 2, {1, 1, 0, 1});
  const Tensor chosen = ops::where(left, a, b);
  CHECK(chosen.tolist() == Rows{{1, 2}, {10, 4}});
  (chosen * Tensor(2, 2, {1, 2, 3, 4})).sum().backward();
  CHECK(a.grad()->tolist() == Rows{{1, 2}, {0, 4}});
  CHECK(b.grad()->tolist() == Rows{{3, 0}});
}

TEST_CASE("masks are written to, and that is recorded") {
  Tensor x(2, 2, {1, -2, kNan, 4});
  ops::masked_assign(x, x < 0, Tensor(1, 1, {0}));
  ops::masked_assign(x, ops::not_equal(x, x), Tensor(1, 1, {9}));
  CHECK(x.tolist() == Rows{{1, 0}, {9, 4}});
  ops::masked_assign(x, x > 1, Tensor(1, 2, {5, 6}));
  CHECK(x.tolist() == Rows{{1, 0}, {5, 6}});
  check_error(Errc::shape_mismatch, [&] { ops::masked_assign(x, x > 1, Tensor(1, 3)); });
  check_error(Errc::shape_mismatch, [&] { ops::masked_assign(x, Mask(2, 1, {1, 1}), x); });

  const Tensor w(1, 3, {1, 2, 3}, {.requires_grad = true});
  const Tensor v(1, 2, {7, 8}, {.requires_grad = true});
  Tensor y = w * 2;
  ops::masked_assign(y, y > 2, v * 3);
  CHECK(y.tolist() == Rows{{2, 21, 24}});
  (y * Tensor(1, 3, {1, 10, 100})).sum().backward();
  CHECK(w.grad()->tolist() == Rows{{2, 0, 0}});
  CHECK(v.grad()->tolist() == Rows{{30, 300}});
}

TEST_CASE("== and != compare the elements of every kind") {
  const Tensor x(2, 2, {1, 0, kNan, 1});
  const IndexTensor labels(2, 1, {1, 0});
  CHECK(bits(x == 1) == std::vector{1, 0, 0, 1});
  CHECK(bits(1.0 != x) == std::vector{0, 1, 1, 0});
  CHECK(bits(x == x.clone()) == std::vector{1, 1, 0, 1});
  CHECK(bits(labels == x) == std::vector{1, 0, 0, 0});
  CHECK(bits((x > 0) == false) == std::vector{0, 1, 1, 0});
  CHECK(bits(ComplexTensor::from_tensor(x) == 1) == std::vector{1, 0});
  CHECK(bits(labels.transpose() == IndexTensor{1, 1}) == std::vector{1, 0});
  check_error(Errc::shape_mismatch, [&] { (void)(labels == IndexTensor{1, 0}); });
}

TEST_CASE("the operators leave the comparisons of other classes with numbers alone") {
  const std::atomic<int> count{1};
  CHECK((count > 0 && 0 < count && count <= 1 && 1 >= count));
}

TEST_CASE("a number may stand on the left, and a mask may be a factor") {
  const Tensor x(1, 3, {1, 2, 3});
  CHECK(bits(2 < x) == std::vector{0, 0, 1});
  CHECK(bits(2 <= x) == std::vector{0, 1, 1});
  CHECK(bits(2 > x) == std::vector{1, 0, 0});
  CHECK(bits(2 >= x) == std::vector{1, 1, 0});
  CHECK((x * (x != 2)).tolist() == Rows{{1, 0, 3}});
  CHECK(((x > 1) * x).tolist() == Rows{{0, 2, 3}});
}

TEST_CASE("masks are transposed, and reduced along an axis") {
  const Mask mask(2, 3, {1, 0, 0, 1, 1, 0});
  CHECK(bits(mask.transpose()) == std::vector{1, 1, 0, 1, 0, 0});
  CHECK(bits(ops::any_along(mask, Axis::rows)) == std::vector{1, 1, 0});
  CHECK(bits(ops::all_along(mask, Axis::rows)) == std::vector{1, 0, 0});
  CHECK(bits(ops::all_along(mask, Axis::cols)) == std::vector{0, 0});
}
