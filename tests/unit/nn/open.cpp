// tests/python/nn/test_nn_open.py opens every layer with every setting. This is what only C++ has.
#include "spiraltorch/nn/open.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <sstream>

#include "check_error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/manifold_map.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/skip_init.hpp"
#include "spiraltorch/nn/transformer.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;

namespace {

template <int kFactor>
struct Multiplied final : Module {
  Tensor forward(const Tensor& x) override { return x * kFactor; }
};

std::shared_ptr<Sequential> tied_model() {
  const auto tokens = std::make_shared<Embedding>(6, 4, "embedding", 0.1);
  return sequential({tokens, TransformerBlock(4, 2),
                     sequential({ManifoldMap(PoincareBall(), "expmap0"), PoincareBatchNorm(4)}),
                     Dropout(), TiedLinear(tokens)});
}

}  // namespace

TEST_CASE("a model is opened from a stream, in evaluation mode") {
  const auto model = tied_model();
  std::stringstream file;
  model->save(file);
  const ModulePtr opened = nn::open(file);
  model->eval();
  const Tensor ids(1, 3, {1, 2, 5});
  CHECK((*opened)(ids).data() == (*model)(ids).data());
}

TEST_CASE("a deep copy has the state of its original, and shares nothing with it") {
  const auto model = tied_model();
  const Tensor ids(1, 3, {1, 2, 5});
  (void)(*model)(ids);  // changes the running statistics
  (*model)[1]->requires_grad_(false);
  (*model)[2]->eval();
  (*model)[3]->eval();
  model->set_metadata("vocabulary", "abcdef");

  const std::uint64_t block = rng_state().block;
  const std::shared_ptr<Sequential> copy = deep_copy(model);
  CHECK(rng_state().block == block);
  CHECK(copy->repr() == model->repr());
  CHECK(copy->metadata() == model->metadata());
  CHECK((copy->training() && !(*copy)[3]->training()));
  CHECK((copy->parameters()[0].requires_grad() && !copy->parameters()[1].requires_grad()));
  CHECK((*copy)[4]->children().at(0) == (*copy)[0]);
  const std::vector<float> before = (*model)(ids).data();
  CHECK((*copy)(ids).data() == before);

  StateDict halved = copy->state_dict();
  std::erase_if(halved, [](const auto& entry) { return entry.first.ends_with("::curvature"); });
  for (auto& [name, value] : halved) value *= 0.5;
  copy->load_state_dict(halved);
  CHECK((*copy)(ids).data() != before);
  CHECK((*model)(ids).data() == before);
}

TEST_CASE("a deep copy of a layer without values has none") {
  const SkipInit skip;
  const std::shared_ptr<Linear> copy = deep_copy(Linear(2, 2));
  check_fails(Errc::invalid_value, {"linear::weight"}, [&] { (void)copy->state_dict(); });
}

TEST_CASE("a class or a function of the user's is named, with the remedy") {
  const auto with_class = sequential({Linear(2, 2), Residual(Multiplied<2>())});
  const auto with_function = sequential({[](const Tensor& x) { return x; }});
  for (const auto& model : {with_class, with_function}) {
    const std::string name = model == with_class ? "Multiplied '1.module'" : "Lambda '0'";
    std::stringstream file;
    model->save(file);
    check_fails(Errc::unsupported, {name, "load"}, [&] { (void)nn::open(file); });
    check_fails(Errc::unsupported, {name, "load_state_dict"}, [&] { (void)deep_copy(model); });
  }
  check_error(Errc::invalid_value, [] { (void)deep_copy(ModulePtr()); });

  Linear changed(2, 2);
  changed.register_module("extra", Dropout());
  check_fails(Errc::unsupported, {"Linear"}, [&] { (void)deep_copy(changed); });
}
