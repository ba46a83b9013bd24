#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "support.hpp"

using namespace train_test;

namespace {

struct ForgetfulNet : nn::Module {
  explicit ForgetfulNet(std::string_view mistake) {
    if (mistake != "nothing is registered") {
      if (mistake != "forgotten module") {
        register_module("first", nn::ModulePtr(first));
      }
      register_module("second", nn::ModulePtr(second));
      if (mistake != "forgotten parameter" && mistake != "frozen") {
        register_parameter("gain", gain);
      }
    }
    if (mistake == "replaced module") {
      second = std::make_shared<nn::Linear>(8, 1);
    }
    gain.requires_grad_(mistake != "frozen");
  }
  Tensor forward(const Tensor& x) override { return (*second)((*first)(x * gain)); }

  std::shared_ptr<nn::Linear> first = std::make_shared<nn::Linear>(4, 8);
  std::shared_ptr<nn::Linear> second = std::make_shared<nn::Linear>(8, 1);
  nn::Parameter gain{Tensor::ones(1, 4)};
};

std::vector<std::string> warnings_of_training(std::string_view mistake, bool has_own_loop) {
  std::vector<std::string> warnings;
  const WarningScope scope([&](std::string_view message) {
    if (warnings.empty() || warnings.back() != message) warnings.emplace_back(message);
  });
  const Tensor x = Tensor::randn(16, 4, 1);
  const DataLoader batches = dataset::from_tensors(x, x.sum(Axis::cols)).batched(4);
  const auto net = std::make_shared<ForgetfulNet>(mistake);
  ModuleTrainer trainer({.device = "cpu"});
  if (!has_own_loop) {
    trainer.fit(net, nn::MeanSquaredError(), batches, 2, {}, {.progress = {}});
    return warnings;
  }
  for (const auto& [inputs, targets] : batches) {
    nn::MeanSquaredError()((*net)(inputs), targets).backward();
    trainer.apply_step(net);
  }
  return warnings;
}

}  // namespace

TEST_CASE("a part that is not registered gives one message with its shape") {
  for (const bool has_own_loop : {false, true}) {
    CAPTURE(has_own_loop);
    CHECK(warnings_of_training("none", has_own_loop).empty());
    CHECK(warnings_of_training("frozen", has_own_loop).empty());
    CHECK(warnings_of_training("nothing is registered", has_own_loop).size() == 1);
    for (const auto& [mistake, shape] :
         {std::pair{"forgotten module", "(4, 8)"}, std::pair{"forgotten parameter", "(1, 4)"},
          std::pair{"replaced module", "(8, 1)"}}) {
      const auto warnings = warnings_of_training(mistake, has_own_loop);
      REQUIRE(warnings.size() == 1);
      CHECK(warnings[0].find(shape) != std::string::npos);
      CHECK(warnings[0].find("register_module") != std::string::npos);
    }
  }
}
