#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "timing.hpp"

// Time and quality of a whole training of a made-up tree, in 10 dimensions with the objective
// "focused". Usage: bench_large_tree DEVICE random|balanced|hubs NODES [seed]
namespace st = spiraltorch;

namespace {

constexpr std::int64_t kSample = 2000;  // nodes that are ranked against all others

// "random": any earlier node is the parent. "balanced": each node has eight children. "hubs": half
// of the nodes go to the parent of an earlier node, so that those with many children gain more.
st::Hierarchy tree_of(const std::string& shape, std::int64_t nodes, std::uint64_t seed) {
  std::mt19937_64 draw(seed);
  std::vector<std::int64_t> parents{-1};
  for (std::int64_t node = 1; node < nodes; ++node) {
    auto parent = static_cast<std::int64_t>(draw() % static_cast<std::uint64_t>(node));
    if (shape == "balanced") parent = (node - 1) / 8;
    if (shape == "hubs" && parent > 0 && draw() % 2 == 1) {
      parent = parents[static_cast<std::size_t>(parent)];
    }
    parents.push_back(parent);
  }
  return st::Hierarchy::from_parents(parents);
}

bool is_count(std::string_view word) {
  return !word.empty() && word.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

int main(int argc, char** argv) try {
  const std::string shape = argc > 3 ? argv[2] : "";
  if ((shape != "random" && shape != "balanced" && shape != "hubs") ||
      !std::all_of(argv + 3, argv + argc, is_count)) {
    std::fputs("usage: bench_large_tree DEVICE random|balanced|hubs NODES [seed]\n", stderr);
    return 2;
  }
  st::EmbeddingOptions options;
  options.dim = 10;
  options.objective = "focused";
  options.device = argv[1];
  options.seed = argc > 4 ? std::strtoull(argv[4], nullptr, 10) : 0;
  const st::Hierarchy tree = tree_of(shape, std::strtoll(argv[3], nullptr, 10), options.seed);
  st::HierarchyEmbedding embedding(options);
  const double training = seconds([&] { embedding.fit(tree); });
  const st::EmbeddingEvaluation result = embedding.evaluate(tree, kSample);
  std::printf("%s, %s tree of %lld nodes, seed %llu: %.1f s, mean rank %.2f, MAP %.3f\n", argv[1],
              shape.c_str(), static_cast<long long>(tree.len()),
              static_cast<unsigned long long>(options.seed), training, result.mean_rank,
              result.map);
  return 0;
} catch (const st::Error& e) {
  std::fprintf(stderr, "%s\n", e.what());
  return 1;
}
