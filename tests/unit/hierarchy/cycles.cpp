// Hierarchies without cycles, and what is known of the nodes that were merged.
#include <random>
#include <set>

#include "check_error.hpp"
#include "spiraltorch/embed/embedding.hpp"

using namespace spiraltorch;

namespace {

using NamedPairs = std::set<std::pair<std::string, std::string>>;

NamedPairs named_pairs(const Hierarchy& h) {
  NamedPairs out;
  const auto name = [&](std::int32_t i) { return h.nodes()[static_cast<std::size_t>(i)]; };
  for (const Edge& e : h.edges()) out.emplace(name(e.child), name(e.parent));
  return out;
}

const Hierarchy kLoop = Hierarchy::from_edges({{"x", "top"}, {"y", "x"}, {"x", "y"}, {"z", "y"}});

}  // namespace

TEST_CASE("drop leaves out the edge that closes a cycle") {
  const Hierarchy h = kLoop.without_cycles(CyclePolicy::drop);
  CHECK(named_pairs(h) == NamedPairs{{"x", "top"}, {"y", "x"}, {"z", "y"}});
  CHECK(h.nodes() == kLoop.nodes());
  CHECK(h.warnings().size() == 1);
  const Hierarchy ring = Hierarchy::from_edges({{"a", "b"}, {"b", "c"}, {"c", "a"}});
  CHECK(named_pairs(ring.without_cycles(CyclePolicy::drop)) == NamedPairs{{"a", "b"}, {"b", "c"}});
  CHECK(kLoop.closure(CyclePolicy::drop).edges().size() == 6);
}

TEST_CASE("without_cycles keeps an acyclic hierarchy, and 'raise' names a cycle") {
  const Hierarchy tree = Hierarchy::from_edges({{"a", "b"}, {"b", "c"}, {"a", "c"}});
  for (const auto policy : {CyclePolicy::raise, CyclePolicy::collapse, CyclePolicy::drop}) {
    CHECK(named_pairs(tree.without_cycles(policy)) == named_pairs(tree));
  }
  check_error(Errc::invalid_value, [] { (void)kLoop.without_cycles(CyclePolicy::raise); });
}

TEST_CASE("random graphs lose their cycles and as few edges as a descent from the roots needs") {
  std::mt19937 engine(5);
  for (int trial = 0; trial < 50; ++trial) {
    const auto n = static_cast<int>(3 + engine() % 20);
    std::vector<NamedEdge> edges;
    for (int i = 0; i < 2 * n; ++i) {
      edges.push_back({std::to_string(engine() % std::uint32_t(n)),
                       std::to_string(engine() % std::uint32_t(n))});
    }
    edges.push_back({"0", "1"});
    const Hierarchy h = Hierarchy::from_edges(edges);
    const Hierarchy free = h.without_cycles(CyclePolicy::drop);
    CHECK(free.report().depth.has_value());
    const NamedPairs all = named_pairs(h), left = named_pairs(free);
    CHECK(std::includes(all.begin(), all.end(), left.begin(), left.end()));
    for (const auto& lost : all) {  // each lost edge closes a cycle with those that stay
      if (left.contains(lost)) continue;
      std::vector<NamedEdge> again{{lost.first, lost.second}};
      for (const auto& [child, parent] : left) again.push_back({child, parent});
      CHECK_FALSE(Hierarchy::from_edges(again).report().depth.has_value());
    }
  }
}

TEST_CASE("names of merged nodes stay known to the hierarchy and to its embedding") {
  const Hierarchy merged = kLoop.without_cycles(CyclePolicy::collapse);
  CHECK(merged.nodes() == std::vector<std::string>{"x", "top", "z"});
  CHECK(merged.index("y") == merged.index("x"));
  CHECK(merged.closure().contains("y"));
  const Hierarchy below = merged.subtree("x");
  CHECK(below.index("y") == below.index("x"));
  HierarchyEmbedding embedding({.dim = 2, .epochs = 5});
  embedding.fit(merged);
  CHECK(embedding.index("y") == embedding.index("x"));
  CHECK(embedding.evaluate(kLoop).map == embedding.evaluate(merged).map);
}
