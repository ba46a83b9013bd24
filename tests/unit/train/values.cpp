#include <cmath>
#include <type_traits>

#include "check_error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/optim/clip.hpp"
#include "support.hpp"

using namespace train_test;

TEST_CASE("a trainer takes an optimiser and a schedule as values or shared") {
  const auto weight_after = [](const TrainerOptions& options, const nn::ModulePtr& line) {
    ModuleTrainer trainer(options);
    const std::vector<Batch> data{{Tensor(1, 1, {1}), Tensor(1, 1, {0})}};
    (void)trainer.fit(line, nn::MeanSquaredError(), data, 2, {}, {.progress = {}});
    return line->parameters()[0].item();
  };
  const auto line = [] {
    auto out = std::make_shared<nn::Linear>(1, 1, "line", nn::LinearOptions{.bias = false});
    out->load_state_dict({{"line::weight", Tensor(1, 1, {1})}});
    return out;
  };
  // The gradient is 2w: w = 1 - .25·2 = .5, then the rate is .25·.5 and w = .5 - .125·1.
  const auto one = line();
  CHECK(weight_after({.optimizer = optim::SGD(one->parameters(), {.lr = 0.25}),
                      .scheduler = optim::StepLR(1, 0.5)},
                     one) == 0.375);
  const auto other = line();
  CHECK(weight_after({.optimizer = std::make_shared<optim::SGD>(other->parameters(),
                                                                optim::SgdOptions{.lr = 0.25}),
                      .scheduler = std::make_unique<optim::StepLR>(1, 0.5)},
                     other) == 0.375);
  CHECK(TrainerOptions{.optimizer = nullptr}.optimizer == nullptr);
  static_assert(!std::is_copy_constructible_v<optim::SGD>);
}

TEST_CASE("a moved optimiser keeps its momentum") {
  nn::Parameter w(Tensor(1, 1, {0}));
  optim::SGD first({w}, {.lr = 1.0, .momentum = 0.5});
  w.set_grad(Tensor(1, 1, {1}));
  first.step();
  const Shared<optim::Optimizer> second = std::move(first);
  w.set_grad(Tensor(1, 1, {0}));
  second->step();
  CHECK(w.item() == -1.5);
  CHECK(second->state().step == 2);
}

TEST_CASE("a warm-up is followed by a schedule given as a value") {
  const optim::WarmupLR warm(2, 0.0, optim::StepLR(1, 0.5));
  CHECK(warm.factor_at(0) == 0.5);
  CHECK(warm.factor_at(3) == 0.5);
}

TEST_CASE("metrics by name stand beside those of one's own") {
  const Metrics both{"accuracy", metric_of("rows", [](const Tensor& p, const Tensor&) {
                       return static_cast<double>(p.rows());
                     })};
  REQUIRE(both.size() == 2);
  CHECK(both[0]->name() == "accuracy");
  CHECK(both[1]->name() == "rows");
  check_error(Errc::invalid_value, [] { (void)Metrics{"correctness"}; });
}

TEST_CASE("gradients of what a module returns are clipped") {
  nn::Linear line(1, 1);
  for (nn::Parameter& p : line.parameters()) p.set_grad(Tensor(1, 1, {3}));
  CHECK(optim::clip_grad_norm_(line.parameters(), 1.0) == doctest::Approx(std::sqrt(18.0)));
  CHECK(line.weight().grad()->item() == doctest::Approx(1 / std::sqrt(2.0)));
}

TEST_CASE("options that are used again with a new optimiser warn of their advanced scheduler") {
  const auto line = std::make_shared<nn::Linear>(1, 1);
  const std::vector<Batch> data{{Tensor(1, 1, {1}), Tensor(1, 1, {0})}};
  TrainerOptions options{.optimizer = optim::SGD(line->parameters()),
                         .scheduler = optim::StepLR(1, 0.5)};
  (void)ModuleTrainer(options).fit(line, nn::MeanSquaredError(), data, 2, {}, {.progress = {}});

  std::string heard;
  const WarningScope scope([&](std::string_view message) { heard += message; });
  const ModuleTrainer continued(options);
  CHECK(heard.empty());

  options.optimizer = optim::SGD(line->parameters());
  const ModuleTrainer other(options);
  CHECK(heard.find("starts at 0.25 times the learning rate") != std::string::npos);
}
