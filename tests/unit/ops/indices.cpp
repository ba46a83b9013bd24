// The constructors and slices of IndexTensor, and the shapes that the loss operations accept.
#include "spiraltorch/ops/indices.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <limits>

#include "check_error.hpp"
#include "spiraltorch/ops/edge_split.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/loss.hpp"
#include "spiraltorch/ops/sparse.hpp"

using namespace spiraltorch;

namespace {

using Rows = std::vector<std::vector<std::int64_t>>;

}  // namespace

TEST_CASE("index tensors are made of braces, of vectors of any integers, and of pairs") {
  CHECK(IndexTensor(2, 1, {0, 1}).tolist() == Rows{{0}, {1}});
  CHECK(IndexTensor(1, 1, {5}).tolist() == Rows{{5}});
  CHECK(IndexTensor(2, 1, std::vector<int>{-3, 4}).tolist() == Rows{{-3}, {4}});
  CHECK(IndexTensor(std::vector<std::size_t>{7, 8, 30}).tolist() == Rows{{7, 8, 30}});
  CHECK(IndexTensor(std::vector<int>()).shape() == Shape{1, 0});
  const std::vector<std::pair<int, int>> pairs{{0, 1}, {1, 2}, {2, 3}};
  CHECK(IndexTensor(pairs).tolist() == Rows{{0, 1}, {1, 2}, {2, 3}});
  CHECK(split_edges(pairs, {.validation = 0, .test = 0}).train.rows() == 3);

  constexpr std::int64_t kLargest = std::numeric_limits<std::int32_t>::max();
  CHECK(IndexTensor(1, 2, {-kLargest - 1, kLargest}).dtype() == "int32");
  CHECK(IndexTensor(1, 2, {0, kLargest + 1}).at(0, 1) == kLargest + 1);
  CHECK(IndexTensor(1, 2, {0, -kLargest - 2}).dtype() == "int64");

  check_error(Errc::length_mismatch, [] { (void)IndexTensor(2, 2, {0, 1, 2}); });
  check_error(Errc::invalid_value, [] { (void)IndexTensor(std::vector{std::uint64_t{1} << 63U}); });
  static_assert(!std::is_constructible_v<IndexTensor, std::vector<bool>>);
  static_assert(!std::is_constructible_v<IndexTensor, std::vector<double>>);
}

TEST_CASE("index tensors are sliced by Python's rules") {
  for (const ElementType type : {ElementType::i32, ElementType::i64}) {
    const auto x = IndexTensor::from_values(4, 2, {0, 1, 10, 11, 20, 21, 30, 31}, type);
    CHECK(x.slice({1, 3}, {}).tolist() == Rows{{10, 11}, {20, 21}});
    CHECK(x.slice({2, 99}, {1, 2}).tolist() == Rows{{21}, {31}});
    CHECK(x.slice({.step = -2}, {.step = -1}).tolist() == Rows{{31, 30}, {11, 10}});
    CHECK(x.slice({3, 3}, {}).shape() == Shape{0, 2});
    CHECK(x.slice({}, {}).type() == type);
    CHECK(x.row(-1).tolist() == Rows{{30, 31}});
    CHECK(x(2, 1) == 21);
    CHECK(x[{3, 0, -3}].tolist() == Rows{{30, 31}, {0, 1}, {10, 11}});
    check_error(Errc::out_of_range, [&] { (void)x.row(4); });
    check_error(Errc::out_of_range, [&] { (void)x(0, 2); });
  }
}

TEST_CASE("a list of numbers selects rows of a tensor and nodes of a graph") {
  const Tensor x(3, 1, {10, 20, 30}, {.requires_grad = true});
  const std::vector<int> rows{2, 0, 2};
  CHECK(ops::index_select(x, {2, 0, 2}).data() == std::vector<float>{30, 10, 30});
  CHECK(ops::index_select(x, rows).data() == std::vector<float>{30, 10, 30});
  ops::index_select(x, rows).sum().backward();
  CHECK(x.grad()->data() == std::vector<float>{1, 0, 2});
  check_error(Errc::out_of_range, [&] { (void)ops::index_select(x, std::vector{3}); });

  const auto path = SparseMatrix::from_edges({{0, 1}, {1, 2}});
  CHECK(path.sample_neighbors({2}, {-1}).nodes.tolist() == Rows{{2, 1}});
}

TEST_CASE("the loss operations refuse a target of another shape") {
  const Tensor p = Tensor::ones(4, 3);
  for (const Tensor& t : {Tensor(4, 2), Tensor(1, 3), Tensor(3, 4), Tensor(3, 1)}) {
    check_error(Errc::shape_mismatch, [&] { (void)ops::squared_error(p, t, true); });
    check_error(Errc::shape_mismatch, [&] { (void)ops::cross_entropy(p, t, true); });
    check_error(Errc::shape_mismatch, [&] { (void)ops::logistic_loss(p, t, {}, true); });
  }
  const Tensor classes(4, 1);
  check_error(Errc::shape_mismatch, [&] { (void)ops::squared_error(p, classes, true); });
  CHECK(ops::cross_entropy(p, classes, false).value.item() == doctest::Approx(std::log(3.0)));
}
