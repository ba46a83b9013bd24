// Tapes beside other threads, and their copies.
#include <atomic>
#include <cmath>
#include <memory>
#include <sstream>
#include <thread>
#include <vector>

#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/session/spiral_session.hpp"
#include "support.hpp"

using namespace train_test;

namespace {

nn::ModulePtr table_and_head() {
  manual_seed(0);
  return nn::sequential({nn::PoincareEmbedding(200, 4), nn::PoincareMLR(4, 2)});
}

std::vector<Batch> rows_of_table(double target) {
  std::vector<Batch> batches;
  for (int first = 0; first < 200; first += 8) {
    const Tensor rows = Tensor::from_fn(8, 1, [=](auto i, auto) { return first + i; });
    batches.push_back({rows, Tensor::full(8, 2, target)});
  }
  return batches;
}

}  // namespace

TEST_CASE("other threads may read and copy a tape while one trains") {
  for (const bool clips : {false, true}) {
    const auto train = [clips](const nn::ModulePtr& model) {
      ModuleTrainer trainer({.device = "cpu",
                             .scheduler = optim::CosineLR(8),
                             .clip_norm = clips ? std::optional(0.01) : std::nullopt});
      (void)trainer.fit(model, nn::MeanSquaredError(), rows_of_table(1), 8, {}, {.progress = {}});
    };
    const SpiralSession session({.device = "cpu"});
    const auto alone = session.prepare_module(table_and_head());
    const auto watched = session.prepare_module(table_and_head());
    train(alone);

    // The table's tape holds rows, and the head's hold matrices.
    std::atomic<bool> has_ended{false};
    std::atomic<int> bad_reads{0};
    const auto watch = [&, parameters = watched->parameters()] {
      do {
        for (const nn::Parameter& parameter : parameters) {
          const Hypergrad& tape = *parameter.tape();
          const Hypergrad copy = tape;
          const bool is_right = std::isfinite(parameter.grad()->squared_l2_norm()) &&
                                std::ssize(tape.gradient()) == parameter.size() &&
                                copy.buffer().shape() == parameter.shape() &&
                                tape.step_count() >= copy.step_count() &&
                                tape.learning_rate() <= tape.base_rate();
          bad_reads += is_right ? 0 : 1;
        }
      } while (!has_ended);
    };
    std::thread first(watch), second(watch);
    CHECK_NOTHROW(train(watched));
    has_ended = true;
    first.join();
    second.join();
    CHECK(bad_reads == 0);
    CHECK(watched->parameters()[0].detach().allclose(alone->parameters()[0].detach()));
  }
}

TEST_CASE("a copy of a tape owns its gradient, and a reference to the buffer follows the tape") {
  nn::Parameter weight(Tensor(1, 2));
  weight.attach_tape(std::make_shared<Hypergrad>(Hypergrad::euclidean(0.1, 1, 2)));
  Hypergrad& tape = *weight.tape();
  const Tensor& buffer = tape.buffer();
  tape.accumulate_wave(Tensor(1, 2, {1, 2}));
  tape.set_step_count(7);

  Hypergrad assigned(-1.0, 0.5, 3, 3);
  assigned = tape;
  const Hypergrad copy = tape;
  weight.grad()->fill_(5);
  CHECK(copy.gradient() == std::vector{1.0F, 2.0F});
  CHECK(assigned.gradient() == copy.gradient());
  CHECK(assigned.step_count() == 7);
  CHECK(buffer.data() == std::vector{5.0F, 5.0F});
  tape.reset();
  CHECK(buffer.data() == std::vector{0.0F, 0.0F});
}

TEST_CASE("a checkpoint has the tapes' counts of steps") {
  const SpiralSession session({.device = "cpu"});
  const auto model = session.prepare_module(table_and_head());
  (void)session.trainer()->train_epoch(model, nn::MeanSquaredError(), rows_of_table(1));
  std::stringstream file;
  session.trainer()->checkpoint(file, model);
  const auto again = session.prepare_module(table_and_head());
  session.trainer()->resume(file, again);
  for (const nn::Parameter& parameter : again->parameters()) {
    CHECK(parameter.tape()->step_count() == 25);
  }
}
