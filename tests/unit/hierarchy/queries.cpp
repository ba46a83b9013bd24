// Exact queries, similarity and diff, with values worked out from their definitions.
#include <cmath>

#include "check_error.hpp"
#include "spiraltorch/embed/construction.hpp"
#include "spiraltorch/hierarchy.hpp"

using namespace spiraltorch;

namespace {

using Names = std::vector<std::string>;

Hierarchy pets() {
  return Hierarchy::from_edges({{"mammal", "animal"},
                                {"pet", "animal"},
                                {"dog", "mammal"},
                                {"dog", "pet"},
                                {"cat", "mammal"},
                                {"cat", "pet"},
                                {"pug", "dog"},
                                {"oak", "plant"}});
}

}  // namespace

TEST_CASE("relatives in a graph with several parents and roots") {
  const Hierarchy h = pets();
  CHECK(h.ancestors("pug") == Names{"dog", "mammal", "pet", "animal"});
  CHECK(h.path_text(h.index("animal>pet > dog")) == "animal > mammal > dog");
  CHECK(h.lowest_common_ancestors("pug", "cat") == Names{"mammal", "pet"});
  CHECK(h.lowest_common_ancestors({"pug", "cat", "pet"}) == Names{"pet"});
  CHECK(h.lowest_common_ancestor("pug", "oak") == std::nullopt);
  CHECK(h.distance("pug", "cat") == 3);
  CHECK(h.similarity("pug", "cat") == doctest::Approx(4.0 / 7));
  CHECK(h.most_similar("cat", 5, {.leaves = true}).front().first == "pug");
  const HierarchyEmbedding e = embed_hierarchy(h, {.dim = 5});
  CHECK(e.similarity("pug", "cat", "path") == 0.25);
  CHECK(e.most_similar("cat") == h.most_similar("cat"));
}

TEST_CASE("a text resolves to all nodes that it names, and parts record which names are ids") {
  HierarchyParts parts{
      .nodes = {"1", "2", "x/2"}, .edges = {{1, 0}, {2, 0}}, .labels = {"All", "A", "2"}};
  const Hierarchy h = Hierarchy::from_parts(parts);
  const std::vector<NodeMatch> found = h.resolve("2");
  REQUIRE(found.size() == 2);
  CHECK((found[0].node == 1 && found[0].kind == MatchKind::id));
  CHECK((found[1].node == 2 && found[1].kind == MatchKind::label));
  CHECK(h.index("1 > 2") == 1);
  CHECK(h.index("All > 2") == 2);
  parts.nodes[2] = "y/2";
  CHECK(h.diff(Hierarchy::from_parts(parts)).empty());  // both are spelled as derived names
  parts.has_id = {true, true, true};
  const Hierarchy newer = Hierarchy::from_parts(Hierarchy::from_parts(parts).parts());
  parts.nodes[2] = "x/2";
  CHECK(Hierarchy::from_parts(parts).diff(newer).added == Names{"y/2"});
  parts.has_id = {true};
  CHECK_THROWS_AS((void)Hierarchy::from_parts(parts), InvalidArgument);
}

TEST_CASE("queries over arrays of indices") {
  const Hierarchy h = pets();
  const auto one = h.indices({"pet"}), many = h.indices(Names{"pug", "pet", "oak"});
  CHECK(h.is_ancestor(one, many) == std::vector<std::uint8_t>{1, 0, 0});
  CHECK(h.lowest_common_ancestor(one, many) == std::vector<std::int32_t>{one[0], one[0], -1});
  CHECK(h.distance(many, one) == std::vector<double>{2, 0, INFINITY});
}

TEST_CASE("a hierarchy that was moved from has no nodes to query") {
  Hierarchy h = pets();
  const Hierarchy other = std::move(h);
  CHECK(!h.contains("animal > pet"));  // NOLINT(bugprone-use-after-move)
  CHECK(h.problems().empty());
  CHECK(h.diff(other).added.size() == 8);
}

TEST_CASE("a moved subtree is one change") {
  const auto before = Hierarchy::from_edges({{"a", "root"}, {"b", "root"}, {"c", "a"}, {"d", "c"}});
  const auto after = Hierarchy::from_edges({{"a", "root"}, {"b", "root"}, {"c", "b"}, {"d", "c"}});
  CHECK(before.diff(after).text() == "moved    root > b > c: from a to b\n");
  CHECK(before.diff(before).empty());
}

TEST_CASE("the error for an unknown node names the query that was called") {
  const auto h = Hierarchy::from_edges({{"Chairs", "Furniture"}});
  check_fails(Errc::out_of_range, {"[parents] ", "did you mean 'Chairs'"},
              [&] { (void)h.parents("Chiars"); });
  check_fails(Errc::out_of_range, {"[distance] "}, [&] { (void)h.distance("Chairs", "Chiars"); });
  check_fails(Errc::out_of_range, {"[index] "}, [&] { (void)h.index("Chiars"); });
}
