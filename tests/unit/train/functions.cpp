#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/data/table.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/train/trainer.hpp"

using namespace spiraltorch;

TEST_CASE("samples that a function makes, callbacks that are functions") {
  const auto loader = dataset::from_fn(
      6, [](std::int64_t i) { return Sample{Tensor(1, 1, {i}), Tensor(1, 1, {2 * i})}; });
  CHECK(loader.num_samples() == 6);
  double sum = 0.0;
  for (const auto& [x, y] : loader.batched(4)) sum += (x + y).sum().item();
  CHECK(sum == 45.0);
  CHECK_THROWS_AS((void)dataset::from_fn(-1, [](std::int64_t) { return Sample{}; }),
                  InvalidArgument);
  CHECK_THROWS_AS((void)dataset::from_fn(1, nullptr), InvalidArgument);

  int batches = 0;
  int epochs = 0;
  ModuleTrainer trainer;
  const History history = trainer.fit(
      std::make_shared<nn::Linear>(1, 1), nn::MeanSquaredError(), loader.batched(2), 10, {},
      {.progress = {},
       .callbacks = {after_batch([&](FitState&) { ++batches; }), after_epoch([&](FitState& fit) {
                       ++epochs;
                       fit.stop = fit.epoch == 2;
                     })}});
  CHECK(batches == 9);
  CHECK(epochs == 3);
  CHECK(history.stopped == StopReason::callback);
  CHECK_THROWS_AS((void)after_epoch(nullptr), InvalidArgument);
}

TEST_CASE("a row in braces") {
  const dataset::ColumnBatch row{{"age", 31}, {"size", 1.5F}, {"town", "Bonn"}};
  CHECK(row.rows() == 1);
  CHECK(row.names() == std::vector<std::string>{"age", "size", "town"});
  CHECK(std::get<std::vector<double>>(row["age"]) == std::vector<double>{31.0});
  CHECK(std::get<std::vector<std::string>>(row["town"]) == std::vector<std::string>{"Bonn"});
  CHECK(dataset::ColumnBatch().rows() == 0);
  using Cells = std::initializer_list<std::pair<std::string, dataset::ColumnBatch::Cell>>;
  CHECK_THROWS_AS((void)dataset::ColumnBatch(Cells{{"age", 31}, {"age", 32}}), InvalidArgument);
}
