// Whole fits through a session on a GPU.
#include "conformance.hpp"
#include "spiraltorch/spiraltorch.hpp"
#include "temporary.hpp"

namespace {

// Trains on Fisher's irises with tapes, dropout and a metric, and returns the held-out results.
spiraltorch::EvalStats fit_irises(spiraltorch::DeviceId device) {
  namespace st = spiraltorch;
  st::manual_seed(0);
  const auto table = st::dataset::from_table(source_file("examples/iris.csv"), "species");
  const auto [train, held_out] = table.holdout(0.3);
  const st::SpiralSession session({.device = st::to_text(device)});
  const auto model = session.prepare_module(
      st::nn::sequential({st::nn::Linear(4, 16), st::nn::Tanh(), st::nn::Dropout(0.1),
                          st::nn::Linear(16, 3, "head")}));
  const auto trainer = session.trainer();
  (void)trainer->fit(model, st::nn::CrossEntropy(), train.shuffle(0).batched(16), 15, {},
                     {.progress = {}, .metrics = {"accuracy"}});
  CHECK(model->parameters().front().device() == device);
  return trainer->evaluate(model, st::nn::CrossEntropy(), held_out.batched(16), {"accuracy"});
}

}  // namespace

TEST_CASE("training: a session learns the irises as on the CPU") {
  if (!conformance::adapter_here()) return;
  const spiraltorch::EvalStats got = fit_irises(conformance::kGpu);
  CHECK(got.metrics.front().second > 0.85);  // the most frequent class has 1/3
  CHECK(got.mean_loss == doctest::Approx(fit_irises(conformance::kCpu).mean_loss).epsilon(1e-3));
}
