#include <doctest/doctest.h>

#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/progress.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/train/trainer.hpp"

using namespace spiraltorch;

namespace {

const FitOptions kSilent{.progress = {}};

std::vector<std::pair<Tensor, Tensor>> line_of_pairs() {
  std::vector<std::pair<Tensor, Tensor>> out;
  for (int i = 0; i < 8; ++i) out.emplace_back(Tensor(1, 1, {i / 8.0}), Tensor(1, 1, {i / 4.0}));
  return out;
}

}  // namespace

TEST_CASE("a function is a loss, and pairs in a list are batches") {
  const auto batches = line_of_pairs();
  const auto train = [&](const nn::AnyLoss& loss) {
    const auto model = nn::sequential({nn::Linear(1, 1, "line", {.init = nn::Init::zeros})});
    ModuleTrainer trainer({.fallback_learning_rate = 0.5});
    const History history = trainer.fit(model, loss, batches, 40, {}, kSilent);
    CHECK(history.epochs.size() == 40);
    CHECK(history.epochs.front().train.batches == 8);
    return (*model)(Tensor(1, 1, {1})).item();
  };
  const double got = train([](const Tensor& p, const Tensor& t) { return (p - t).pow(2).mean(); });
  CHECK(got == doctest::Approx(2.0).epsilon(0.01));
  CHECK(got == doctest::Approx(train(nn::MeanSquaredError())));
}

TEST_CASE("a loader is a range, each pass its next epoch") {
  const auto loader =
      dataset::from_tensors(Tensor(4, 1, {0, 1, 2, 3}), Tensor(4, 1)).batched(2).shuffle(1);
  CHECK(loader.num_samples() == 4);
  double sum = 0.0;
  int batches = 0;
  for (const auto& [input, target] : loader) {
    sum += input.sum().item();
    ++batches;
  }
  CHECK(sum == 6.0);
  CHECK(batches == 2);
  CHECK(loader.epoch() == 1);
  auto other = loader;
  const auto moved = std::move(other);
  CHECK(other.num_samples() == 4);  // NOLINT(bugprone-use-after-move)
}

TEST_CASE("tables and lines come from streams") {
  std::istringstream csv("a,b,c\n1,2,3\n4,5,6\n");
  const auto loader = dataset::from_csv(csv, {"a", "b"}, "c");
  for (int epoch = 0; epoch < 2; ++epoch) {
    const auto batch = loader.batched(2).at_epoch(epoch).next();
    CHECK(batch->input.data() == std::vector<float>{1, 2, 4, 5});
    CHECK(batch->target.data() == std::vector<float>{3, 6});
  }
  std::istringstream lines(R"({"input": [1, 2], "target": 3})");
  CHECK(dataset::from_jsonl(lines).num_samples() == 1);
}

TEST_CASE("a checkpoint goes through a stream") {
  const auto batches = line_of_pairs();
  const auto model = nn::sequential({nn::Linear(1, 1)});
  ModuleTrainer trainer;
  (void)trainer.fit(model, nn::MeanSquaredError(), batches, 1, {}, kSilent);
  std::stringstream file;
  trainer.checkpoint(file);
  const auto fresh = nn::sequential({nn::Linear(1, 1)});
  ModuleTrainer next;
  next.resume(file, fresh);
  CHECK(next.epoch() == 1);
  CHECK(fresh->parameters()[0].data() == model->parameters()[0].data());
}

TEST_CASE("fit reports its progress, and the callback can end it") {
  const auto loader = dataset::from_tensors(Tensor(6, 1), Tensor(6, 1)).map([](Sample s) {
    std::this_thread::sleep_for(std::chrono::milliseconds(6));
    return s;
  });
  const auto model = nn::sequential({nn::Linear(1, 1)});
  ModuleTrainer trainer;
  std::int64_t seen = 0;
  const auto stop = [&](const CallProgress& p) {
    CHECK(p.call == "fit");
    CHECK(p.total == 60);
    seen = p.done;
    if (p.done >= 9) throw Interrupted();
  };
  const ProgressScope scope(stop, std::chrono::milliseconds(1));
  CHECK_THROWS_AS((void)trainer.fit(model, nn::MeanSquaredError(), loader, 10, {}, kSilent),
                  Interrupted);
  CHECK(seen >= 9);
  CHECK(trainer.last_history().epochs.size() == 1);
}
