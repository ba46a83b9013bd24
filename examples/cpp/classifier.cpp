// From a table to named predictions, by a network of one's own.
//
// Expected output:
//   trained on 192 pets
//   0    cat
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;
namespace nn = spiraltorch::nn;

int main() {
  st::manual_seed(0);
  const auto [train, check] = st::dataset::from_table("examples/pets.csv", "kind").holdout(0.2);
  const auto& table = *train.encoding();  // numbers, categories, dates: inferred from the cells
  const auto net = nn::sequential(
      {nn::Linear(table.width(), 16), nn::ReLU(), nn::Linear(16, std::ssize(table.classes()))});
  st::ModuleTrainer trainer({.optimizer = st::optim::Adam(net->parameters(), {.lr = 0.01})});
  trainer.fit(net, nn::CrossEntropy(), train.shuffle(0).batched(16), 40, check, {.progress = {}});
  std::cout << "trained on " << *train.num_samples() << " pets\n";
  std::cout << st::predict(net, {{"weight", 4.2},
                                 {"hours_asleep", 15},
                                 {"ears", "upright"},
                                 {"arrived", "2024-05-02"}})
            << '\n';
}
