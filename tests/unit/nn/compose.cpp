#include <doctest/doctest.h>

#include <concepts>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/shared.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module_list.hpp"
#include "spiraltorch/nn/sequential.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;

namespace {
struct Doubled final : Module {
  Tensor forward(const Tensor& x) override { return x * 2.0; }
};
}  // namespace

TEST_CASE("layers are composed as values and as shared ones") {
  Linear first(2, 3, "first");
  const auto shared = std::make_shared<Linear>(3, 1, "last");
  const Tensor weight = first.weight();
  const auto net = sequential({std::move(first), Relu(), Doubled(), shared});
  REQUIRE(net->size() == 4);
  CHECK(net->parameters().size() == 4);
  CHECK(net->parameters()[0].is_same(weight));
  CHECK((*net)[3] == shared);
  const Tensor x(1, 2, {1, -2});
  CHECK((*net)(x).allclose(shared->forward(net->layers()[0]->forward(x).relu() * 2.0)));
  std::vector<std::string> shown;
  for (const ModulePtr& layer : *net) shown.push_back(layer->repr());
  CHECK(shown[1] == "Relu()");
  CHECK_THROWS_AS((void)(*net)[4], OutOfRange);
  Sequential same({Linear(2, 2), Relu()});
  CHECK(same.size() == 2);
  const Sequential one({Linear(2, 2)});
  CHECK(one.size() == 1);
  const ModuleList heads({Linear(2, 1), Linear(2, 5)});
  CHECK(heads.size() == 2);
  const Sequential as_before({std::make_shared<Linear>(2, 2), std::make_shared<Relu>()});
  CHECK(as_before.size() == 2);
}

TEST_CASE("a moved module leaves an empty one behind") {
  Linear layer(2, 3);
  const Linear moved = std::move(layer);
  CHECK(moved.parameters().size() == 2);
  CHECK(layer.parameters().empty());  // NOLINT(bugprone-use-after-move)
  CHECK(layer.weight().shape() == Shape{2, 3});
}

static_assert(std::move_constructible<Sequential> && std::move_constructible<ModuleList>);

TEST_CASE("in braces layers are made from left to right, so that a seed tells the model") {
  manual_seed(3);
  const Linear first(1, 1);
  manual_seed(3);
  const Shared<Sequential> net = Sequential{Linear(1, 1), Linear(1, 1)};
  CHECK(net->parameters()[0].item() == first.weight().item());
}

TEST_CASE("a class keeps what it registers") {
  struct Block : Module {
    std::shared_ptr<Linear> inner = register_module("inner", Linear(2, 2));
    Parameter shift = register_parameter("shift", Parameter(Tensor(1, 2, {1, 2})));
    Tensor scale = register_buffer("scale", Tensor(1, 2, {3, 4}));
    Tensor forward(const Tensor& x) override { return (*inner)(x)*scale + shift; }
  };
  Block block;
  block.load_state_dict({{"inner.linear::weight", Tensor::eye(2)},
                         {"inner.linear::bias", Tensor(1, 2)},
                         {"shift", Tensor(1, 2, {5, 6})},
                         {"scale", Tensor(1, 2, {2, 2})}});
  CHECK(block(Tensor(1, 2, {1, 10})).data() == std::vector<float>{7, 26});
}

TEST_CASE("a function is a loss") {
  const FunctionLoss loss([](const Tensor& p, const Tensor& t) { return (p - t).abs().mean(); });
  const Tensor p(2, 1, {1, 5});
  const Tensor t(2, 1, {2, 2});
  const MeanAbsoluteError same;
  CHECK(loss(p, t).item() == 2.0);
  CHECK(loss.value_and_gradient(p, t).gradient.allclose(same.backward(p, t)));
  CHECK_THROWS_AS((void)loss.weighted(p, t, t), Unsupported);
  const FunctionLoss wrong([](const Tensor& q, const Tensor&) { return q; });
  CHECK_THROWS_AS((void)wrong(p, t), InvalidArgument);
  CHECK_THROWS_AS(FunctionLoss(nullptr), InvalidArgument);
}

TEST_CASE("a function of weights serves batches that have them") {
  const AnyLoss loss([](const Tensor& p, const Tensor& t, const Tensor& w) {
    return ((p - t) * (p - t) * w).sum() / w.sum();
  });
  const Tensor p(2, 1, {1, 5});
  const Tensor t(2, 1, {2, 2});
  const Tensor w(2, 1, {1, 3});
  const LossResult got = (*loss).weighted(p, t, w);
  const LossResult want = MeanSquaredError().weighted(p, t, w);
  CHECK(got.value.item() == doctest::Approx(want.value.item()));
  CHECK(got.gradient.allclose(want.gradient));
  CHECK((*loss)(p, t).item() == doctest::Approx(MeanSquaredError()(p, t).item()));
}

TEST_CASE("a module's state goes through a stream") {
  std::stringstream state;
  Linear from(2, 3);
  Linear to(2, 3);
  from.save(state);
  (void)to.load(state);
  CHECK(to.weight().data() == from.weight().data());
  std::ostringstream shown;
  shown << from;
  CHECK(shown.str() == from.repr());
}

TEST_CASE("layers share a parameter") {
  const auto encoder = std::make_shared<Linear>(2, 2, "a");
  const auto decoder = std::make_shared<Linear>(2, 2, "b", LinearOptions{.bias = false});
  decoder->share_parameter("b::weight", encoder->weight());
  Sequential both({encoder, decoder});
  CHECK(both.parameters().size() == 2);  // a weight, a bias
  both.load_state_dict({{"a::weight", Tensor(2, 2, {0, 1, 2, 0})}, {"a::bias", Tensor(1, 2)}});
  CHECK(both(Tensor(1, 2, {3, 5})).data() == std::vector<float>{6, 10});  // its square is 2
  PoincareMLR planes(2, 3);
  for (const auto& [name, own] : planes.named_parameters()) {
    const Parameter other(Tensor(own.rows(), own.cols()));
    planes.share_parameter(name, other);
    CHECK((planes.weight().is_same(other) || planes.offset().is_same(other)));
  }
  check_error(Errc::out_of_range, [&] { both.share_parameter("a::weight", encoder->weight()); });
  check_error(Errc::shape_mismatch,
              [&] { decoder->share_parameter("b::weight", Linear(2, 3).weight()); });
  check_error(Errc::curvature_mismatch,
              [&] { decoder->share_parameter("b::weight", PoincareEmbedding(2, 2).weight()); });
}

TEST_CASE("two integers in braces are two rows of an embedding") {
  nn::Embedding table(9, 2);
  CHECK(table({3, 7}).data() == table.weight().slice({3, 8, 4}, {}).data());
  nn::PoincareEmbedding points(9, 2);
  const std::int64_t child = 1;
  const std::int64_t parent = 2;
  CHECK(points.forward({child, parent}).data() == points.weight().slice({1, 3}, {}).data());
}
