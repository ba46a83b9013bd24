#include "spiraltorch/train/stats.hpp"

#include <thread>

#include "support.hpp"
#include "time_left.hpp"

using namespace train_test;

namespace {

// Says the mean of the targets, whatever is predicted.
struct TargetMean final : nn::Loss {
  [[nodiscard]] Tensor forward(const Tensor& p, const Tensor& target) const override {
    return p.sub(p.detach()).sum() + target.mean();
  }
  [[nodiscard]] std::string repr() const override { return "TargetMean()"; }
};

}  // namespace

TEST_CASE("an evaluation's mean loss is over rows, its average loss over batches") {
  const Tensor targets(5, 1, {1, 1, 2, 2, 9});  // batches of 2, 2 and 1 rows: losses 1, 2, 9
  const DataLoader loader = dataset::from_tensors(Tensor(5, 1), targets).batched(2);
  ModuleTrainer trainer({.device = "cpu"});
  const EvalStats stats =
      trainer.evaluate(std::make_shared<nn::Linear>(1, 1), TargetMean(), loader);
  CHECK(stats.batches == 3);
  CHECK(stats.samples == 5);
  CHECK(stats.average_loss == doctest::Approx(4));
  CHECK(stats.mean_loss == doctest::Approx(3));
}

TEST_CASE("an epoch's samples a second") {
  ModuleTrainer trainer({.device = "cpu"});
  const EpochStats stats = trainer.train_epoch(mixed_model(), nn::CrossEntropy(), samples());
  CHECK(stats.samples_per_second * stats.seconds == doctest::Approx(20));
}

TEST_CASE("fit estimates the remaining time, also with one batch an epoch") {
  for (const std::int64_t rows : {6, 20}) {
    CAPTURE(rows);
    const DataLoader loader = samples().batched(rows);
    const auto batches = static_cast<double>(*loader.num_batches());
    const auto model = mixed_model();
    ModuleTrainer trainer({.device = "cpu"});
    TimeLeft time;
    double last = -1;
    FitOptions options;
    options.progress = [&](const ProgressEvent& e) {
      const double done = static_cast<double>(e.epoch) * batches + static_cast<double>(e.batch);
      REQUIRE(e.seconds_left);
      last = *e.seconds_left;
      time.check(last, done, 8 * batches - done);
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    };
    (void)trainer.fit(model, nn::CrossEntropy(), loader, 8, {}, options);
    CHECK(last == 0);
  }
}

TEST_CASE("the energy of all bands together") {
  CHECK(BandEnergy{4, 5, 0.5}.l1() == 9.5);
  CHECK(BandEnergy{}.l1() == 0);
}
