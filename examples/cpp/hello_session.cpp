// Averages two probability distributions, then fits a line to data with outliers.
//
// Expected output:
//   hiking 25%, cinema 50%, reading 25%
//   3.00·volts -1.00
#include <cstdio>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;

namespace {

// The barycenter of two distributions is their normalised geometric mean. A tape moves uniform
// weights to it in small steps.
void share_a_day(const st::SpiralSession& session) {
  const st::ZSpaceBarycenter middle = session.barycenter(
      {st::Tensor(1, 3, {0.6, 0.35, 0.05}), st::Tensor(1, 3, {0.05, 0.35, 0.6})}, {}, 0.0);
  st::Tensor weights = st::Tensor::full(1, 3, 1.0 / 3);
  st::Hypergrad tape = session.hypergrad(1, 3);
  for (int i = 0; i < 300; ++i) {
    session.align_hypergrad(tape, middle);
    tape.apply(weights);
  }
  const st::Tensor shares = weights * 100;
  std::printf("geometric mean: hiking %.0f%%, cinema %.0f%%, reading %.0f%%\n", shares(0, 0),
              shares(0, 1), shares(0, 2));
}

// The sensor gives 3·volts - 1, but above 1 volt every fifth reading fails. The roundtable is a
// trimmed loss: it leaves out the ten samples of each batch that fit worst.
void learn_a_sensor(const st::SpiralSession& session) {
  const auto reading = [](std::int64_t i) {
    const double volts = static_cast<double>(i) / 100;
    const double read = i > 100 && i % 5 == 0 ? -4 : 3 * volts - 1;
    return st::Sample{st::Tensor(1, 1, {volts}), st::Tensor(1, 1, {read})};
  };
  const auto loader = st::dataset::from_fn(200, reading).shuffle(0xC0FFEE).batched(50);
  const auto line = session.prepare_module(std::make_shared<st::nn::Linear>(1, 1));
  const auto trainer = session.trainer();
  const st::RoundtableSchedule schedule = session.roundtable(
      50, 1, {.top_k = 10, .weights = st::BandWeights{0, 1, 1}, .by = st::BandBy::row});
  for (int epoch = 0; epoch < 400; ++epoch) {
    trainer->train_epoch(line, st::nn::MeanSquaredError(), loader, &schedule);
  }
  const auto law = line->parameters();
  std::printf("line fitted with a trimmed loss: %.2f·volts %+.2f\n", law[0].item(), law[1].item());
}

}  // namespace

int main() {
  try {
    const st::SpiralSession session({.seed = 0});
    share_a_day(session);
    learn_a_sensor(session);
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "%s\n", error.what());
    return 1;
  }
}
