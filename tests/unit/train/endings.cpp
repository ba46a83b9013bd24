// What a result records: the ending of a model, and the space of points.
#include <cmath>
#include <functional>
#include <string>
#include <vector>

#include "spiraltorch/base/warning.hpp"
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
};

}  // namespace

TEST_CASE("a final sigmoid, softmax or log-softmax gives one prediction, however it is written") {
  for (const auto& [layer, function, columns] :
       {EndingCase{nn::Sigmoid(), &Tensor::sigmoid, 1},
        EndingCase{nn::Softmax(), &Tensor::softmax, 2},
        EndingCase{nn::LogSoftmax(), &Tensor::log_softmax, 2}}) {
    for (const nn::ModulePtr& model :
         std::vector<nn::ModulePtr>{nn::sequential({layer}), nn::sequential({function}),
                                    std::make_shared<EndsInFunction>(function)}) {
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
        const auto accuracy = metric_named("accuracy");
        accuracy->update(model->forward(rows), {rows, truth});
        CHECK(accuracy->value() == 1);
      }
    }
  }
}

TEST_CASE("a layer or a loss warns in each call of what its input is marked as") {
  std::vector<std::string> warnings;
  const WarningScope scope([&](std::string_view message) { warnings.emplace_back(message); });
  const Tensor points = PoincareBall(-0.25).expmap0(Tensor::full(2, 2, 0.1));
  nn::PoincareMLR own(2, 2, -0.25), other(2, 2);
  const nn::PoincareDistanceLoss distance;
  const nn::CrossEntropy entropy;
  for (int turn = 0; turn < 2; ++turn) {
    (void)entropy(own(points).log_softmax(), Tensor(2, 1));
    (void)other(points);
    (void)distance(points, points);
    (void)entropy(own(points).softmax(), Tensor(2, 1));
  }
  REQUIRE(warnings.size() == 8);  // the distance checks its prediction and its target
  CHECK(warnings[0].starts_with("[PoincareMLR]"));
  CHECK(warnings[1].starts_with("[PoincareDistanceLoss]"));
  CHECK(warnings[3].starts_with("[CrossEntropy]"));
}
