// Each query against its own rows of a table, on every instruction set.
#include "spiraltorch/geometry/sampled_dist.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <vector>

#include "check_error.hpp"
#include "levels.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampled.hpp"
#include "spiraltorch/runtime/parallel.hpp"

using namespace spiraltorch;

namespace {

// The result of `score`, and its gradients by two queries and by a table of five rows.
template <class Score>
Tensor scores_and_gradients(std::int64_t cols, Score score) {
  Tensor queries = 0.1 * Tensor::randn(2, cols, 1);
  Tensor table = 0.1 * Tensor::randn(5, cols, 2);
  queries.requires_grad_(true);
  table.requires_grad_(true);
  const Tensor scores = score(queries, table).reshape(-1, 1);
  scores.backward(Tensor(6, 1, {1, -2, 3, 4, 5, -6}));
  return Tensor::cat_rows({scores.detach(), queries.grad().value_or(Tensor()).reshape(-1, 1),
                           table.grad().value_or(Tensor()).reshape(-1, 1)});
}

}  // namespace

TEST_CASE("sampled products and distances equal those of gathered rows") {
  const auto rows = IndexTensor::from_values(2, 3, {4, 0, 4, 1, 4, 3});
  const auto listed = IndexTensor::from_values(1, 6, rows.data());
  const auto owners = IndexTensor::from_values(1, 6, {0, 0, 0, 1, 1, 1});
  const PoincareBall ball(-0.5);
  const auto sampled = [&](const Tensor& queries, const Tensor& table) {
    const auto [dots, norms] = ops::sampled_products(queries, table, rows);
    return dots + 2.0 * norms + geometry::sampled_dist(queries, table, rows, ball);
  };
  const auto gathered = [&](const Tensor& queries, const Tensor& table) {
    const Tensor x = ops::index_select(queries, owners);
    const Tensor y = ops::index_select(table, listed);
    return ((x + 2.0 * y) * y).sum(Axis::cols) + ball.dist(x, y);
  };
  each_level([&] {
    for (const std::int64_t cols : {2, 7, 32, 75}) {
      const Tensor expected = scores_and_gradients(cols, gathered);
      CHECK((scores_and_gradients(cols, sampled) - expected).abs().max().item() < 1e-5);
    }
  });
  check_error(Errc::out_of_range, [&] { (void)sampled(Tensor(2, 3), Tensor(4, 3)); });
}

TEST_CASE("sampled distances and their gradients are the same on one thread and on four") {
  std::vector<std::int64_t> listed;
  for (std::int64_t i = 0; i < std::int64_t{600} * 20; ++i) listed.push_back(i * i % 3001);
  const auto rows = IndexTensor::from_values(600, 20, listed);
  const auto on_threads = [&](int count) {
    const ScopedThreadCount threads(count);
    Tensor queries = 0.1 * Tensor::randn(600, 19, 1);
    Tensor table = 0.1 * Tensor::randn(3001, 19, 2);
    queries.requires_grad_(true);
    table.requires_grad_(true);
    const Tensor scores = geometry::sampled_dist(queries, table, rows, PoincareBall(-1));
    scores.backward(Tensor::randn(600, 20, 3));
    return std::vector{scores.data(), queries.grad().value_or(Tensor()).data(),
                       table.grad().value_or(Tensor()).data()};
  };
  CHECK(on_threads(1) == on_threads(4));
}

TEST_CASE("filtered ranks among many rows, on several threads") {
  const ScopedThreadCount threads(4);
  constexpr std::int64_t kRows = 20000;
  std::vector<float> falling;
  for (std::int64_t j = 0; j < kRows; ++j) falling.push_back(static_cast<float>(-j));
  const auto score = [&](const IndexTensor& queries) {
    return Tensor(queries.rows(), 1) + Tensor(1, kRows, falling);
  };

  // Row j has the rank j + 1.
  std::vector<std::int64_t> examples;
  std::vector<float> expected;
  for (std::int64_t i = 0; i < 100; ++i) {
    examples.insert(examples.end(), {i, 202 * i + 1});
    expected.push_back(static_cast<float>(202 * i + 2));
  }
  CHECK(ops::filtered_ranks(score, IndexTensor::from_values(100, 2, examples)).data() == expected);
}

TEST_CASE("filtered ranks skip known rows, and count ties half") {
  const Tensor scores(2, 4, {9, 5, 7, 5, 1, 2, 3, 4});
  const auto score = [&](const IndexTensor& queries) { return ops::index_select(scores, queries); };
  const auto examples = IndexTensor::from_values(2, 2, {0, 1, 1, 0});
  const auto known = IndexTensor::from_values(3, 2, {0, 0, 0, 1, 0, 0});
  CHECK(ops::filtered_ranks(score, examples).data() == std::vector{3.5F, 4.0F});
  CHECK(ops::filtered_ranks(score, examples, known, 1).data() == std::vector{2.5F, 4.0F});
}
