#include <doctest/doctest.h>

#include <cmath>
#include <string>

#include "check_error.hpp"
#include "spiraltorch/data/sources.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using dataset::Column;

namespace {

// Row i has the input i, the target -i and the weight i / 4.
Tensor column(std::int64_t count, double factor) {
  return Tensor::from_fn(
      count, 1, [=](std::int64_t i, std::int64_t) { return factor * static_cast<double>(i); });
}

std::int64_t check_rows(const DataLoader& loader) {
  std::int64_t rows = 0;
  for (std::int64_t epoch = 0; epoch < 2; ++epoch) {
    auto batches = loader.at_epoch(epoch);
    while (const auto batch = batches.next()) {
      REQUIRE(batch->weight);
      REQUIRE(batch->weight->shape() == Shape{batch->input.rows(), 1});
      for (std::int64_t i = 0; i < batch->input.rows(); ++i, ++rows) {
        CHECK(batch->target.at(i, 0) == -batch->input.at(i, 0));
        CHECK(batch->weight->at(i, 0) == batch->input.at(i, 0) / 4);
      }
    }
  }
  return rows / 2;
}

}  // namespace

TEST_CASE("weights go with their rows through every adapter") {
  const DataLoader tensors =
      dataset::from_tensors(column(23, 1), column(23, -1), column(23, 0.25)).batched(4);
  std::vector<Sample> samples;
  for (const Batch& batch : tensors.batched(1).at_epoch(0)) samples.push_back(batch);
  const TemporaryFolder folder;
  std::string text = "w,x,y\n";
  for (int i = 0; i < 23; ++i) {
    text += std::to_string(i / 4.0) + ',' + std::to_string(i) + ',' + std::to_string(-i) + '\n';
  }
  const DataLoader table =
      dataset::from_csv(folder.write("w.csv", text), std::vector<Column>{std::string("x")},
                        std::vector<Column>{std::string("y")}, {.weights = std::string("w")});
  for (const DataLoader& loader : {tensors, dataset::from_vec(samples), table}) {
    CHECK(check_rows(loader) == 23);
    CHECK(check_rows(loader.skip(2).take(20).shuffle(3).batched(6).prefetch(2)) == 20);
    CHECK(check_rows(loader.shuffle(3, 5).batched(5)) == 23);
    CHECK(check_rows(loader.shard(1, 4)) == 6);
    CHECK(check_rows(loader.split(0.5, 1).second) == 11);
    CHECK(check_rows(loader.holdout(0.2).first.batched(30)) == 18);
    // A map that gives no weight keeps it.
    const auto twice = loader.batched(8).map_batches(
        [](Sample s) -> Sample { return {s.input * 4.0, s.target * 4.0}; });
    CHECK(twice.at_epoch(0).next()->weight->at(7, 0) == 7 / 4.0);
    CHECK(check_rows(twice.map_batches(
              [](Sample s) -> Sample { return {s.input, s.target, s.input / 4.0}; })) == 23);
  }
}

TEST_CASE("bad weights name their row") {
  const Tensor x(3, 1);
  for (const float bad : {-1.0F, std::nanf(""), INFINITY}) {
    CHECK_THROWS_WITH((void)dataset::from_tensors(x, x, Tensor(3, 1, {1, 0, bad})),
                      doctest::Contains("in row 2, expected finite numbers >= 0"));
  }
  check_error(Errc::shape_mismatch, [&] { (void)dataset::from_tensors(x, x, Tensor(2, 1)); });
  check_error(Errc::shape_mismatch, [&] { (void)dataset::from_tensors(x, x, Tensor(1, 3)); });
  CHECK_THROWS_WITH((void)dataset::from_vec({{x, x, x}, {x, x, Tensor(3, 1, {1, -2, 1})}}),
                    doctest::Contains("weights of sample 1: got -2 in row 1"));
  const auto mapped = dataset::from_tensors(x, x).map_batches(
      [](Sample s) -> Sample { return {s.input, s.target, Tensor::full(1, 1, -1)}; });
  check_error(Errc::invalid_value, [&] { (void)mapped.iter().next(); });
  // Some with and some without.
  const auto mixed = dataset::from_vec({{x, x, x}, {x, x}}).batched(2);
  CHECK_THROWS_WITH((void)mixed.iter().next(),
                    doctest::Contains("weight 1 of the batch is missing"));
  const TemporaryFolder folder;
  const std::vector<Column> first{std::int64_t{0}};
  const auto table =
      dataset::from_csv(folder.write("w.csv", "x,w\n1,2\n3,-4\n"), first, first, {.weights = 1});
  CHECK_THROWS_WITH((void)table.batched(2).iter().next(),
                    doctest::Contains("w.csv, line 3, column 2: got '-4', expected a weight >= 0"));
}
