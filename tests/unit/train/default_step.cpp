// The default step of a model with a hyperbolic layer, however model and loss are written.
#include <algorithm>
#include <cmath>
#include <memory>
#include <vector>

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
    body_ = std::make_shared<nn::Linear>(3, 3);
    head_ = std::make_shared<nn::PoincareMLR>(3, 3);
    if (is_head_first) {
      register_module("head", nn::ModulePtr(head_));
    }
    register_module("body", nn::ModulePtr(body_));
    register_module("head", nn::ModulePtr(head_));
  }
  Tensor forward(const Tensor& x) override {
    return head_->forward(PoincareBall().expmap0(body_->forward(x)));
  }
  [[nodiscard]] std::vector<nn::Parameter> weight_and_offset() const {
    return {body_->weight(), head_->offset()};
  }

 private:
  std::shared_ptr<nn::Linear> body_;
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
    const Tensor output = plain(x);
    squares(output, y).backward();
    const double bound = std::sqrt(std::max<double>(1.0, squares(output.detach(), y).item()));
    double squared_norm = 0.0;
    for (const nn::Parameter& parameter : plain.parameters()) {
      squared_norm += parameter.grad()->squared_l2_norm();
    }
    REQUIRE(std::sqrt(squared_norm) > bound);
    const double rate = 0.05 * bound / std::sqrt(squared_norm);

    for (const bool is_head_first : {false, true}) {
      for (const nn::Loss* loss : std::vector<const nn::Loss*>{&squares, &function, &own}) {
        SpiralSession session({.device = "cpu"});
        const auto model = std::make_shared<BodyAndHead>(is_head_first);
        session.prepare_module(model);
        (void)ModuleTrainer({.device = "cpu"}).train_epoch(model, *loss, std::vector{Batch{x, y}});
        for (const std::size_t i : {0U, 1U}) {
          const nn::Parameter start = plain.weight_and_offset()[i];
          const Tensor step = start.detach() - model->weight_and_offset()[i].detach();
          const Tensor expected = *start.grad() * (i == 0 ? rate : rate / 16);
          CHECK((step - expected).norm().item() < 1e-3 * expected.norm().item());
        }
      }
    }
  }
}
