// The default step of a model with a hyperbolic layer, however model and loss are written.
#include <algorithm>
#include <cmath>
#include <memory>
#include <vector>

#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/session/spiral_session.hpp"
#include "support.hpp"

using namespace train_test;

namespace {

class BodyAndHead final : public nn::Module {
 public:
  explicit BodyAndHead(bool is_head_first) {
    manual_seed(0);
    body_ = std::make_shared<nn::PoincareLinear>(3, 3);
    head_ = std::make_shared<nn::PoincareMLR>(3, 3);
    if (is_head_first) {
      register_module("head", nn::ModulePtr(head_));
    }
    register_module("body", nn::ModulePtr(body_));
    register_module("head", nn::ModulePtr(head_));
  }
  Tensor forward(const Tensor& x) override {
    return head_->forward(body_->forward(PoincareBall().expmap0(x * 0.2)));
  }
  [[nodiscard]] std::vector<nn::Parameter> weight_and_offset() const {
    return {body_->weight(), head_->offset()};
  }

 private:
  std::shared_ptr<nn::PoincareLinear> body_;
  std::shared_ptr<nn::PoincareMLR> head_;
};

struct OwnSquares final : nn::Loss {
  [[nodiscard]] Tensor forward(const Tensor& p, const Tensor& t) const override {
    return ((p - t) * (p - t)).mean();
  }
  [[nodiscard]] std::string repr() const override { return "OwnSquares()"; }
};

}  // namespace

TEST_CASE("the default step follows one rule for every order of attributes and kind of loss") {
  const Tensor x = Tensor::from_fn(4, 3, [](auto i, auto j) { return 3 * std::sin(i + 2 * j); });
  const nn::MeanSquaredError squares;
  const OwnSquares own;
  const nn::FunctionLoss function([&](const Tensor& p, const Tensor& t) { return squares(p, t); });
  for (const double scale : {0.0, 100.0}) {
    // The rule, from the plain gradients.
    const Tensor y = x * scale;
    BodyAndHead plain(false);
    squares(plain(x), y).backward();
    const auto expected_step = [](const nn::Parameter& start) {
      const double size = std::max(std::sqrt(start.detach().squared_l2_norm()),
                                   0.05 * std::sqrt(static_cast<double>(start.size())));
      const double bound = 0.02 / (1 + 1.0 / 30);
      const double q = 0.5 * std::sqrt(start.grad()->squared_l2_norm()) / (bound * size);
      REQUIRE(q > 2);
      return *start.grad() * (0.5 * (1 + std::log(q)) / q);
    };

    for (const bool is_head_first : {false, true}) {
      for (const nn::Loss* loss :
           std::vector<const nn::Loss*>{&squares, &function, &own, nullptr}) {
        SpiralSession session({.device = "cpu"});
        const auto model = std::make_shared<BodyAndHead>(is_head_first);
        session.prepare_module(model);
        ModuleTrainer trainer({.device = "cpu"});
        if (loss != nullptr) {
          (void)trainer.train_epoch(model, *loss, std::vector{Batch{x, y}});
        } else {  // a loop of one's own
          squares(model->forward(x), y).backward();
          trainer.apply_step(model);
        }
        for (const std::size_t i : {0U, 1U}) {
          const nn::Parameter start = plain.weight_and_offset()[i];
          const Tensor step = start.detach() - model->weight_and_offset()[i].detach();
          const Tensor expected = expected_step(start);
          CHECK(model->weight_and_offset()[i].tape()->step_count() == 1);
          CHECK((step - expected).norm().item() < 1e-3 * expected.norm().item());
        }
      }
    }
  }
}

TEST_CASE("the tape of a table gives its whole gradient, and steps in the rows that were read") {
  const auto table = std::make_shared<nn::Embedding>(100, 2);
  SpiralSession({.device = "cpu"}).prepare_module(table);
  nn::Parameter weight = table->weight();
  Hypergrad& tape = *weight.tape();
  const Tensor before = weight.detach().clone();
  table->forward(Tensor(3, 1, {7, 3, 7})).sum().backward();

  const Tensor gradient = Tensor::from_fn(100, 2, [](auto i, auto) {
    return i == 7 ? 2 : i == 3 ? 1 : 0;
  });
  const Tensor expected = before - gradient * 0.05;
  CHECK(tape.gradient() == gradient.data());
  CHECK(tape.stepped(before).allclose(expected));
  const Hypergrad copy = tape;
  {
    const NoGrad guard;
    tape.apply(weight);
  }
  CHECK(weight.detach().allclose(expected));
  CHECK(tape.buffer().data() == Tensor(100, 2).data());
  CHECK(copy.buffer().data() == gradient.data());
}

TEST_CASE("a network takes the default step unless its session says otherwise") {
  // With a tiny loss every step is short, so the default step is ten plain ones. Such small
  // gradients lengthen it by the largest factor, 100.
  const auto plain_steps = [](const SpiralSession& session, bool is_prepared = true) {
    const auto last = std::make_shared<nn::Linear>(2, 1, "last");
    const auto model = std::make_shared<nn::Sequential>(
        std::vector<nn::ModulePtr>{std::make_shared<nn::Linear>(2, 2), last});
    if (is_prepared) session.prepare_module(model);
    const double before = last->bias()->item();
    (model->forward(Tensor::zeros(1, 2)).sum() * 1e-5).backward();
    session.trainer()->apply_step(model);
    return std::round((before - last->bias()->item()) / (0.05 * 1e-5));
  };
  for (const bool is_prepared : {true, false}) {
    CHECK(plain_steps(SpiralSession({.device = "cpu"}), is_prepared) == 1000);
    CHECK(plain_steps(SpiralSession({.device = "cpu", .hyper_learning_rate = 0.025}),
                      is_prepared) == 500);
  }
  CHECK(plain_steps(SpiralSession({.device = "cpu", .default_step = false})) == 1);
  CHECK(plain_steps(SpiralSession({.device = "cpu", .fallback_learning_rate = 0.1}), false) == 2);
}

TEST_CASE("a trainer without options fits a line to raw numbers") {
  const Tensor years = Tensor::from_fn(40, 1, [](auto i, auto) { return 1980 + i; });
  const Tensor prices = years * 5000 - 9.7e6;
  const auto model = std::make_shared<nn::Linear>(1, 1);
  ModuleTrainer trainer({.device = "cpu"});
  (void)trainer.fit(model, nn::MeanSquaredError(), std::vector{Batch{years, prices}}, 100, {},
                    {.progress = {}});
  CHECK(model->weight().item() == doctest::Approx(5000).epsilon(1e-2));
  CHECK(model->bias()->item() == doctest::Approx(-9.7e6).epsilon(1e-2));
}
