#include <doctest/doctest.h>

#include <array>
#include <cmath>

#include "check_error.hpp"
#include "ops/linear.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/tensor.hpp"

using namespace spiraltorch;

namespace {
const Tensor kSix(2, 3, {1, 2, 3, 4, 5, 6});
const Tensor kNone = compact_range(kSix, 10, 20).values;  // (1, 0)
}  // namespace

TEST_CASE("reductions of a selection that found nothing") {
  CHECK(kNone.shape() == Shape{1, 0});
  CHECK(kNone.sum().item() == 0);
  CHECK(kNone.norm().item() == 0);
  CHECK(kNone.squared_l2_norm() == 0);
  CHECK(std::isnan(kNone.mean().item()));
  check_error(Errc::invalid_shape, [] { (void)kNone.max(); });
  check_error(Errc::invalid_shape, [] { (void)kNone.min(); });
  const Tensor three = topk(Tensor(3, 2), 0).values;
  CHECK(three.sum(Axis::cols).data() == std::vector<float>{0, 0, 0});
  CHECK(three.sum(Axis::rows).shape() == Shape{1, 0});
  CHECK(std::isnan(three.mean(Axis::cols).at(2, 0)));
  CHECK(three.mean(Axis::rows).size() == 0);
  CHECK(three.max(Axis::rows).size() == 0);  // of no column
  check_error(Errc::invalid_shape, [&] { (void)three.max(Axis::cols); });
}

TEST_CASE("arithmetic, copies and shapes of no elements") {
  for (const Tensor& x : {kNone + 1.0, kNone * kNone, kNone.exp(), kNone.clone(), kNone.softmax(),
                          kNone.relu(), kNone.scale(2.0), kNone.clamp(0, 1)}) {
    CHECK(x.shape() == Shape{1, 0});
  }
  CHECK(kNone.transpose().shape() == Shape{0, 1});
  CHECK(kNone.reshape(0, 5).shape() == Shape{0, 5});
  CHECK(kNone.allclose(kNone));
  CHECK(kNone.data().empty());
  CHECK(kNone.tolist() == std::vector<std::vector<double>>{{}});
  CHECK(kNone.repr() == "Tensor([[]])");
  check_error(Errc::shape_mismatch, [] { (void)kNone.item(); });
  const std::array sides{kNone, Tensor(1, 2, {7, 8}), kNone};
  CHECK(Tensor::cat_cols(sides).data() == std::vector<float>{7, 8});
  const std::array rows{kSix.slice({.start = 2}, {}), kSix};
  CHECK(Tensor::cat_rows(rows).data() == kSix.data());
  // Σ over no term
  CHECK(kSix.slice({}, {.start = 3}).matmul(Tensor::empty(0, 2)).data() ==
        std::vector<float>{0, 0, 0, 0});
  CHECK(Tensor::empty(0, 3).matmul(kSix.transpose()).shape() == Shape{0, 2});
  CHECK(PoincareBall().dist(Tensor::empty(0, 3), Tensor::empty(0, 3)).shape() == Shape{0, 1});
}

TEST_CASE("gradients through selections that found nothing") {
  const Tensor w(2, 3, {1, 2, 3, 4, 5, 6}, {.requires_grad = true});
  const Tensor none = compact_range(w, 10, 20).values;
  (none.sum() + w.sum()).backward();
  CHECK(w.grad()->data() == std::vector<float>(6, 1.0F));
  const Tensor weight(3, 2, {1, 1, 1, 1, 1, 1}, {.requires_grad = true});
  ops::linear(Tensor::empty(0, 3), weight, nullptr, false).sum().backward();
  CHECK(weight.grad()->data() == std::vector<float>(6, 0.0F));
}

TEST_CASE("the elements that a range keeps carry their gradients") {
  const Tensor w(2, 3, {1, 5, 2, 6, 7, 1}, {.requires_grad = true});
  const CompactResult retained = compact_range(w, 2, 6);  // 5, 2 and 6
  (retained.values * Tensor(1, 3, {10, 20, 30})).sum().backward();
  CHECK(w.grad()->data() == std::vector<float>{0, 10, 20, 30, 0, 0});
}
