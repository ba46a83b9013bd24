// One call's result fits the next call, and registering or moving loses nothing in silence.
#include <doctest/doctest.h>

#include <memory>
#include <sstream>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/lorentz.hpp"
#include "spiraltorch/nn/module_list.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/poincare_fc.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/kv_cache.hpp"
#include "spiraltorch/ops/sampling.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;

namespace {

struct SmallDecoder final : Module {
  SmallDecoder() {
    body->push_back(TransformerBlock(8, 2, {.causal = true}));
    body->push_back(LastTokenPooling());
    body->push_back(Linear(8, 10, {.bias = false}));
  }
  Tensor forward(const Tensor& x) override { return (*body)((*tokens)(x)); }

  std::shared_ptr<Embedding> tokens = register_module("tokens", std::make_shared<Embedding>(10, 8));
  std::shared_ptr<Sequential> body = register_module("body", sequential({}));
};

template <class Work>
std::vector<std::string> warnings_during(const Work& work) {
  std::vector<std::string> heard;
  const WarningScope scope([&](std::string_view message) { heard.emplace_back(message); });
  work();
  return heard;
}

template <class Layer>
void check_moved_from(Layer layer) {
  const auto taker = std::make_shared<Layer>(std::move(layer));
  // NOLINTNEXTLINE(bugprone-use-after-move)
  const ModulePtr left(std::shared_ptr<void>(), &layer);
  CAPTURE(taker->repr());
  const Tensor x = Tensor::ones(2, 4);
  std::ostringstream file;
  check_fails(Errc::invalid_value, {"moved from"}, [&] { (void)(*left)(x); });
  check_fails(Errc::invalid_value, {"moved from"}, [&] { left->save(file); });
  check_fails(Errc::invalid_value, {"moved from"}, [&] { (void)sequential({left}); });
  if (!taker->children().empty()) {
    check_fails(Errc::invalid_value, {"moved from"}, [&] { (void)left->forward(x); });
  }
}

}  // namespace

TEST_CASE("a cache takes shared models, sampled ids and the lengths of a batch") {
  const auto model = std::make_shared<SmallDecoder>();
  KVCache cache;
  const std::vector<std::int64_t> ids{1, 2, 3};
  const Tensor first = cache.forward(model, Tensor(3, 1, ids), Sequences{2, 1});
  const IndexTensor next = ops::sample_logits(first, {.temperature = 0});
  const Tensor second = cache.forward(*model, next, Sequences{1, 1});
  CHECK(cache.lengths() == std::vector<std::int64_t>{3, 2});
  CHECK(second.row(0).allclose((*model)(Tensor(1, 3, {1, 2, next.data()[0]})), 1e-4, 1e-5));
  CHECK(second.row(1).allclose((*model)(Tensor(1, 2, {3, next.data()[1]})), 1e-4, 1e-5));

  const ModulePtr null;
  check_error(Errc::invalid_value, [&] { (void)cache.forward(null, next); });
}

TEST_CASE("a moved cache keeps its tokens, and leaves an empty one") {
  static_assert(std::is_nothrow_move_constructible_v<KVCache>);
  MultiheadAttention layer(4, 1, true);
  const KVCache* active = nullptr;
  auto model = [&](const Tensor& x) {
    active = KVCache::active();
    return layer(x);
  };
  const Tensor x = Tensor::randn(3, 4, 0);
  KVCache cache;
  (void)cache.forward(model, x.slice({0, 2}, {}));

  KVCache moved = std::move(cache);
  CHECK(moved.forward(model, x.row(2)).allclose(layer(x, {3}).row(2), 1e-4, 1e-5));
  CHECK(active == &moved);
  CHECK(cache.lengths().empty());  // NOLINT(bugprone-use-after-move)
  (void)cache.forward(model, x);
  CHECK(active == &cache);
}

TEST_CASE("options may take the place of a layer's name") {
  const auto same = [](const Module& a, const Module& b) { CHECK(a.repr() == b.repr()); };
  const PoincareBall ball;
  CHECK(Linear(2, 2, {.bias = false}).repr() == "Linear(2, 2, name='linear', bias=False)");
  CHECK(LayerNorm(2, 1e-5, {.affine = false}).parameters().empty());
  CHECK(RMSNorm(2, {}, {.affine = false}).parameters().empty());
  CHECK_FALSE(HyperbolicGraphConv(2, 2, ball, {.bias = false}).bias());

  // The names are the usual ones.
  same(LayerNorm(2, 1e-5, LayerNormOptions{}), LayerNorm(2));
  same(RMSNorm(2, {}, RMSNormOptions{}), RMSNorm(2));
  same(PoincareLinear(2, 2, -1.0, {.gain = 1}), PoincareLinear(2, 2));
  same(PoincareMLR(2, 2, -1.0, {.gain = 1}), PoincareMLR(2, 2));
  same(PoincareFC(2, 2, -1.0, {.gain = 1}), PoincareFC(2, 2));
  same(PoincareBatchNorm(2, -1.0, {.momentum = 0.1}), PoincareBatchNorm(2));
  same(LorentzLinear(2, 2, -1.0, {.gain = 1}), LorentzLinear(2, 2));
  same(LorentzMLR(2, 2, -1.0, {.gain = 1}), LorentzMLR(2, 2));
  same(GraphConv(2, 2, {.bias = true}), GraphConv(2, 2));
  same(GraphAttention(2, 2, {.heads = 1}), GraphAttention(2, 2));
  same(HyperbolicGraphConv(2, 2, ball, {.relu = true}), HyperbolicGraphConv(2, 2));
  same(HyperbolicGraphAttention(2, 2, ball, {.relu = true}), HyperbolicGraphAttention(2, 2));

  // Braces without a member's name are the layer's name.
  CHECK(Linear(2, 2, {"named"}).name() == "named");
  CHECK(Linear(2, 2, {}).name().empty());
  const auto heard = warnings_during([] {
    (void)Linear(4, 4, {false});
    (void)LayerNorm(4, 1e-5, {true, false});
    (void)GraphConv(4, 4, {false});
  });
  REQUIRE(heard.size() == 3);
  CHECK(heard[0].find("{.bias = false}") != std::string::npos);
}

TEST_CASE(
    "a name that is registered twice is refused, unless the part is the same or is replaced") {
  SmallDecoder model;
  const Parameter gain(Tensor::ones(1, 1));
  const auto quiet = warnings_during([&] {
    model.register_module("tokens", model.tokens);
    model.register_parameter("gain", gain);
    model.register_parameter("gain", gain);
    model.replace_parameter("gain", Parameter(Tensor(1, 1)));
    model.replace_module("tokens", std::make_shared<Relu>());
    model.register_buffer("scale", Tensor(1, 1));
  });
  CHECK(quiet.empty());
  CHECK(model.children().at(0)->repr() == "Relu()");

  check_fails(Errc::invalid_value, {"'tokens' is registered twice"},
              [&] { model.register_module("tokens", Tanh()); });
  for (const char* name : {"gain", "body", "scale"}) {
    check_fails(Errc::invalid_value, {"registered twice"},
                [&] { model.register_parameter(name, gain); });
  }
  CHECK(model.children().at(0)->repr() == "Relu()");
}

TEST_CASE("a module that was moved from throws") {
  check_moved_from(Linear(4, 4));
  check_moved_from(Sequential({Relu()}));
  check_moved_from(Residual(Relu()));
  check_moved_from(Packed(Relu()));
  check_moved_from(TiedLinear(std::make_shared<Embedding>(3, 4)));
  check_moved_from(MultiheadAttention(4, 2));
  check_moved_from(GatedFeedForward(4, 2));
  check_moved_from(TransformerBlock(4, 2));
  check_moved_from(SinusoidalPositions(4, 4));
  check_moved_from(Lambda([](const Tensor& x) { return x; }));

  Sequential chain({Relu()});
  const ModuleList list({std::move(chain)});
  chain.push_back(Tanh());  // NOLINT(bugprone-use-after-move)
  CHECK(chain(Tensor::ones(1, 1)).item() == doctest::Approx(0.7615942));
}

TEST_CASE("a built-in layer computes with a replaced parameter, or refuses it") {
  const Tensor x = Tensor::randn(3, 4) * 0.1;
  const std::vector<ModulePtr> layers =
      modules_of({Linear(4, 4), LayerNorm(4), RMSNorm(4), PoincareLinear(4, 4), PoincareMLR(4, 4),
                  PoincareFC(4, 4), PoincareBatchNorm(4)});
  for (const ModulePtr& layer : layers) {
    CAPTURE(layer->repr());
    layer->eval();
    for (const auto& [name, before] : layer->named_parameters()) {
      const std::string own = name;
      const Tensor values = Tensor::randn(before.rows(), before.cols()) * 0.1;
      const std::vector<float> former = (*layer)(x).data();
      layer->replace_parameter(own, Parameter(values, before.manifold()));
      std::stringstream file;
      layer->save(file);
      CHECK((*layer)(x).data() != former);
      CHECK((*layer)(x).data() == (*nn::open(file))(x).data());

      const Parameter wider(Tensor(before.rows(), before.cols() + 1), before.manifold());
      check_error(Errc::shape_mismatch, [&] { layer->replace_parameter(own, wider); });
      check_error(Errc::unsupported, [&] { layer->replace_module(own, std::make_shared<Relu>()); });
      check_error(Errc::unsupported, [&] { layer->unregister(own); });
    }
  }
}

TEST_CASE("a layer computes with a replaced part, and refuses to lose one") {
  const Tensor x = Tensor::randn(3, 4);
  const auto layer = std::make_shared<Linear>(4, 4);
  Residual residual(std::make_shared<Relu>());
  residual.replace_module("module", layer);
  CHECK(residual(x).data() == (x + (*layer)(x)).data());

  TiedLinear tied(std::make_shared<Embedding>(5, 4));
  check_error(Errc::unsupported, [&] { tied.replace_module("embedding", layer); });

  const std::vector<ModulePtr> composites =
      modules_of({TransformerBlock(4, 2), MultiheadAttention(4, 2), GatedFeedForward(4, 8),
                  TiedLinear(std::make_shared<Embedding>(5, 4))});
  for (const ModulePtr& composite : composites) {
    const std::vector<ModulePtr> parts = composite->children();
    for (const auto& [path, part] : composite->named_descendants()) {
      const std::string name = path.substr(0, path.find('.'));
      check_error(Errc::unsupported, [&] { composite->unregister(name); });
    }
    CHECK(composite->children() == parts);
  }
}

TEST_CASE("a layer with a mode refuses forward after a move, since eval no longer reaches it") {
  const auto check = [](auto layer) {
    const Sequential owner({std::move(layer)});
    // NOLINTNEXTLINE(bugprone-use-after-move)
    check_fails(Errc::invalid_value, {"moved from"}, [&] { (void)layer.forward(Tensor(2, 4)); });
  };
  check(Dropout(0.5));
  check(PoincareBatchNorm(4, -1.0));
}

TEST_CASE("two rows in braces may differ in type, and elements and masks are operands") {
  enum Relative : std::uint8_t { kChild = 3, kParent = 7 };
  const std::int64_t child = 3;
  Embedding table(9, 4);
  const std::vector<float> expected = table.forward(IndexTensor{3, 7}).data();
  CHECK(table.forward({child, 7}).data() == expected);
  CHECK(table({kChild, kParent}).data() == expected);
  CHECK(table({child, child + 4}).data() == expected);
  CHECK(PoincareEmbedding(9, 4)({child, 7}).sizes() == Sizes{1, 2, 4});

  Tensor x(1, 3, {2, -1, 2});
  CHECK((x == x(0, 2)).to_tensor().data() == std::vector<float>{1, 0, 1});
  x *= x > 0;
  CHECK(x.data() == std::vector<float>{2, 0, 2});
}
