#include "train/outputs.hpp"

#include <memory>
#include <vector>

#include "check_error.hpp"
#include "support.hpp"

using namespace train_test;

TEST_CASE("outputs come batch by batch, in evaluation mode and without a graph") {
  const auto dropout = std::make_shared<nn::Dropout>(0.5);
  const auto layer = std::make_shared<nn::Linear>(1, 1);
  const auto model = std::make_shared<nn::Sequential>(std::vector<nn::ModulePtr>{layer, dropout});
  const Tensor x(5, 1, {1, 2, 3, 4, 5});
  const auto loader = dataset::from_tensors(x, x).batched(2);
  std::vector<std::int64_t> rows;
  each_output(model, loader, [&](const Tensor& output, const Batch& batch) {
    rows.push_back(output.rows());
    CHECK_FALSE(output.requires_grad());
    CHECK_FALSE(dropout->training());
    const Tensor expected = layer->forward(batch.input);
    for (std::int64_t i = 0; i < output.rows(); ++i) CHECK(output.at(i, 0) == expected.at(i, 0));
  });
  CHECK(rows == std::vector<std::int64_t>{2, 2, 1});
  CHECK(dropout->training());
  check_error(Errc::invalid_value,
              [&] { each_output({}, loader, [](const Tensor&, const Batch&) {}); });
  check_error(Errc::invalid_value, [&] { each_output(model, loader, {}); });
}

TEST_CASE("a layer that several modules share keeps its own mode over an evaluation") {
  const auto shared = std::make_shared<nn::Dropout>(0.5);
  const auto left = std::make_shared<nn::Sequential>(std::vector<nn::ModulePtr>{shared});
  const auto right = std::make_shared<nn::Sequential>(std::vector<nn::ModulePtr>{shared});
  const auto model = std::make_shared<nn::Sequential>(std::vector<nn::ModulePtr>{left, right});
  shared->eval();
  const Tensor x(2, 1, {1, 2});
  each_output(model, dataset::from_tensors(x, x), [](const Tensor&, const Batch&) {});
  CHECK_FALSE(shared->training());
  CHECK(left->training());
  CHECK(right->training());
  CHECK(model->training());
}
