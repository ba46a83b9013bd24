// tests/python/nn/test_nn_recording.py records and opens models. This is what only C++ has.
#include <doctest/doctest.h>

#include <cmath>
#include <memory>
#include <sstream>
#include <thread>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/manifold_map.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/recorded_module.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/tensor/autograd.hpp"

using namespace spiraltorch;
using namespace spiraltorch::nn;

namespace {

ModulePtr reopened(const Module& model) {
  std::stringstream file;
  model.save(file);
  return nn::open(file);
}

// Returns (x·w − y, the column of each row's largest element of that).
ModulePtr weighted_difference() {
  const char* program = R"({"version": 1, "constants": [],
    "inputs": [{"type": "tensor", "rows": null, "cols": null},
               {"type": "tensor", "rows": null, "cols": null}],
    "steps": [["mul", {"value": 0}, {"member": ["w"]}], ["sub", {"value": 2}, {"value": 1}],
              ["argmax", {"value": 3}, 1]],
    "output": {"tuple": [{"value": 3}, {"value": 4}]}})";
  return detail::Recordings::make("Difference", {{"w", Parameter(Tensor(1, 2, {2, 3}))}}, program);
}

}  // namespace

TEST_CASE("a ManifoldMap computes its method, and is saved and copied") {
  const auto ball = std::make_shared<LearnableBall>(-4.0);
  const auto model = sequential(
      {ManifoldMap(ball, "expmap0"), ManifoldMap(ball, "to_unit"), ManifoldMap(Lorentz(), "lift")});
  for (const ModulePtr& each : {ModulePtr(model), reopened(*model), ModulePtr(deep_copy(model))}) {
    const Tensor y = (*each)(Tensor(1, 1, {0.25}));
    CHECK(y(0, 0) == 0);
    CHECK(y(0, 1) == doctest::Approx(std::tanh(0.5)));
    CHECK(each->parameters().size() == 1);
  }
  CHECK_THROWS_AS(ManifoldMap(PoincareBall(), "lift"), InvalidArgument);
  CHECK_THROWS_AS(ManifoldMap(std::shared_ptr<LearnableBall>(), "expmap0"), InvalidArgument);
}

TEST_CASE("call passes several inputs, and returns several outputs") {
  const ModulePtr model = reopened(*weighted_difference());
  const Tensor x(1, 2, {1, 1}), y(1, 2, {0, 2});
  const auto outputs = call(model, {x, y});
  CHECK(std::get<Tensor>(outputs.at(0)).data() == std::vector<float>{2, 1});
  CHECK(std::get<IndexTensor>(outputs.at(1)).item() == 0);
  CHECK_THROWS_AS((void)call(model, {x}), InvalidArgument);
  CHECK_THROWS_AS((void)(*model)(x), Unsupported);

  model->share_parameter("w", Parameter(Tensor(1, 2, {0, 5})));
  CHECK(std::get<Tensor>(call(model, {x, y}).at(0)).data() == std::vector<float>{0, 3});
}

TEST_CASE("the signature names the inputs and outputs in the order of call") {
  const char* program = R"({"version": 2, "constants": [],
    "inputs": [{"type": "tensor", "rows": null, "cols": null},
               {"type": "sparse", "rows": null, "cols": null}],
    "arguments": {"x": {"value": 0}, "graphs": {"list": [{"value": 1}]}},
    "steps": [["argmax", {"value": 0}, 1]], "output": {"dict": {"best": {"value": 2}}}})";
  const ModulePtr model = reopened(*detail::Recordings::make("Best", {}, program));
  const auto [inputs, outputs] = dynamic_cast<RecordedModule&>(*model).signature();
  REQUIRE(inputs.size() == 2);
  CHECK(inputs[0].name == "x");
  CHECK(inputs[1].name == "graphs.0");
  CHECK(inputs[1].type == "SparseMatrix");
  CHECK(outputs.at(0).name == "best");
  CHECK(outputs.at(0).type == "IndexTensor");
}

TEST_CASE("call takes the inputs of built-in layers") {
  const auto layer = std::make_shared<GraphConv>(2, 3);
  const Tensor x = Tensor::randn(2, 2, 0);
  const SparseMatrix graph = SparseMatrix::from_edges({{0, 1}});
  CHECK(std::get<Tensor>(call(layer, {x, graph}).at(0)).data() == (*layer)(x, graph).data());
  CHECK_THROWS_AS((void)call(layer, {graph, x}), InvalidArgument);
  CHECK_THROWS_AS((void)call(nullptr, {x}), InvalidArgument);
}

TEST_CASE("several threads call one recorded model") {
  const ModulePtr model = weighted_difference();
  std::vector<int> right(4);
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&, t] {
      const NoGrad guard;
      for (int i = 0; i < 200; ++i) {
        const auto outputs = call(model, {Tensor::full(1, 2, i), Tensor::full(1, 2, t)});
        right[t] += std::get<Tensor>(outputs[0])(0, 1) == 3 * i - t ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  CHECK(right == std::vector<int>(4, 200));
}
