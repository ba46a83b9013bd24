#include "spiraltorch/nn/graph.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "spiraltorch/ops/custom.hpp"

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
