// A service that many threads ask which animals are alike.
//
// Expected output:
//   dog.n.01: canine.n.02
//   whale.n.02: cetacean.n.01
//   did you mean 'dog.n.01'?
//   between dog and cat: mammal.n.01
#include <future>
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;

std::string neighbours(const st::HierarchyEmbedding& animals, const std::string& name) try {
  std::string line = name + ':';
  for (const auto& [other, distance] : animals.nearest(name, 3)) line += ' ' + other;
  return line;
} catch (const st::OutOfRange& unknown) {
  return unknown.what();
}

int main() {
  st::HierarchyEmbedding animals(
      {.dim = 5, .objective = st::EmbeddingObjective::focused, .epochs = 60});
  animals.fit(st::Hierarchy::read("data/wordnet_mammals.tsv"));

  std::vector<std::future<std::string>> results;
  for (const char* name : {"dog.n.01", "whale.n.02", "dgo.n.01"}) {
    results.push_back(std::async(std::launch::async, neighbours, std::cref(animals), name));
  }
  for (auto& line : results) std::cout << line.get() << '\n';

  // Any point can be a query, such as the mean of two nodes.
  const auto both = st::Tensor::cat_rows({animals.vector("dog.n.01"), animals.vector("cat.n.01")});
  const st::Tensor midpoint = st::PoincareBall().frechet_mean(both);
  std::cout << "between dog and cat: " << animals.nearest(midpoint, 1)[0].first << '\n';
}
