// What a model says of its outputs, and what points say of their space.
#include <cmath>
#include <functional>
#include <string>
#include <vector>

#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "spiraltorch/train/confusion.hpp"
#include "spiraltorch/train/metrics.hpp"
#include "support.hpp"

using namespace train_test;

namespace {

using Ending = std::function<Tensor(const Tensor&)>;

struct EndsInFunction final : nn::Module {
  explicit EndsInFunction(Ending given) : ending(std::move(given)) {}
  Tensor forward(const Tensor& x) override { return ending(x); }
  Ending ending;
};

struct EndingCase {
  nn::AnyModule layer;
  Ending function;
  std::int64_t columns;
  const char* scores;
};

}  // namespace

TEST_CASE("a final sigmoid, softmax or log-softmax gives one prediction, however it is written") {
  for (const auto& [layer, function, columns, scores] :
       {EndingCase{nn::Sigmoid(), &Tensor::sigmoid, 1, "probabilities"},
        EndingCase{nn::Softmax(), &Tensor::softmax, 2, "probabilities"},
        EndingCase{nn::LogSoftmax(), &Tensor::log_softmax, 2, "log_probabilities"}}) {
    for (const nn::ModulePtr& model :
         std::vector<nn::ModulePtr>{nn::sequential({layer}), nn::sequential({function}),
                                    std::make_shared<EndsInFunction>(function)}) {
      if (scores_of(*model) == Scores::unstated) model->set_metadata("scores", scores);
      CHECK(scores_of(*model) == scores_named(scores));
      model->set_metadata("classes", R"(["no", "yes"])");
      for (const std::int64_t count : {1, 5000}) {
        const auto logit = [](auto i, auto) { return static_cast<double>(i % 9) - 6.5; };
        const Tensor logits = Tensor::from_fn(count, 1, logit);
        const Tensor rows = columns == 1 ? logits : Tensor::cat_cols({Tensor(count, 1), logits});
        const Tensor yes = Tensor::from_fn(
            count, 1, [&](auto i, auto j) { return 1 / (1 + std::exp(-logit(i, j))); });
        const Prediction found = predict(model, rows);
        CHECK(found.labels().front() == "no");
        CHECK(found.probabilities().allclose(Tensor::cat_cols({1.0 - yes, yes})));

        const Tensor truth =
            Tensor::from_fn(count, 1, [&](auto i, auto j) { return logit(i, j) > 0; });
        CHECK(confusion_matrix(found, truth).accuracy() == 1);
        const auto accuracy = metric_named("accuracy", scores_of(*model));
        accuracy->update(model->forward(rows), {rows, truth});
        CHECK(accuracy->value() == 1);
      }
    }
  }
}

TEST_CASE("a model that was trained on independent labels predicts their sigmoids") {
  const auto model = nn::sequential({nn::Linear(2, 2)});
  const Tensor x = Tensor::randn(3, 2, 0);
  (void)ModuleTrainer().train_epoch(model, nn::BinaryCrossEntropy(),
                                    {Batch{x, Tensor::ones(3, 2)}});
  CHECK(predict(model, x).probabilities().allclose(1.0 /
                                                   (1.0 + (-model->forward(x).detach()).exp())));
}

TEST_CASE("a layer or a loss refuses points of another curvature, and a layer rows outside") {
  const Tensor points = PoincareBall(-0.25).expmap0(Tensor::full(2, 2, 0.1));
  nn::PoincareMLR own(2, 2, -0.25), other(2, 2);
  CHECK(own(points).rows() == 2);
  CHECK_THROWS_AS(other(points), InvalidArgument);
  CHECK_THROWS_AS((void)nn::PoincareDistanceLoss()(points, points), InvalidArgument);
  CHECK_THROWS_AS(own(Tensor::full(2, 2, 1.5)), InvalidArgument);
}
