#include "spiraltorch/nn/graph.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/custom.hpp"
#include "spiraltorch/ops/edge_split.hpp"
#include "spiraltorch/ops/gather.hpp"

using namespace spiraltorch;

namespace {

// A path of three nodes, with one edge twice, and an isolated node.
SparseMatrix path_graph() {
  return SparseMatrix::from_edges({{0, 1}, {1, 2}, {0, 1}}, 4,
                                  {.self_loops = true, .normalize = Normalization::row});
}

}  // namespace

TEST_CASE("SparseMatrix: a matrix normalised by rows averages the neighbours") {
  CHECK(path_graph().matmul(Tensor(4, 1, {2, 4, 9, 7})).allclose(Tensor(4, 1, {3, 5, 6.5, 7})));
}

TEST_CASE("graph layers: gradients equal central differences") {
  nn::GraphConv convolution(2, 3);
  nn::HyperbolicGraphConv hyperbolic(2, 3, std::make_shared<nn::LearnableBall>(-0.5), "layer",
                                     {.relu = false});
  const Tensor x(4, 2, {0.1F, 0.2F, -0.3F, 0.1F, 0.2F, -0.2F, 0.0F, 0.4F}, {.requires_grad = true});
  for (nn::GraphLayer* layer : std::vector<nn::GraphLayer*>{&convolution, &hyperbolic}) {
    const auto call = [layer](const std::vector<Tensor>& in) {
      return layer->forward(in[0], path_graph());
    };
    CHECK(autograd::gradcheck(call, {x}));
  }
}

TEST_CASE("autograd::gradcheck: tells a right backward pass from a wrong one") {
  for (const double factor : {3.0, 2.0}) {
    const autograd::Function cube{"cube",
                                  [](const std::vector<Tensor>& in, std::vector<Tensor>& saved) {
                                    saved = in;
                                    return in[0].pow(3);
                                  },
                                  [factor](const BackwardContext& c) -> autograd::Gradients {
                                    return {factor * c.gradient * c.saved[0].pow(2)};
                                  }};
    const Tensor x(1, 2, {0.5, 2}, {.requires_grad = true});
    CHECK(autograd::gradcheck(cube, {x}, {.raise_exception = false}) == (factor == 3.0));
  }
}

TEST_CASE("MultiFunction: one backward call gets the gradients of all results") {
  const autograd::MultiFunction fork{
      "fork",
      [](const auto& inputs, auto&) { return std::vector{inputs[0], inputs[0], inputs[0]}; },
      [](const auto& g, const auto&) { return autograd::Gradients{g[0] * g[1] + g[2]}; }};
  const Tensor x(1, 1, {1}, {.requires_grad = true});
  const std::vector<Tensor> results = fork({x});
  (2 * results[0] + 3 * results[1]).backward();
  CHECK(x.grad()->item() == 6);
}

TEST_CASE("graphs: an edge index, its split, sparse features and a sampled block") {
  const auto directed = SparseMatrix::from_edge_index(IndexTensor::from_values(2, 2, {0, 1, 2, 2}));
  CHECK(directed.matmul(Tensor(3, 1, {1, 2, 4})).data() == std::vector<float>{0, 0, 3});

  std::vector<std::int64_t> ring;
  for (int i = 0; i < 200; ++i) ring.insert(ring.end(), {i % 40, (i % 40 + 1 + i / 40) % 40});
  const EdgeSplit split = split_edges(IndexTensor::from_values(200, 2, ring), {.seed = 0});
  CHECK(split.train.rows() == 170);
  CHECK(split.test_negatives.rows() == 20);

  nn::GraphConv layer(4, 3);
  const SparseMatrix graph = path_graph();
  const auto [nodes, blocks] = graph.sample_neighbors(IndexTensor::from_values(1, 1, {2}), {-1});
  CHECK(layer(ops::index_select(graph.to_dense(), nodes), blocks[0])
            .allclose(layer.forward_sparse(graph, graph).row(2)));
}

TEST_CASE("graphs: negatives have the form of the edges") {
  std::vector<std::int64_t> ends;  // each of 40 users has 5 of 10 items
  for (int i = 0; i < 200; ++i) {
    ends.insert(ends.end(), {i % 40, (i % 40 + i / 40) % 10});
  }
  const auto edges = IndexTensor::from_values(200, 2, ends);
  const EdgeSplit plain = split_edges(edges, {.seed = 0});
  const EdgeSplit rated = split_edges(edges, {.nodes = 40, .seed = 0, .targets = 10});
  for (std::int64_t i = 0; i < plain.test_negatives.rows(); ++i) {
    CHECK(plain.test_negatives.at(i, 0) < plain.test_negatives.at(i, 1));
  }
  REQUIRE(rated.test_negatives.rows() == 20);
  for (std::int64_t i = 0; i < 20; ++i) {
    const std::int64_t user = rated.test_negatives.at(i, 0), item = rated.test_negatives.at(i, 1);
    CHECK((user < 40 && item < 10 && (item + 40 - user) % 10 >= 5));
  }
  CHECK_THROWS_AS((void)split_edges(edges, {.targets = 10}), InvalidArgument);
}

TEST_CASE("SparseMatrix: selected rows are those of the dense matrix") {
  const auto rows = IndexTensor::from_values(1, 3, {2, 0, 2});
  const SparseMatrix graph = path_graph();
  CHECK(graph.index_select(rows).to_dense().allclose(ops::index_select(graph.to_dense(), rows)));
}

TEST_CASE("SparseMatrix: one that was moved from keeps its entries") {
  // NOLINTBEGIN(bugprone-use-after-move,performance-move-const-arg)
  SparseMatrix graph = SparseMatrix::from_edges({{0, 1}, {1, 2}});
  SparseMatrix other = std::move(graph);
  other = std::move(graph);
  CHECK(graph.row_indices().data() == std::vector<std::int64_t>{0, 1, 1, 2});
  CHECK(graph.transpose().to_dense().allclose(other.to_dense()));
  CHECK(graph.sample_negative_edges(1).rows() == 1);
  // NOLINTEND(bugprone-use-after-move,performance-move-const-arg)
}

TEST_CASE("graphs: sampled neighbours keep the sums of rows with equal values") {
  std::vector<std::int64_t> ring;
  for (int i = 0; i < 5000; ++i) ring.insert(ring.end(), {i % 500, (i % 500 + 1 + i / 500) % 500});
  const auto graph =
      SparseMatrix::from_edges(IndexTensor::from_values(5000, 2, ring), 500,
                               {.self_loops = true, .normalize = Normalization::row});
  const auto targets = IndexTensor::from_values(1, 3, {499, 0, 250});
  for (const std::int64_t fanout : {1, 3, 19, 20, 50}) {
    const auto [nodes, blocks] = graph.sample_neighbors(targets, {fanout, fanout}, 0);
    const Tensor sums = blocks[1].matmul(blocks[0].matmul(Tensor::ones(nodes.cols(), 1)));
    CHECK(sums.allclose(Tensor::ones(3, 1)));
  }
}
