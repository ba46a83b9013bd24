// Trains a network with a hyperbolic output layer to say which of two numbers is larger.
//
// Expected output:
//   classes: 1 0
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;
namespace nn = spiraltorch::nn;

int main() {
  const st::SpiralSession session({.device = "auto", .seed = 0});
  const st::Tensor x = st::Tensor::randn(400, 2);
  const st::Tensor labels =
      st::Tensor::from_fn(400, 1, [&](auto i, auto) { return x(i, 0) > x(i, 1); });
  const auto batches = st::dataset::from_tensors(x, labels).shuffle(0).batched(20);

  // The head maps the features into hyperbolic space, and is a logistic regression there.
  const auto model =
      session.prepare_module(nn::sequential({nn::Linear(2, 8), nn::HyperbolicHead(8, 2)}));
  session.trainer()->fit(model, nn::CrossEntropy(), batches, 20);

  const auto classes = st::predict(model, st::Tensor(2, 2, {0.9, 0.1, 0.2, 0.7})).classes();
  std::cout << "classes: " << classes[0] << ' ' << classes[1] << '\n';
}
