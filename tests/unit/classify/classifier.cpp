#include "spiraltorch/classify/classifier.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>

#include "check_error.hpp"
#include "levels.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/progress.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "temporary.hpp"
#include "unsealed.hpp"

using namespace spiraltorch;
using doctest::Approx;

namespace {

using Names = std::vector<std::string>;

// A ragged tree: kind 0 of each group is the group itself.
struct Shop {
  Names texts, labels;
  explicit Shop(int rows, int groups = 3) {
    for (int i = 0; i < rows; ++i) {
      const int group = i % groups, kind = i / groups % 4;
      texts.push_back(text("g", group, " k", kind, " no", i));
      labels.push_back(kind == 0 ? text("G", group) : text("G", group, " > K", kind));
    }
  }
};

}  // namespace

TEST_CASE("a node's confidence is the sum of the classes below it, which come best first") {
  const Shop shop(480);
  for (const char* head : {"flat", "tree"}) {
    each_level([&] {
      PathClassifier model({.epochs = 10, .head = head});
      CHECK(model.fit(shop.texts, shop.labels).accuracy > 0.95);
      CHECK(model.predict("g1 k2").path == Names{"G1", "K2"});
      CHECK(model.predict("g1 k0").path == Names{"G1"});
      const auto all = model.top("g1 g2", 100);
      REQUIRE(all.size() == 12);
      CHECK(all[0].path == model.predict("g1 g2").path);
      std::map<std::string, double> sums;
      double last = 1.0;
      for (const PathAnswer& one : all) {
        sums[one.path[0]] += one.confidence;
        CHECK(one.confidence <= last);
        last = one.confidence;
      }
      CHECK(sums["G0"] + sums["G1"] + sums["G2"] == Approx(1.0));
      for (const PathAnswer& one : all) CHECK(one.confidences[0] == Approx(sums[one.path[0]]));
    });
  }
}

TEST_CASE("training is deterministic for 1, 2 and 8 threads") {
  const Shop shop(1200, 60);
  for (const char* head : {"flat", "tree"}) {
    const auto result = [&](int threads) {
      const ScopedThreadCount count(threads);
      PathClassifier model({.epochs = 2, .head = head});
      const std::string report = model.fit(shop.texts, shop.labels).json();
      return std::tuple(report, model.to_bytes(), model.predict_many(shop.texts).confidences());
    };
    const auto one = result(1);
    CHECK((result(2) == one));
    CHECK((result(8) == one));
  }
}

TEST_CASE("an interrupted training changes nothing, and resumes deterministically") {
  const TemporaryFolder folder;
  const Shop shop(1000), other(1001);
  const std::string retained = folder.file("kept");
  PathClassifier whole({.epochs = 4}), model = whole;
  whole.fit(shop.texts, shop.labels);
  {
    const ProgressScope stop(
        [](const CallProgress& p) {
          if (p.call == "fit" && p.done > 1200) throw Interrupted();
        },
        TimeSpan(0.0));
    CHECK_THROWS_AS(model.fit(shop.texts, shop.labels, {.checkpoint = retained}), Interrupted);
  }
  CHECK(!model.is_fitted());
  check_fails(Errc::io, {"another training"},
              [&] { model.fit(other.texts, other.labels, {.checkpoint = retained}); });
  const ProgressScope watch(
      [](const CallProgress& p) { CHECK((p.call != "fit" || p.done > 1200)); }, TimeSpan(0.0));
  model.fit(shop.texts, shop.labels, {.checkpoint = retained});
  CHECK((model.to_bytes() == whole.to_bytes()));
  CHECK(!std::filesystem::exists(retained));
}

TEST_CASE("a damaged file is refused, or gives confidences") {
  const TemporaryFolder folder;
  std::mt19937 random(1);
  for (const char* head : {"flat", "tree"}) {
    PathClassifier model({.dim = 32, .epochs = 2, .head = head});
    model.fit({"a b", "a c", "d"}, {{"x", "y"}, "x", "z > w"});
    model.save(folder.file("model"));
    CHECK((PathClassifier::load(folder.file("model")).to_bytes() == model.to_bytes()));
    const std::string whole = unsealed(read_text(folder.file("model")));
    int refused = 0;
    for (int i = 0; i < 2000; ++i) {
      std::string bytes = whole, asked(random() % 20, ' ');
      bytes[random() % bytes.size()] ^= static_cast<char>(1U << random() % 8);
      for (char& c : asked) c = static_cast<char>(random());
      try {
        const auto read = PathClassifier::from_bytes(std::as_bytes(std::span(bytes)));
        if (!read.is_fitted()) continue;
        for (const PathAnswer& one : read.top(asked + " a b")) CHECK(one.confidence <= 1.0);
      } catch (const FormatError&) {
        ++refused;
      }
    }
    CHECK(refused > 500);
  }
}

TEST_CASE("the names of the columns are stored, and a file is read or mapped") {
  const TemporaryFolder folder;
  PathClassifier model;
  const TextRows texts{{"saw", "acme"}, {"tea", "leaf"}};
  check_error(Errc::length_mismatch,
              [&] { model.fit(texts, {"x", "y"}, {.column_names = {.text = {"name"}}}); });
  model.fit(texts, {"x", "y"}, {.column_names = {.text = {"name", "brand"}, .label = {"path"}}});
  model.save(folder.file("model"));
  for (const bool mmap : {false, true}) {
    const PathClassifier read = PathClassifier::load(folder.file("model"), mmap);
    CHECK(read.column_names().text == Names{"name", "brand"});
    CHECK(read.column_names().label == Names{"path"});
    CHECK(read.predict({"tea", "leaf"}).path == Names{"y"});
  }
}

TEST_CASE("the classifier refuses invalid input") {
  PathClassifier model;
  check_error(Errc::invalid_value, [] { (void)PathClassifier({.dim = 50}); });
  check_error(Errc::invalid_value, [&] { (void)model.predict("a"); });
  check_error(Errc::length_mismatch, [&] { model.fit({"a", "b"}, {"x"}); });
  check_error(Errc::length_mismatch, [&] { model.fit({"a", {"b", "c"}}, {"x", "y"}); });
  check_error(Errc::empty_input, [&] { model.fit({"a"}, {" "}); });
  check_error(Errc::invalid_value, [&] { model.fit({"a"}, {"\xFF"}); });
  check_error(Errc::invalid_value, [&] { model.fit({"a"}, {Names(256, "x")}); });
  model.fit({"a"}, {"x"});
  check_error(Errc::invalid_value, [&] { (void)model.predict("a", {.threshold = 90}); });
  check_error(Errc::shape_mismatch, [&] { (void)model.why("a", Tensor::ones(1, 2)); });
  check_error(Errc::out_of_range, [&] { (void)model.predict_many({"a"})[1]; });
}

TEST_CASE("a text gets several labels, and a file of them is evaluated") {
  const TemporaryFolder folder;
  PathClassifier model({.multilabel = true});
  model.fit({"red scarf", "blue hat"}, {"Colour > Red; Scarves; Colour", "Hats"});
  const auto labels = model.predict_labels({"red scarf", "blue hat"});
  REQUIRE(labels.size() == 2);
  CHECK(labels[0].size() == 2);  // Red implies Colour
  REQUIRE(labels[1].size() == 1);
  CHECK(labels[1][0].path == Names{"Hats"});
  CHECK(model.predict_labels({"blue hat"}, {.threshold = 0.0})[0].size() == 3);

  std::ofstream(folder.file("test.txt")) << "__label__Hats __label__Scarves blue hat\n";
  const PathReport report = model.evaluate_file(folder.file("test.txt"));
  CHECK(report.precision_at[0] == 1);
  CHECK(report.recall_at[0] == 0.5);
  CHECK(report.f1 == Approx(2.0 / 3));
}

TEST_CASE("fit puts the listed classes first, and the off-topic guard can be turned off") {
  PathClassifier model({.multilabel = true});
  model.fit({"red scarf", "blue hat"}, {"Scarves", "Hats"}, {.classes = {"Gloves", "Hats"}});
  CHECK(model.classes() == std::vector<Names>{{"Gloves"}, {"Hats"}, {"Scarves"}});

  CHECK(model.predict_labels({"zzzz"}, {.threshold = 0.001})[0].empty());
  model.set_reject_off_topic(false);
  CHECK_FALSE(model.predict_labels({"zzzz"}, {.threshold = 0.001})[0].empty());
}
