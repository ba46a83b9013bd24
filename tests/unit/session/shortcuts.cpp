#include <doctest/doctest.h>

#include <csignal>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/spiraltorch.hpp"

// What Python does in a line or two, in as few of C++.
using namespace spiraltorch;

namespace {

std::vector<std::pair<Tensor, Tensor>> batches() {
  return {{Tensor(2, 2, {0, 0, 0, 1}), Tensor(2, 1, {0, 1})},
          {Tensor(2, 2, {1, 0, 1, 1}), Tensor(2, 1, {1, 2})}};
}

template <class T>
std::string shown(const T& x) {
  std::ostringstream out;
  out << x;
  return out.str();
}

}  // namespace

TEST_CASE("a function is a loss, and pairs in a vector are batches") {
  auto net = nn::sequential({nn::Linear(2, 8), nn::Tanh(), nn::Linear(8, 1)});
  ModuleTrainer trainer({.optimizer = std::make_shared<optim::Adam>(net->parameters())});
  const auto loss = [](const Tensor& p, const Tensor& t) { return (p - t).pow(2).mean(); };
  const History h = trainer.fit(net, loss, batches(), 3, {}, {.progress = {}});
  CHECK(h.epochs.size() == 3);
  CHECK(trainer.evaluate(net, loss, batches()).mean_loss < h.epochs[0].train.mean_loss);
  const Tensor x(1, 2, {1, 1});
  CHECK((*net)(x).shape() == Shape{1, 1});
  CHECK(nn::Huber()((*net)(x), (*net)(x).detach()).item() == 0.0);
}

TEST_CASE("within a session, tensors and layers are made on its device") {
  const SpiralSession session({.device = "cpu"});
  const DeviceScope here = session.enter();
  CHECK(Tensor(1, 1).device() == session.device_id());
  CHECK(nn::Linear(1, 1).weight().device() == session.device_id());
}

TEST_CASE("an absent device warns, and the warning can be captured") {
  std::vector<std::string> reported;
  const WarningScope hear([&](std::string_view m) { reported.emplace_back(m); });
  CHECK(SpiralSession({.device = "hip:999"}).device() == "cpu");
  REQUIRE(reported.size() == 1);
  CHECK(reported[0].find("hip:999") != std::string::npos);
}

TEST_CASE("values print themselves") {
  const auto tree = Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}});
  HierarchyEmbedding embedding({.dim = 2, .epochs = 1, .burn_in = 0});
  CHECK(shown(embedding) == embedding.repr());
  CHECK(shown(tree) == tree.repr());
  CHECK(shown(Tensor(1, 2, {1, 0.5})) == "Tensor([[1, 0.5]])");
  CHECK(shown(SpiralSession({.device = "cpu"})).find("device=cpu") != std::string::npos);
  CHECK(shown(*plan_for({RankKind::topk, 4, 100, 3}, "cpu")).find("100") != std::string::npos);
  CHECK(shown(topk(Tensor(1, 1), 1)).find("indices=") != std::string::npos);
  CHECK(shown(lower(*plan_for({RankKind::topk, 4, 100, 3}, "cpu"))[0]).starts_with("Launch("));
  CHECK(shown(EmbeddingEvaluation()).find("mean_rank=0") != std::string::npos);
  CHECK(shown(CallProgress{.call = "fit", .done = 2}).find("call='fit', done=2") !=
        std::string::npos);
  CHECK(shown(EpochStats()).find("batches=0") != std::string::npos);
}

TEST_CASE("elements, rows and parts are written in place") {
  Tensor x(3, 2);
  x.set(0, 1, 3);
  x.set({1, 3}, {}, 7.0);
  CHECK(x[0].data() == std::vector<float>{0, 3});
  CHECK(x.at(-1, -1) == 7.0);
}

TEST_CASE("a tensor is stored and read again") {
  std::stringstream file;
  Tensor(1, 2, {1, 2}).save(file);
  CHECK(Tensor::load(file).data() == std::vector<float>{1, 2});
}

TEST_CASE("columns of a file are named in braces, and a loader is gone through") {
  std::istringstream file("a,b,label\n1,2,0\n3,4,1\n5,6,0\n");
  const auto loader = dataset::from_csv(file, {"a", "b"}, "label").batched(2);
  CHECK(loader.num_samples() == 3);
  double sum = 0;
  for (const auto& [input, target] : loader) sum += input.sum().item() + target.sum().item();
  CHECK(sum == 22.0);
}

TEST_CASE("lists are written in braces, of any type that fits") {
  const std::vector<std::pair<std::string, std::string>> pairs{{"dog", "mammal"},
                                                               {"cat", "mammal"}};
  const auto tree = Hierarchy::from_edges(pairs);
  CHECK(tree.size() == 3);
  CHECK(Hierarchy::from_parents({-1, 0, 0}).size() == 3);
  const std::vector<int> parents{-1, 0, 0, 1};
  CHECK(Hierarchy::from_parents(parents).depth() == 2);
  HierarchyEmbedding embedding({.dim = 2, .epochs = 1, .burn_in = 0});
  embedding.fit(tree);
  CHECK(embedding.nearest_many({"dog", "cat"}, 1).indices.shape() == Shape{2, 1});
  const Tensor x(1, 2, {0.5, 0.5}), y(1, 2, {0.25, 0.75});
  CHECK(Tensor::cat_rows({x, y}).shape() == Shape{2, 2});
  CHECK(z_space_barycenter({x, y}).density.sum().item() == doctest::Approx(1.0));
}

TEST_CASE("a selection gives two values") {
  const auto [values, indices] = topk(Tensor(1, 4, {3, 1, 4, 1}), 2).pair();
  CHECK(values.data() == std::vector<float>{4, 3});
  CHECK(indices.at(0, 1) == 0);
}

TEST_CASE("errors are caught by class") {
  CHECK_THROWS_AS((void)Tensor(1, 2).at(0, 5), OutOfRange);
  CHECK_THROWS_AS((void)Tensor::load("/nowhere/at/all"), IoError);
  CHECK_THROWS_AS((void)Tensor(1, 2).matmul(Tensor(3, 1)), InvalidArgument);
}

TEST_CASE("Ctrl-C ends a fit after its batch") {
  auto net = nn::sequential({nn::Linear(2, 1)});
  ModuleTrainer trainer;
  bool pressed = false;
  const auto loss = [&](const Tensor& p, const Tensor& t) {
    if (!std::exchange(pressed, true)) std::raise(SIGINT);
    return (p - t).pow(2).mean();
  };
  const CtrlC scope;
  CHECK_THROWS_AS((void)trainer.fit(net, loss, batches(), 1'000'000, {}, {.progress = {}}),
                  Interrupted);
  CHECK(trainer.step() >= 1);
}
