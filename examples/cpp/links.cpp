// Predicts held-out links between WordNet's mammals and their ancestors with a hyperbolic graph
// convolution (Chami et al. 2019).
//
// Expected output:
//   1182 nodes, …
//   test AUC 0.9…
#include <cstdio>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;
namespace nn = spiraltorch::nn;

int main() {
  constexpr std::int64_t kBatch = 2048;
  st::manual_seed(0);

  // The layer sees only the training edges.
  const st::Hierarchy mammals = st::Hierarchy::read("data/wordnet_mammals.tsv").closure();
  std::vector<std::pair<int, int>> edges;
  for (const auto& edge : mammals.edges()) {
    edges.emplace_back(edge.child, edge.parent);
  }
  const st::EdgeSplit split = st::split_edges(edges);
  const auto adjacency = st::SparseMatrix::from_edges(
      split.train, split.nodes, {.self_loops = true, .normalize = st::Normalization::symmetric});
  std::printf("%d nodes, %d training edges\n", int(split.nodes), int(split.train.rows()));

  // The nodes have no features, so each learns its own.
  const st::PoincareBall ball;
  const nn::Parameter features(0.1 * st::Tensor::randn(split.nodes, 16));
  nn::HyperbolicGraphConv layer(16, 16, ball, "conv", {.relu = false, .euclidean_input = true});
  const auto distances = [&](const st::Tensor& points, const st::IndexTensor& pairs) {
    return ball.dist(st::ops::index_select(points, pairs.slice({}, {0, 1})),
                     st::ops::index_select(points, pairs.slice({}, {1, 2})), true);
  };

  // Each batch of edges gets as many pairs without an edge.
  std::vector<nn::Parameter> parameters = layer.parameters();
  parameters.push_back(features);
  st::optim::Adam optimizer(parameters, {.lr = 0.02});
  const nn::FermiDiracLoss loss;
  for (int epoch = 0; epoch < 50; ++epoch) {
    for (std::int64_t first = 0; first < split.train.rows(); first += kBatch) {
      const st::IndexTensor batch = split.train.slice({first, first + kBatch}, {});
      const st::IndexTensor negatives = adjacency.sample_negative_edges(batch.rows());
      const st::Tensor ones = st::Tensor::ones(batch.rows(), 1);
      optimizer.step([&] {
        const st::Tensor points = layer(features, adjacency);
        return loss(distances(points, batch), ones) + loss(distances(points, negatives), 0 * ones);
      });
    }
  }

  // The AUC is the fraction of comparisons in which an edge is shorter than a pair without one.
  const st::NoGrad no_grad;
  const st::Tensor points = layer(features, adjacency);
  const st::Mask is_shorter = st::ops::less(distances(points, split.test),
                                            distances(points, split.test_negatives).transpose());
  std::printf("test AUC %.2f\n", double(is_shorter.count()) / double(is_shorter.size()));
}
