#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/progress.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

using namespace spiraltorch;

namespace {

// Node i below i/2 and, so that it is no forest, below i/3.
Hierarchy two_parents(std::int64_t nodes) {
  std::vector<NamedEdge> edges;
  for (std::int64_t i = 2; i < nodes; ++i) {
    edges.push_back({std::to_string(i), std::to_string(i / 2)});
    if (i % 5 == 0) edges.push_back({std::to_string(i), std::to_string(i / 3)});
  }
  return Hierarchy::from_edges(edges);
}

}  // namespace

TEST_CASE("long calls on a hierarchy report their progress") {
  std::map<std::string, std::vector<CallProgress>, std::less<>> heard;
  const auto listen = [&](const CallProgress& p) { heard[std::string(p.call)].push_back(p); };
  const ProgressScope scope(listen, std::chrono::milliseconds(1));
  const Hierarchy tree = two_parents(20'000);
  HierarchyEmbedding embedding({.dim = 4, .epochs = 6});
  embedding.fit(tree);
  (void)embedding.evaluate(tree);
  for (const char* call : {"fit", "evaluate"}) {
    CAPTURE(call);
    const auto& all = heard[call];
    REQUIRE_FALSE(all.empty());
    const std::int64_t total = all.front().total;
    CHECK(total == (std::string(call) == "evaluate" ? tree.size() - 1 : total));
    std::int64_t before = 0;
    for (const CallProgress& p : all) {
      CHECK(p.total == total);
      CHECK(p.done >= before);
      CHECK(p.done <= total);
      before = p.done;
    }
  }
}

TEST_CASE("lists of a temporary object stay valid") {
  const auto made = [] { return Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}}); };
  std::string all;
  for (const std::string& name : made().nodes()) all += name + ' ';
  for (const Edge& edge : made().edges()) all += std::to_string(edge.parent);
  CHECK(all == "dog mammal cat 11");
}

TEST_CASE("hierarchies come from lists, pairs, numbers and streams") {
  const std::vector<std::pair<std::string, std::string>> pairs{{"b", "a"}, {"c", "a"}};
  const Hierarchy tree = Hierarchy::from_edges(pairs);
  CHECK(tree.nodes() == std::vector<std::string>{"b", "a", "c"});
  CHECK(Hierarchy::from_parents({-1, 0, 0}).edges().size() == 2);
  CHECK(Hierarchy::from_parents(std::vector<int>{-1, 0, 1}).depth() == 2);
  std::stringstream file;
  tree.write(file, "tsv");
  const Hierarchy back = Hierarchy::read(file);
  CHECK(back.size() == 3);
  CHECK(back.roots() == std::vector<std::string>{"a"});
}

TEST_CASE("an embedding goes through a stream; its options are checked words") {
  const Hierarchy tree = Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}});
  HierarchyEmbedding embedding({.dim = 2,
                                .manifold = EmbeddingManifold::poincare,
                                .objective = EmbeddingObjective::focused,
                                .device = DeviceId{}});
  CHECK(embedding.size() == 0);
  embedding.fit(tree);
  CHECK(embedding.size() == 3);
  std::stringstream file;
  embedding.save(file);
  const HierarchyEmbedding back = HierarchyEmbedding::load(file);
  CHECK(back.coordinates() == embedding.coordinates());
  CHECK(back.options().objective == "focused");
  CHECK(back.nearest_many({"dog", "cat"}, 1).indices.shape() == Shape{2, 1});
}
