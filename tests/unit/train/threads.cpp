// One model that four threads train, save, load and predict with.
#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "spiraltorch/train/trainer.hpp"

namespace thread_test {

using namespace spiraltorch;

// Adds its layers' outputs. Equal layers get equal gradients, so they are equal after each step.
class Twins final : public nn::Module {
 public:
  Twins() {
    for (const char* name : {"first", "second"}) {
      layers_.push_back(
          register_module(name, nn::Linear(64, 64, "linear", {.init = nn::Init::zeros})));
    }
  }
  Tensor forward(const Tensor& input) override {
    const Tensor x = dropout_->forward(input);
    const Tensor first = layers_[0]->forward(x), second = layers_[1]->forward(x);
    has_mixed_steps = has_mixed_steps || first.data() != second.data();
    const bool has_dropped = x.data() != input.data();
    has_wrong_mode = has_wrong_mode || has_dropped != grad_enabled();
    return first + second;
  }

  std::atomic<bool> has_mixed_steps = false, has_wrong_mode = false;

 private:
  std::vector<std::shared_ptr<nn::Linear>> layers_;
  std::shared_ptr<nn::Dropout> dropout_ = register_module("dropout", nn::Dropout(0.5));
};

bool is_of_one_step(const nn::StateDict& state) {
  return state[0].second.data() == state[2].second.data() &&
         state[1].second.data() == state[3].second.data();
}

TEST_CASE("saves, loads and predictions beside a fit see the weights of one step") {
  constexpr int kSaves = 1000;
  const auto model = std::make_shared<Twins>(), served = std::make_shared<Twins>();
  TrainerOptions options;
  SUBCASE("with the default step") {}
  SUBCASE("with an optimiser") {
    options.optimizer = std::make_shared<optim::SGD>(model->parameters(), optim::SgdOptions{});
  }
  const Tensor x = Tensor::ones(4, 64);
  std::atomic<bool> is_done = false;
  std::atomic<int> whole_saves = 0, mixed_states = 0, epochs = 0;
  {
    const std::jthread training([&] {
      ModuleTrainer trainer(options);
      const DataLoader batches = dataset::from_tensors(x, x).batched(2);
      for (; !is_done; ++epochs) (void)trainer.train_epoch(model, nn::MeanSquaredError(), batches);
    });
    const std::jthread loading([&] {
      while (!is_done) {
        const nn::StateDict state = model->state_dict();
        mixed_states += is_of_one_step(state) ? 0 : 1;
        served->load_state_dict(state);
        std::this_thread::yield();
      }
    });
    const std::jthread predicting([&] {
      while (!is_done) {
        for (const auto& one : {model, served}) (void)predict(one, x);
        std::this_thread::yield();
      }
    });
    const std::jthread saving([&] {
      Twins opened;
      while (epochs == 0) std::this_thread::yield();
      for (int i = 0; i < kSaves; ++i) {
        std::stringstream file;
        model->save(file);
        opened.load(file);
        whole_saves += is_of_one_step(opened.state_dict()) ? 1 : 0;
      }
      is_done = true;
    });
  }
  CHECK(whole_saves == kSaves);
  CHECK(mixed_states == 0);
  for (const auto& one : {model, served}) {
    CHECK_FALSE(one->has_mixed_steps);
    CHECK_FALSE(one->has_wrong_mode);
  }
}

}  // namespace thread_test
