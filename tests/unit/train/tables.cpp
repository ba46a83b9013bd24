#include <chrono>
#include <cmath>
#include <fstream>
#include <functional>
#include <future>
#include <random>

#include "arrow_stream.hpp"
#include "check_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/points.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/train/fit_table.hpp"
#include "spiraltorch/train/table_model.hpp"
#include "support.hpp"
#include "temporary.hpp"
#include "train/outputs.hpp"

using namespace train_test;
using dataset::ColumnBatch;
using dataset::from_table;
using dataset::Table;
using Texts = std::vector<std::string>;

namespace {

// Two overlapping clouds; "town" tells nothing.
ColumnBatch clouds(std::int64_t rows, unsigned seed = 1) {
  std::mt19937 draw(seed);
  std::normal_distribution<float> normal;
  std::vector<float> a;
  std::vector<float> b;
  Texts town;
  Texts kind;
  for (std::int64_t i = 0; i < rows; ++i) {
    const bool first = i % 2 == 0;
    a.push_back(normal(draw) + (first ? 1.0F : -1.0F));
    b.push_back(10.0F * normal(draw) + (first ? 0.0F : 8.0F));
    town.emplace_back(i % 3 == 0 ? "Bonn" : "Kiel");
    kind.emplace_back(first ? "plum" : "pear");
  }
  ColumnBatch out;
  out.add("a", Tensor(rows, 1, std::span<const float>(a)))
      .add("b", Tensor(rows, 1, std::span<const float>(b)))
      .add("town", town)
      .add("kind", kind);
  return out;
}

Table table_of(const ColumnBatch& rows, const char* target,
               const dataset::TableChoices& choices = {}) {
  return from_table(rows, std::string(target), choices);
}

}  // namespace

// At the least Σℓ + λ/2·Σ(w₁ − w₀)² the gradient is zero: Xᵀ(softmax(XW + b) − Y) + 2λW = 0.
TEST_CASE("without hidden layers a table's model is a logistic regression") {
  const Table table = table_of(clouds(200), "kind");
  const TableFit fit =
      fit_table(table, {.holdout = 0.0, .model = {.hidden = {}}, .epochs = 300, .penalty = 3.0});
  CHECK(fit.report.tested == 0);
  const auto batch = *table.loader().batched(200).iter().next();
  std::vector<float> wrong = fit.model->predict(batch.input).probabilities().data();
  for (std::size_t i = 0; i < 200; ++i) {
    wrong[2 * i + static_cast<std::size_t>(batch.target.data()[i])] -= 1.0F;
  }
  const Tensor pull = batch.input.transpose().matmul(Tensor(200, 2, std::span<const float>(wrong)));
  const Tensor weight = fit.model->named_parameters().front().second;
  CHECK(fit.model->named_parameters().front().first == "wide.linear::weight");
  for (std::int64_t i = 0; i < weight.rows(); ++i) {
    for (std::int64_t j = 0; j < weight.cols(); ++j) {
      CHECK(std::abs(pull.at(i, j) + 2.0 * 3.0 * weight.at(i, j)) < 0.3);  // of terms up to 200
    }
  }
}

TEST_CASE("a table's model predicts from its file alone") {
  const char* const kinds[] = {"indicators", "indices"};
  for (const char* categories : kinds) {
    CAPTURE(categories);
    const Table table = table_of(clouds(120), "kind", {.categories = categories});
    const TableFit fit = fit_table(table, {.model = {.hidden = {8, 4}}, .epochs = 5});
    const TemporaryFolder folder;
    const std::string file = folder.file("clouds.model");
    fit.model->save(file);
    const auto model = TableModel::open(file);
    const Prediction before = fit.model->predict(clouds(9, 5));
    const Prediction after = model->predict(clouds(9, 5));
    CHECK(after.outputs().data() == before.outputs().data());
    CHECK(after.names() == Texts{"pear", "plum"});
    CHECK(model->options().hidden == std::vector<std::int64_t>{8, 4});
    // Any module's function of that name reads the same rows.
    CHECK(predict(model, clouds(9, 5)).labels() == after.labels());
  }
}

TEST_CASE("every predict that begins during a load uses the loaded encoding and weights") {
  const TemporaryFolder folder;
  const std::string first = folder.file("first.model"), second = folder.file("second.model");
  const std::string path = folder.file("rows.csv");
  std::ofstream(path) << "a,b\n1.5,2.5\n";
  for (const unsigned seed : {1U, 2U}) {
    const Table table = table_of(clouds(40, seed), "kind", {.skip = {"town"}});
    fit_table(table, {.epochs = 3}).model->save(seed == 1 ? first : second);
  }

  // Each call gives the same row in another form.
  ColumnBatch row;
  row.add("a", Tensor(1, 1, {1.5})).add("b", Tensor(1, 1, {2.5}));
  const auto live = TableModel::open(first), loaded = TableModel::open(second);
  const Tensor encoded = loaded->encoding().encode(row);
  const auto of_stream = [&] {
    const auto column = [](double x) { return arrow_stream::numbers(std::vector{x}); };
    ArrowArrayStream stream = arrow_stream::stream({"+s", "", {{"g", "a"}, {"g", "b"}}},
                                                   {{1, {""}, {column(1.5), column(2.5)}}});
    return live->predict(&stream);
  };
  const std::vector<std::function<Prediction()>> calls{[&] { return live->predict(path); },
                                                       [&] { return live->predict(row); },
                                                       [&] { return live->predict(encoded); },
                                                       of_stream,
                                                       [&] { return predict(live, path); },
                                                       [&] { return predict(live, row); },
                                                       [&] { return predict(live, encoded); },
                                                       [&] { return ModuleTrainer().predict(live, encoded); }};

  // Holding the lock stands for a slow load.
  std::vector<std::future<Prediction>> answers;
  {
    const detail::ModelLock loading(*live, detail::ModelLock::Purpose::write);
    for (const auto& call : calls) answers.push_back(std::async(std::launch::async, call));
    CHECK(answers.front().wait_for(std::chrono::milliseconds(100)) == std::future_status::timeout);
    (void)live->load(second);
  }
  for (auto& answer : answers) {
    CHECK(answer.get().outputs().data() == loaded->predict(row).outputs().data());
  }
}

TEST_CASE("a report is of the rows that were held out, and its seed decides") {
  const Table table = table_of(clouds(400), "kind");
  const PhiloxState generator = rng_state();
  const TableFit fit = fit_table(table, {.seed = 3});
  CHECK(rng_state().seed == generator.seed);
  CHECK(rng_state().block == generator.block);
  CHECK(fit.report.tested == 80);
  CHECK(fit.report.trained == 320);
  CHECK(fit.report.baseline == doctest::Approx(0.5));
  // Bayes' accuracy of these clouds is Φ(√(4 + 0.64)/2) = .859.
  CHECK(fit.report.metric("accuracy") > 0.75);
  CHECK(fit.report.confusion->accuracy() == doctest::Approx(fit.report.metric("accuracy")));
  const auto last = [](const TableFit& f) { return f.model->state_dict().back().second.data(); };
  CHECK(last(fit_table(table, {.seed = 3})) == last(fit));
  CHECK(last(fit_table(table, {.seed = 4})) != last(fit));
  check_error(Errc::out_of_range, [&] { (void)fit.report.metric("r2"); });
}

TEST_CASE("a confusion matrix counts rows by their weights") {
  const std::vector<std::int64_t> truth{0, 0, 1}, said{0, 1, 1};
  const std::vector<float> weights{3, 1, 4};
  const ConfusionMatrix matrix(truth, said, {"a", "b"}, weights);
  CHECK(matrix.weighted());
  CHECK(matrix.counts()[0] == std::vector<std::int64_t>{1, 1});
  CHECK(matrix.weighted_counts()[0] == std::vector<double>{3, 1});
  CHECK(matrix.accuracy() == 7.0 / 8);
  CHECK(matrix.recall() == std::vector<double>{3.0 / 4, 1});
  CHECK(matrix.precision() == std::vector<double>{1, 4.0 / 5});
  const auto with = [&](const std::vector<float>& others) {
    (void)ConfusionMatrix(truth, said, {"a", "b"}, others);
  };
  check_error(Errc::length_mismatch, [&] { with({1, 1}); });
  check_error(Errc::invalid_value, [&] { with({1, -1, 1}); });
}

TEST_CASE("a fit starts from the weights that its seed gives a new model") {
  const Table table = table_of(clouds(40), "kind", {.categories = "indices"});
  const TableFit fit = fit_table(table, {.holdout = 0.0, .epochs = 1, .lr = 1e-30, .seed = 7});
  manual_seed(7);
  const auto expected = TableModel(fit.model->encoding()).state_dict();
  const auto got = fit.model->state_dict();
  REQUIRE(got.size() == expected.size());
  for (std::size_t i = 0; i < got.size(); ++i) {
    CHECK((got[i].second - expected[i].second).abs().max().item() < 1e-20);
  }
}

TEST_CASE("regression results are in the target's unit") {
  std::vector<float> x;
  std::vector<float> y;
  for (int i = 0; i < 300; ++i) {
    x.push_back(static_cast<float>(i % 50));
    y.push_back(1e6F + 2000.0F * x.back());
  }
  ColumnBatch rows;
  rows.add("x", Tensor(300, 1, std::span<const float>(x)))
      .add("price", Tensor(300, 1, std::span<const float>(y)));
  const TableFit fit =
      fit_table(table_of(rows, "price", {.task = "number"}), {.model = {.hidden = {}}});
  CHECK(fit.report.metric("r2") > 0.999);
  ColumnBatch fresh;
  fresh.add("x", Tensor(2, 1, {10, 40}));
  const auto said = fit.model->predict(fresh).values();
  CHECK(said[0] == doctest::Approx(1'020'000).epsilon(0.002));
  CHECK(said[1] == doctest::Approx(1'080'000).epsilon(0.002));
  const TableReport one =
      fit_table(table_of(rows, "price"), {.test_rows = {5}, .epochs = 1}).report;
  CHECK(one.metrics.front().first == "mean_absolute_error");
}

TEST_CASE("a plain module that a table trained knows its rows") {
  const DataLoader loader = table_of(clouds(60), "kind").loader().batched(20);
  const auto net = std::make_shared<nn::Linear>(loader.encoding()->width(), 2);
  check_error(Errc::unsupported, [&] { (void)predict(net, clouds(5)); });
  ModuleTrainer trainer;
  (void)trainer.fit(net, nn::CrossEntropy(), loader, 1, {}, {.progress = {}});
  CHECK(predict(net, clouds(5)).names() == Texts{"pear", "plum"});
}

TEST_CASE("rows to test can be named, and options are checked first") {
  const Table table = table_of(clouds(40), "kind");
  const TableFit fit = fit_table(table, {.test_rows = {0, 1, 2}, .epochs = 1});
  CHECK(fit.report.tested == 3);
  check_error(Errc::out_of_range, [&] { (void)fit_table(table, {.test_rows = {0, 40}}); });
  check_error(Errc::out_of_range, [&] { (void)fit_table(table, {.test_rows = {7, 7}}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.holdout = 1.0}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table_of(clouds(3), "kind")); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.epochs = 0}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.batch_size = 0}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.lr = 0.0}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.penalty = -1.0}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.model = {.hidden = {0}}}); });
  check_error(Errc::invalid_value, [&] { (void)fit_table(table, {.model = {.dropout = 1.0}}); });
  check_error(Errc::shape_mismatch, [&] { (void)fit.model->forward(Tensor(1, 99)); });
}

TEST_CASE("points are known by id, by a label of their own, and after a model was stored") {
  const Hierarchy tree =
      Hierarchy::read_text("id,parent,name\n7,,animal\n5,7,dog\n3,5,pug\n4,5,pug\n6,5,boxer\n");
  HierarchyEmbedding embedding({.dim = 2, .epochs = 5});
  embedding.fit(tree);
  const dataset::NamedPoints points = named_points(embedding);
  CHECK(points.also.at("boxer") == embedding.index("6"));
  CHECK_FALSE(points.also.contains("pug"));  // two have it
  dataset::ColumnBatch rows;
  rows.add("breed", std::vector<std::string>{"5", "boxer", "7", "3", "4", "6"});
  rows.add("y", std::vector<std::string>{"a", "b", "a", "b", "a", "b"});
  const auto encoding = dataset::from_table(rows, "y", {.points = {{"breed", points}}}).loader();
  const auto stored = dataset::TableEncoding::from_json(encoding.encoding()->to_json());
  const Tensor x = stored.encode(rows);
  for (std::int64_t i = 0; i < 2; ++i) {
    CHECK(x.at(1, i) == x.at(5, i));
    CHECK(x.at(1, i) == points.points.at(embedding.index("boxer"), i));
  }
}

TEST_CASE("points of an embedding lie in the unit ball, whatever its manifold") {
  const Hierarchy tree = Hierarchy::from_edges({{"pug", "dog"}, {"dog", "animal"}});
  for (const char* manifold : {"poincare", "lorentz"}) {
    CAPTURE(manifold);
    HierarchyEmbedding embedding({.dim = 2, .manifold = manifold, .curvature = -4.0, .epochs = 5});
    embedding.fit(tree);
    const dataset::NamedPoints points = named_points(embedding);
    CHECK(points.names == embedding.names());
    REQUIRE(points.points.shape() == Shape{3, 2});
    double most = 0.0;
    for (std::int64_t i = 0; i < 3; ++i) {
      const double norm = std::hypot(points.points.at(i, 0), points.points.at(i, 1));
      CHECK(norm <= 1.0);
      most = std::max(most, norm);
    }
    CHECK(most > 0.5);  // a ball of curvature −4 has the radius 1/2
  }
}

TEST_CASE("a model keeps its encoding for a later table, unless a new one is asked for") {
  const DataLoader first = from_table(clouds(90), "kind").loader();
  const ColumnBatch rows = clouds(40, 2);
  const DataLoader later = from_table(rows, "kind").loader().batched(40);
  const auto model = std::make_shared<nn::Linear>(first.encoding()->width(), 2);
  ModuleTrainer trainer;
  trainer.fit(model, nn::CrossEntropy(), first.batched(30), 1, {}, {.progress = {}});

  trainer.fit(model, nn::CrossEntropy(), later, 1, later, {.progress = {}});
  CHECK(table_encoding_of(*model).agrees_with(*first.encoding()));
  const Tensor inputs = first.encoding()->encode(rows);
  CHECK(later.encoded_as(*first.encoding()).iter().next()->input.data() == inputs.data());
  each_output(model, later, [&](const Tensor&, const Batch& batch) {
    CHECK(batch.input.data() == inputs.data());
  });

  trainer.fit(model, nn::CrossEntropy(), later, 1, {}, {.progress = {}, .new_encoding = true});
  CHECK(table_encoding_of(*model).agrees_with(*later.encoding()));
}

TEST_CASE("each way to call a model refuses rows in another encoding") {
  const DataLoader first = from_table(clouds(90), "kind").loader().batched(90);
  const DataLoader later = from_table(clouds(40, 2), "kind").loader().batched(40);
  const Tensor others = from_table(clouds(40, 3), "kind").loader().encoding()->encode(clouds(9));
  const std::vector<nn::ModulePtr> models{
      nn::sequential({nn::Linear(first.encoding()->width(), 2)}),
      std::make_shared<TableModel>(*first.encoding())};
  for (const nn::ModulePtr& model : models) {
    ModuleTrainer trainer;
    trainer.fit(model, nn::CrossEntropy(), first, 1, {}, {.progress = {}});
    trainer.fit(model, nn::CrossEntropy(), later, 1, {}, {.progress = {}});
    model->eval();
    const Tensor own = first.encoding()->encode(clouds(40, 2)),
                 expected = predict(model, later).outputs();
    const auto wrapper = nn::sequential({model});
    const std::vector<std::function<Tensor(const Tensor&)>> calls{
        [&](const Tensor& x) { return (*model)(x); },
        [&](const Tensor& x) { return model->forward(x); },
        [&](const Tensor& x) { return wrapper->forward(x); }};
    for (const auto& call : calls) {
      CHECK(call(own).allclose(expected, 1e-4, 1e-5));
      CHECK_THROWS_AS(call(later.iter().next()->input), InvalidArgument);
      CHECK_THROWS_AS(call(others), InvalidArgument);
    }
  }
}

TEST_CASE("fit_table reads a file's repeated texts as texts, and predicts the classes' values") {
  std::string csv = "note,size\n";
  for (int i = 0; i < 120; ++i) {
    csv += text("please send me the ", i % 2 == 0 ? "small" : "large", " box ", i % 30, ",",
                2 + i % 2 * 2, "\n");
  }
  const TemporaryFolder folder;
  const std::string path = folder.write("notes.csv", csv);
  CHECK(from_table(path, "size").columns()[0].kind == dataset::ColumnKind::text);

  const auto model = fit_table(path, "size", {.epochs = 20}).model;
  ColumnBatch later;
  later.add("note", Texts{"a small one", "a large one"});
  CHECK(model->encoding().encode(later).squared_l2_norm() == doctest::Approx(2 * 16 * 16));
  CHECK(model->predict(later).values() == std::vector<double>{2, 4});
}
