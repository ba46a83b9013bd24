// A program with the macros of <windows.h>, the one header, and a seed that a static object sets.
//
// Expected output:
//   the seed holds
//   7 formats are read by their names
#define near
#define far
#include <cstdio>
#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;

const st::SpiralSession kSession({.device = "cpu", .seed = 42});
const st::Tensor kFirst = st::Tensor::randn(2, 2);

int main() {
  const st::Tensor second = st::Tensor::randn(2, 2);
  st::manual_seed(42);
  if (kFirst.allclose(st::Tensor::randn(2, 2)) && second.allclose(st::Tensor::randn(2, 2)))
    std::puts("the seed holds");

  const auto animals = st::Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}});
  int count = 0;
  for (const char* format : {"csv", "tsv", "json", "dot", "graphml", "newick", "skos"}) {
    const auto back = st::Hierarchy::read_text(animals.write_text(format), {.format = format});
    count += back.concept_of("dog").preferred_labels.at("") == "dog" ? 1 : 0;
  }
  std::printf("%d formats are read by their names\n", count);
}
