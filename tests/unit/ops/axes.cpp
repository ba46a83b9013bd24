#include "spiraltorch/ops/axes.hpp"

#include <doctest/doctest.h>

#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/indexing.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/statistics.hpp"

namespace spiraltorch {
namespace {

using Floats = std::vector<float>;

// Element (i, j, k) is 6i + 2j + k.
Tensor counting() { return ops::to_tensor(ops::arange(0, 12)).reshape({2, 3, -1}); }

TEST_CASE("axes: kernels see the leading axes as rows, and functions of matrices refuse them") {
  const Tensor x = counting();
  CHECK(x.sizes() == Sizes{2, 3, 2});
  CHECK(x.shape() == Shape{6, 2});
  CHECK((x.exp() + 1).sizes() == x.sizes());
  CHECK(ops::zeros({0, 3, 2}).repr() == "Tensor([], shape=(0, 3, 2))");
  CHECK_THROWS_AS((void)x.sum(Axis::rows), InvalidArgument);
  CHECK_THROWS_AS((void)x.slice({}, {}), InvalidArgument);
  CHECK_THROWS_AS((void)x.transpose(), InvalidArgument);
  CHECK_THROWS_AS((void)Tensor::cat_rows({x, x}), InvalidArgument);
  CHECK_THROWS_AS((void)(x + x.reshape({3, 2, 2})), InvalidArgument);
}

TEST_CASE("axes: rearranging, joining and indexing") {
  Tensor x = counting();
  CHECK(ops::permute(x, {2, 0, 1}).data() == Floats{0, 2, 4, 6, 8, 10, 1, 3, 5, 7, 9, 11});
  CHECK(ops::cat(ops::split(x, 2, 1), 1).data() == x.data());
  CHECK(ops::stack({x, x}, -1).sizes() == Sizes{2, 3, 2, 2});
  CHECK(ops::index(x, {Slice{}, -1}).data() == Floats{4, 5, 10, 11});
  CHECK(ops::index(x, {Ellipsis{}, 0, NewAxis{}}).sizes() == Sizes{2, 3, 1});
  CHECK(ops::index(x, {x > 9}).data() == Floats{10, 11});

  ops::index_put(x, {1, ops::flatten(IndexTensor{2, 0})}, ops::zeros(Sizes{}));
  CHECK(x.data() == Floats{0, 1, 2, 3, 4, 5, 0, 0, 8, 9, 0, 0});
}

TEST_CASE("axes: reductions, selections and products, with a gradient") {
  Tensor x = counting();
  x.requires_grad_();
  CHECK(ops::sum(x, 1).data() == Floats{6, 9, 24, 27});
  CHECK(ops::mean(x, {0, 2}, true).sizes() == Sizes{1, 3, 1});
  CHECK(ops::argmax(x, 1).data() == std::vector<std::int64_t>{2, 2, 2, 2});
  CHECK(topk(x, 1, {.axis = 0}).values.data() == Floats{6, 7, 8, 9, 10, 11});

  // The sum of x·xᵀ has the derivative 2·Σⱼ x(i, j, k).
  x.matmul(ops::transpose(x, 1, 2)).sum().backward();
  CHECK(x.grad()->sizes() == x.sizes());
  CHECK(x.grad()->data() == Floats{12, 18, 12, 18, 12, 18, 48, 54, 48, 54, 48, 54});
}

}  // namespace
}  // namespace spiraltorch
