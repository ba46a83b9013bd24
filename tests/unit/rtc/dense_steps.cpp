// Whole training steps in one launch, against the CPU's steps by single operations.
#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <sstream>
#include <stdexcept>

#include "check_error.hpp"
#include "runtime/dense_training.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/train/trainer.hpp"

using namespace spiraltorch;

namespace {

constexpr DeviceId kGpu{DeviceType::cuda, 0};
using Counts = std::vector<std::size_t>;
using MakeOptimizer = std::function<std::shared_ptr<optim::Optimizer>(std::vector<nn::Parameter>)>;

std::size_t batches_sent = 0;

// The steps that each launch has taken since the last call.
Counts launches() {
  static Counts seen;
  REQUIRE(device_status(kGpu).available);
  static const dense::Trainer own = offer_of<dense::Trainer>(kGpu.type);
  const auto counted = [](const dense::Training& training) {
    batches_sent += training.batches.size();
    auto taken = own.train(training);
    seen.push_back(taken.size());
    return taken;
  };
  offer_of<dense::Trainer>(kGpu.type) = {own.serves, counted};
  return std::exchange(seen, {});
}

template <class Rule, class Options>
MakeOptimizer rule(Options options) {
  return [options](const auto& all) { return std::make_shared<Rule>(all, options); };
}

struct Network {
  std::vector<std::int64_t> widths{6, 9, 3};
  std::string activations = "r-";  // relu, tanh, sigmoid or none
  std::int64_t rows = 7;
  dense::Loss loss = dense::Loss::classes;
  MakeOptimizer optimizer = rule<optim::Adam>(optim::AdamOptions{.lr = 0.01, .eps = 1e-3});
  std::optional<double> clip_norm{};
  bool bias = true;

  [[nodiscard]] Batch batch(std::uint64_t seed, std::int64_t count) const {
    Batch out{Tensor::randn(count, widths.front(), seed),
              Tensor::randn(count, widths.back(), ~seed)};
    if (loss == dense::Loss::probabilities) out.target = ops::softmax(out.target);
    if (loss != dense::Loss::classes) return out;
    std::vector<float> classes(static_cast<std::size_t>(count));
    for (float& k : classes)
      k = static_cast<float>(++seed * 7 % static_cast<std::uint64_t>(widths.back()));
    return {out.input, Tensor(count, 1, classes)};
  }
  // Three full ones, the second on `device`, and a shorter one.
  [[nodiscard]] std::vector<Batch> batches(DeviceId device = kGpu) const {
    const Batch second = batch(2, rows);
    return {batch(1, rows),
            {second.input.to(device), second.target.to(device)},
            batch(3, rows),
            batch(4, rows - 1)};
  }
  [[nodiscard]] nn::ModulePtr model(DeviceId device) const {
    manual_seed(5);
    auto all = std::make_shared<nn::Sequential>(std::vector<nn::ModulePtr>{});
    for (std::size_t l = 0; l < activations.size(); ++l) {
      all->append(std::make_shared<nn::Linear>(widths[l], widths[l + 1], "l",
                                               nn::LinearOptions{.bias = bias}));
      if (activations[l] == 'r') all->append(std::make_shared<nn::Relu>());
      if (activations[l] == 't') all->append(std::make_shared<nn::Tanh>());
      if (activations[l] == 's') all->append(std::make_shared<nn::Sigmoid>());
    }
    for (nn::Parameter& p : all->parameters()) p.move_to(device);
    return all;
  }
};

struct Run {
  dense::Loss loss;
  nn::ModulePtr model;
  ModuleTrainer trainer;

  Run(const Network& network, DeviceId device, std::int64_t at_once = 1,
      const std::shared_ptr<optim::Scheduler>& scheduler = {})
      : loss(network.loss),
        model(network.model(device)),
        trainer({.fallback_learning_rate = 0.5,
                 .optimizer = network.optimizer ? network.optimizer(model->parameters()) : nullptr,
                 .scheduler = scheduler,
                 .clip_norm = network.clip_norm}) {
    trainer.set_batches_at_once(at_once);
    (void)launches();
  }
  EpochStats epoch(const EpochSource& batches) {
    if (loss == dense::Loss::squares)
      return trainer.train_epoch(model, nn::MeanSquaredError(), batches);
    return trainer.train_epoch(model, nn::CrossEntropy(), batches);
  }
  // Parameters, then moments.
  [[nodiscard]] std::vector<std::vector<float>> state() const {
    std::vector<std::vector<float>> all;
    for (const nn::Parameter& p : model->parameters()) all.push_back(p.data());
    if (trainer.optimizer() == nullptr) return all;
    const optim::OptimizerState own = trainer.optimizer()->state();
    all.push_back({static_cast<float>(own.step)});
    for (const auto& slots : own.slots) {
      for (const auto& [name, value] : slots) all.push_back(value.data());
    }
    return all;
  }
};

void check_close(const Run& on_gpu, const Run& cpu) {
  const auto got = on_gpu.state(), wanted = cpu.state();
  REQUIRE(got.size() == wanted.size());
  for (std::size_t t = 0; t < got.size(); ++t) {
    double error = 0, size = 0;
    for (std::size_t i = 0; i < got[t].size(); ++i) {
      error += std::pow(got[t][i] - wanted[t][i], 2);
      size += std::pow(wanted[t][i], 2);
    }
    CAPTURE(t);
    CHECK(std::sqrt(error) <= 1e-5 * std::sqrt(size));
  }
}

void check_network(const Network& network) {
  Run cpu(network, {}), single(network, kGpu), several(network, kGpu, 8);
  const EpochStats wanted = cpu.epoch(network.batches({}));
  const EpochStats got = several.epoch(network.batches());
  CHECK(launches() == Counts{3, 1});
  CHECK(got.samples == wanted.samples);
  CHECK(got.mean_loss / wanted.mean_loss == doctest::Approx(1).epsilon(2e-6));
  CHECK(got.grad_norm / wanted.grad_norm == doctest::Approx(1).epsilon(2e-6));
  check_close(several, cpu);
  CHECK(single.epoch(network.batches()).total_loss == got.total_loss);
  CHECK(launches() == Counts{1, 1, 1, 1});
  CHECK(single.state() == several.state());
}

}  // namespace

TEST_CASE("dense steps: layers in shared memory") {
  check_network({});
  check_network({{1, 1}, "-", 3, dense::Loss::squares, nullptr});
  check_network({{8, 33, 20, 37},
                 "ts-",
                 51,
                 dense::Loss::probabilities,
                 rule<optim::AdamW>(
                     optim::AdamWOptions{.lr = 0.01, .beta2 = 0.5, .eps = 1e-3, .amsgrad = true}),
                 0.05});
}

TEST_CASE("dense steps: layers in tiles") {
  const auto heavy = [](bool nesterov) {
    return rule<optim::SGD>(optim::SgdOptions{0.5, 0.9, 0.01, nesterov});
  };
  check_network({{133, 130, 101, 5}, "trs", 70, dense::Loss::squares, heavy(true)});
  check_network({{260, 60, 256}, "t-", 20, dense::Loss::classes, heavy(false), 100.0, false});
  check_network({{700, 18}, "-", 15, dense::Loss::squares, nullptr});
  if (std::getenv("FAKE_GPU_UNITS") != nullptr) return;
  check_network({{784, 512, 10}, "t-", 256, dense::Loss::classes});
  check_network({{100, 300, 300, 7}, "tt-", 3000, dense::Loss::squares, heavy(false), 0.01});
}

TEST_CASE("dense steps: an eps below float32 divides no zero by zero") {
  const Network network{.optimizer = rule<optim::Adam>(optim::AdamOptions{.eps = 1e-50})};
  for (const bool by_operations : {false, true}) {
    Run run(network, kGpu);
    run.model->parameters().back().requires_grad_(!by_operations);
    const std::vector<float> before = run.state().front();
    run.epoch({Batch{Tensor(7, 6), Tensor(7, 1)}});  // no gradient for the first weights
    CHECK(run.state().front() == before);
  }
}

TEST_CASE("dense steps: a bad batch is named, and those before it count") {
  const Network network;
  const Batch good = network.batch(1, 7);
  Run before(network, kGpu);
  before.epoch({good});
  const auto check_refused = [&](const Batch& bad, Errc code, const std::string& words) {
    for (const std::int64_t at_once : {2, 8}) {
      Run run(network, kGpu, at_once);
      check_fails(code, {words}, [&] { run.epoch({good, bad, good, good}); });
      CHECK(run.trainer.last_stats()->batches == 1);
      CHECK(run.state() == before.state());
    }
  };
  check_refused({Tensor(7, 6, std::vector<float>(42, NAN)), good.target}, Errc::non_finite,
                "batch 1");
  check_refused({good.input, good.target.scale(0.5)}, Errc::invalid_value, "expected a class");
  check_refused({good.input, good.target.scale(3)}, Errc::invalid_value, "expected a class");
  check_refused({Tensor(7, 5), good.target}, Errc::shape_mismatch, "Linear");
}

TEST_CASE("dense steps: a source that fills one tensor again and again") {
  const Network network;
  const auto source = [&](DeviceId device) {
    return EpochSource([&, device] {
      return NextBatch([x = Tensor(7, 6).to(device), more = network.batch(1, 7),
                        left = 3]() mutable -> std::optional<Batch> {
        if (left-- == 0) throw std::range_error("the source's own");
        x += more.input.to(x.device());
        return Batch{x, more.target};
      });
    });
  };
  Run single(network, kGpu), several(network, kGpu, 8);
  CHECK_THROWS_AS(single.epoch(source(kGpu)), std::range_error);
  CHECK_THROWS_AS(several.epoch(source({})), std::range_error);
  CHECK(several.trainer.step() == 3);
  CHECK(several.state() == single.state());
  check_error(Errc::graph, [&] { several.epoch(source(kGpu)); });
  check_error(Errc::invalid_value, [&] { several.trainer.set_batches_at_once(0); });
}

TEST_CASE("dense steps: an interrupted epoch resumes to the same bits") {
  const Network network;
  Run whole(network, kGpu, 8), first(network, kGpu, 2), second(network, kGpu, 3);
  whole.epoch(network.batches());
  first.trainer.set_interrupt_check([&] {
    if (first.trainer.step() > 0) throw std::range_error("enough");
  });
  CHECK_THROWS_AS(first.epoch(network.batches()), std::range_error);
  CHECK(first.trainer.step() == 2);
  first.trainer.set_interrupt_check({});
  std::stringstream retained;
  first.trainer.checkpoint(retained);
  second.trainer.resume(retained, second.model);
  CHECK(second.epoch(network.batches()).total_loss == whole.trainer.last_stats()->total_loss);
  CHECK(second.state() == whole.state());
}

TEST_CASE("dense steps: rates of single steps and frozen parameters are heeded") {
  const Network network;
  const auto halving = [] {
    return std::make_shared<optim::StepLR>(1, 0.5, optim::Interval::step);
  };
  Run cpu(network, {}, 8, halving()), on_gpu(network, kGpu, 8, halving());
  for (Run* run : {&cpu, &on_gpu}) {
    run->trainer.fit(run->model, nn::CrossEntropy(), network.batches({}), 1, {}, {.progress = {}});
    run->model->parameters().front().requires_grad_(false);
    run->epoch(network.batches({}));
  }
  CHECK(launches() == Counts{1, 1, 1, 1});
  check_close(on_gpu, cpu);
}

TEST_CASE("process: a GPU that cannot run all workgroups at once" * doctest::skip()) {
  setenv("FAKE_GPU_FAIL", "cuLaunchCooperativeKernel:720", 1);
  const Network network;
  Run cpu(network, {}), on_gpu(network, kGpu, 8);
  for (Run* run : {&cpu, &on_gpu}) run->epoch(network.batches({}));
  CHECK(launches() == Counts{0, 0, 0, 0});
  CHECK(batches_sent == 3 + 1 + 1 + 1);
  check_close(on_gpu, cpu);
}
