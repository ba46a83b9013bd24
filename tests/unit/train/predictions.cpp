#include <cmath>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/train/confusion.hpp"
#include "spiraltorch/train/learning_curve.hpp"
#include "spiraltorch/train/metrics.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "support.hpp"

using namespace train_test;

namespace {

double measured(const char* name, const Tensor& prediction, const Batch& batch) {
  const auto metric = metric_named(name);
  metric->update(prediction, batch);
  return metric->value();
}

}  // namespace

// By hand: class 1 is found twice of three times, and said three times.
TEST_CASE("metrics of two classes from one column of logits") {
  const Tensor logits(6, 1, {2, 1, -1, 3, -2, -3});
  const Batch batch{Tensor(6, 1), Tensor(6, 1, {1, 1, 1, 0, 0, 0})};
  CHECK(measured("accuracy", logits, batch) == doctest::Approx(4.0 / 6));
  CHECK(measured("precision", logits, batch) == doctest::Approx(2.0 / 3));
  CHECK(measured("recall", logits, batch) == doctest::Approx(2.0 / 3));
  CHECK(measured("f1", logits, batch) == doctest::Approx(2.0 / 3));
  // Of nine pairs the row with 3 loses three.
  CHECK(measured("auc", logits, batch) == doctest::Approx(6.0 / 9));
  double loss = 0.0;
  for (const double z : {2., 1., -1.}) loss += std::log1p(std::exp(-z));
  for (const double z : {3., -2., -3.}) loss += std::log1p(std::exp(z));
  CHECK(measured("log_loss", logits, batch) == doctest::Approx(loss / 6));
}

TEST_CASE("a row of weight two counts as two rows") {
  manual_seed(4);
  const Tensor scores = Tensor::randn(6, 3, 1);
  const Tensor classes(6, 1, {0, 1, 2, 0, 1, 1});
  const Batch weighted{scores, classes, Tensor(6, 1, {1, 2, 1, 1, 1, 2})};
  const std::vector<Tensor> rows{scores, scores.row(1), scores.row(5)};
  const std::vector<Tensor> truth{classes, classes.row(1), classes.row(5)};
  const Tensor twice = Tensor::cat_rows(rows);
  const Batch repeated{twice, Tensor::cat_rows(truth)};
  for (const auto& name : metric_names()) {
    CAPTURE(name);
    if (name.find("error") != std::string::npos || name == "r2") continue;
    CHECK(measured(name.c_str(), scores, weighted) ==
          doctest::Approx(measured(name.c_str(), twice, repeated)));
  }
}

TEST_CASE("a function as a metric sees all rows together") {
  const auto rows = metric_of("rows", [](const Tensor& prediction, const Tensor& target) {
    return static_cast<double>(prediction.rows() + 100 * target.rows());
  });
  rows->update(Tensor(3, 2), {Tensor(3, 1), Tensor(3, 1)});
  const auto more = rows->fresh();
  CHECK(std::isnan(more->value()));
  more->update(Tensor(2, 2), {Tensor(2, 1), Tensor(2, 1)});
  rows->merge(*more);
  CHECK(rows->value() == 505);
}

TEST_CASE("class weights") {
  const std::vector<double> weights = class_weights(Tensor(4, 1, {0, 0, 0, 2}));
  CHECK(weights == std::vector<double>{4.0 / (2 * 3), 1.0, 4.0 / (2 * 1)});
  CHECK_THROWS_AS((void)class_weights(Tensor(1, 1, {0.5})), Error);
}

TEST_CASE("a trainer predicts a loader's rows and tensors alike") {
  const auto model = mixed_model();
  ModuleTrainer trainer({.device = "cpu"});
  const DataLoader loader = samples();
  const Prediction batches = trainer.predict(model, loader);
  const DataLoader whole = loader.batched(20);
  const Prediction rows = predict(model, (*whole.at_epoch(0).next()).input);
  CHECK(model->training());
  CHECK(batches.outputs().allclose(rows.outputs()));
  const ConfusionMatrix matrix = confusion_matrix(batches, loader);
  CHECK(matrix.rows() == 20);
  const double accuracy =
      trainer.evaluate(model, nn::CrossEntropy(), loader, {metric_named("accuracy")})
          .metrics.at(0)
          .second;
  CHECK(matrix.accuracy() == doctest::Approx(accuracy));
  CHECK_THROWS_AS((void)batches.labels(), Error);
}

TEST_CASE("a prediction keeps its numbers when its rows change") {
  const auto same = std::make_shared<nn::Sequential>();
  Tensor rows(2, 2, {1, 2, 3, 4});
  const Prediction p = predict(same, rows);
  rows.fill_(0);
  CHECK(p.outputs().data() == std::vector<float>{1, 2, 3, 4});
}

TEST_CASE("the text of a confusion matrix") {
  const std::vector<std::int64_t> truth{0, 0, 1, 1, 1};
  const std::vector<std::int64_t> said{0, 1, 1, 1, 1};
  const ConfusionMatrix m(truth, said, {"猫", "dog"});
  CHECK(m.text() ==
        "true \\ predicted  猫  dog  recall  prec.\n"
        "猫                 1    1    0.50   1.00\n"
        "dog                0    3    1.00   0.75\n"
        "accuracy 0.80 (4 of 5 rows, 2 classes)");
}

TEST_CASE("a learning curve has a series for each metric") {
  History history;
  history.epochs.resize(3);
  for (std::size_t i = 0; i < 3; ++i) {
    history.epochs[i].train.mean_loss = 3.0 - static_cast<double>(i);
    if (i > 0) history.epochs[i].train.metrics = {{"f1", 0.5}};
  }
  history.best_epoch = 2;
  const LearningCurve curve = learning_curve(history);
  REQUIRE(curve.series().size() == 2);
  CHECK(curve.series()[0].training == std::vector<double>{3, 2, 1});
  CHECK(std::isnan(curve.series()[1].training[0]));
  CHECK(curve.series()[1].training[2] == 0.5);
  CHECK(curve.text().find("loss: training 1 at epoch 2\n") == 0);
}

TEST_CASE("a learning curve of lists of unequal lengths has gaps") {
  const LearningCurve curve({{"loss", {3, 2, 1}, {}}, {"f1", {}, {0.5}}}, 2);
  CHECK(curve.series()[0].validation.size() == 3);
  CHECK(curve.text().find("loss: training 1 at epoch 2\n") == 0);
  CHECK(curve.svg().find("epochs 0 to 2") != std::string::npos);
}

TEST_CASE("a prediction keeps its outputs when the caller reuses their memory") {
  std::vector<float> scores{5, 1, 1};
  const Prediction prediction(Tensor::adopt(scores.data(), 1, 3, nullptr));
  scores[2] = 9;
  CHECK(prediction.classes() == std::vector<std::int64_t>{0});
  CHECK(prediction.outputs().at(0, 2) == 1.0);
}

TEST_CASE("top ranks classes whose probabilities round to zero") {
  const auto best = Prediction(Tensor(1, 4, {-1200, -4000, -3000, -2100})).top(3)[0];
  CHECK(best[0].class_number == 0);
  CHECK(best[1].class_number == 3);
  CHECK(best[2].class_number == 2);
  CHECK(best[0].probability == 1.0);
}
