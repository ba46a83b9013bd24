#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <random>
#include <sstream>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "check_error.hpp"
#include "small_fits.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/embed/report.hpp"

using namespace spiraltorch;

namespace {

using Edges = std::vector<NamedEdge>;

// Each node's numbers, by name: those that are trained, to the last bit.
std::map<std::string, std::vector<double>> points_of(const HierarchyEmbedding& e) {
  const std::vector<double> all = e.coordinates();
  const std::size_t width = all.size() / e.names().size();
  std::map<std::string, std::vector<double>> out;
  for (std::size_t i = 0; i < e.names().size(); ++i) {
    const auto first = all.begin() + static_cast<std::ptrdiff_t>(i * width);
    out[e.names()[i]] = {first, first + static_cast<std::ptrdiff_t>(width)};
  }
  return out;
}

HierarchyEmbedding through_file(const HierarchyEmbedding& e, bool hierarchy = false) {
  std::stringstream file;
  e.save(file, {.hierarchy = hierarchy});
  return HierarchyEmbedding::load(file);
}

void check_inside(const HierarchyEmbedding& e) {
  if (e.options().manifold == "euclidean") {
    for (const double x : e.coordinates()) CHECK(std::isfinite(x));
    return;
  }
  const std::vector<double> unit = e.unit_coordinates();
  const auto dim = static_cast<std::size_t>(e.options().dim);
  for (std::size_t i = 0; i < unit.size(); i += dim) {
    double square = 0.0;
    for (std::size_t j = i; j < i + dim; ++j) square += unit[j] * unit[j];
    CHECK(square < 1.0);  // false for NaN, too
  }
}

// Node i below any earlier one, now and then below two; named by `prefix` and number.
Edges random_edges(std::int64_t nodes, std::mt19937& random) {
  Edges out;
  const auto name = [](std::int64_t i) { return "n" + std::to_string(i); };
  for (std::int64_t i = 1; i < nodes; ++i) {
    const auto below = [&] {
      return static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(i));
    };
    out.push_back({name(i), name(below())});
    if (random() % 7 == 0) out.push_back({name(i), name(below())});
  }
  return out;
}

// Those edges whose nodes stay, in any order.
Edges thinned(Edges edges, std::size_t without, std::mt19937& random) {
  std::shuffle(edges.begin(), edges.end(), random);
  edges.resize(edges.size() - without);
  return edges;
}

}  // namespace

TEST_CASE("extend leaves the existing points of random trees unchanged") {
  const std::vector<EmbeddingOptions> kinds{
      {.dim = 3},
      {.dim = 5, .curvature = -2.5, .objective = "focused", .dtype = "float64"},
      {.dim = 2, .manifold = "lorentz", .curvature = -0.5},
      {.dim = 3, .manifold = "euclidean"},
      {.dim = 3, .closure = false}};
  for (std::uint32_t seed = 0; seed < 10; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    EmbeddingOptions options = kinds[seed % kinds.size()];
    options.epochs = 5;
    options.burn_in = 1;
    const Edges all = random_edges(60, random);
    HierarchyEmbedding e(options);
    e.fit(Hierarchy::from_edges(thinned(all, 25, random)));
    e = through_file(e);  // which knows no former ancestors
    for (const std::size_t without : {15U, 6U, 0U}) {
      const auto before = points_of(e);
      const Hierarchy h = Hierarchy::from_edges(thinned(all, without, random));
      const EmbeddingGrowth growth = e.extend(h);
      CHECK(e.names() == h.nodes());
      CHECK(growth.moved.empty());
      check_inside(e);
      const auto now = points_of(e);
      std::size_t added = 0;
      for (const auto& [name, point] : now) {
        const auto old = before.find(name);
        if (old == before.end()) {
          ++added;
        } else {
          CHECK(old->second == point);
        }
      }
      CHECK(growth.added.size() == added);
      CHECK(growth.removed.size() == before.size() + added - now.size());
      e = through_file(e);
      CHECK(points_of(e) == now);
    }
  }
}

TEST_CASE("a new node has its ancestors before all others") {
  const Hierarchy whole = tree(121);  // five levels
  HierarchyEmbedding e({.dim = 5, .objective = "focused", .epochs = 100, .burn_in = 10});
  e.fit(whole.subtree("0"));
  CHECK(e.evaluate(whole).map > 0.99);
  // One leaf more below each node of the last level but one, and a level between two others.
  for (int i = 13; i < 40; ++i) {
    const std::string parent = std::to_string(i), name = "new " + parent;
    const Tensor point = e.place({parent});
    const std::int64_t row = e.size();
    CHECK(e.add(name, {parent}) == row);
    CHECK(e.vector(name).data() == point.data());
    const auto near = e.nearest(name, 1);
    CHECK(near[0].first == parent);
  }
  CHECK(e.evaluate(*e.hierarchy()).map > 0.98);
  e.add("between", {"1"}, {"4", "5"});
  const auto h = e.hierarchy();
  CHECK(h->subtree("between").size() == 1 + 2 * (1 + 3 + 9 + 3));
  CHECK(h->edges().size() == static_cast<std::size_t>(h->size()) - 1);
  CHECK(e.evaluate(*h).map > 0.97);
}

TEST_CASE("extend follows removed, restored, moved and relabelled nodes") {
  const auto read = [](const char* text) { return Hierarchy::read_text(text); };
  const Hierarchy old = read("id,parent,label\na,,A\nb,a,B\nc,a,C\nd,b,D\ne,b,E\nf,c,F\ng,d,G\n");
  HierarchyEmbedding e = fitted(old, quick());
  const auto before = points_of(e);
  // d with g below it goes to c, e goes altogether, b is called otherwise, h comes above f.
  const Hierarchy now = read("id,parent,label\nd,c,D\na,,A\nb,a,Bee\nc,a,C\nh,c,H\nf,h,F\ng,d,G\n");
  const EmbeddingGrowth growth = e.extend(now);
  CHECK(growth.added == std::vector<std::string>{"h"});
  CHECK(growth.removed == std::vector<std::string>{"e"});
  CHECK(growth.moved == std::vector<std::string>{"d", "g"});
  CHECK(e.names() == now.nodes());
  CHECK(e.index("Bee") == e.index("b"));
  CHECK_FALSE(e.contains("B"));
  const auto after = points_of(e);
  for (const char* name : {"a", "b", "c", "f"}) CHECK(after.at(name) == before.at(name));
  // The same once more changes nothing, and training goes on from there.
  CHECK(to_text(e.extend(now)) == "EmbeddingGrowth(added=0, removed=0, moved=0)");
  CHECK(points_of(e) == after);
  CHECK(e.resume(now));
}

TEST_CASE("old points move where refinement is asked for, and there alone") {
  std::mt19937 random(5);
  const Edges all = random_edges(80, random);
  const Hierarchy part = Hierarchy::from_edges(Edges(all.begin(), all.begin() + 60));
  const Hierarchy whole = Hierarchy::from_edges(all);
  const HierarchyEmbedding start = fitted(part, quick());
  HierarchyEmbedding plain = start, near = start, every = start;
  plain.extend(whole);
  const EmbeddingGrowth some = near.extend(whole, {.refine = EmbeddingRefine::near});
  const EmbeddingGrowth more = every.extend(whole, {.refine = "all", .epochs = 5});
  CHECK_FALSE(some.moved.empty());
  CHECK_FALSE(more.moved.empty());
  CHECK(near.evaluate(whole).map > plain.evaluate(whole).map);
  CHECK(every.evaluate(whole).map > plain.evaluate(whole).map);
  const auto before = points_of(start), after = points_of(near);
  for (const auto& [name, point] : before) {
    const bool moved = std::ranges::find(some.moved, name) != some.moved.end();
    CHECK((after.at(name) != point) == moved);
  }
}

TEST_CASE("refinement never costs precision, whatever the embedding") {
  const Hierarchy h = tree(121);
  const std::vector<EmbeddingOptions> kinds{{.dim = 2, .manifold = "euclidean"},
                                            {.dim = 5, .manifold = "euclidean", .dtype = "float64"},
                                            {.dim = 2, .goal = "parent"},
                                            {.dim = 3, .closure = false}};
  for (EmbeddingOptions options : kinds) {
    CAPTURE(options.manifold);
    CAPTURE(options.goal);
    options.epochs = 20;
    const auto precision = [&](const HierarchyEmbedding& e) {
      const double parents = e.evaluate(h, {}, 0, "parents").map;
      if (!options.closure) return parents;
      return e.evaluate(h).map + (options.goal == "parent" ? parents : 0.0);
    };
    HierarchyEmbedding e = fitted(h, options);
    const double before = precision(e);
    e.extend(h, {.refine = "all"});
    CHECK(precision(e) > before - 1e-3);  // means over other numbers of nodes
  }
}

TEST_CASE("refinement brings direct parents nearer where these are the goal") {
  const Hierarchy h = Hierarchy::wordnet_mammals().subtree("ungulate.n.01");
  HierarchyEmbedding e({.dim = 3, .epochs = 30, .burn_in = 5, .goal = "parent"});
  e.fit(h);
  const double ancestors = e.evaluate(h).map, parents = e.evaluate(h, {}, 0, "parents").map;
  e.extend(h, {.refine = "all"});
  CHECK(e.evaluate(h, {}, 0, "parents").map > parents + 0.03);
  CHECK(e.evaluate(h).map > ancestors);
}

TEST_CASE("extend grows cyclic graphs by their direct edges") {
  Edges ring;
  const auto link = [&](const std::string& a, const std::string& b) {
    ring.push_back({a, b});
    ring.push_back({b, a});
  };
  for (int i = 0; i < 12; ++i) link(std::to_string(i), std::to_string((i + 1) % 12));
  HierarchyEmbedding e({.dim = 3, .epochs = 100, .closure = false});
  e.fit(Hierarchy::from_edges(ring));
  const auto before = points_of(e);
  link("new", "3");
  const EmbeddingGrowth growth = e.extend(Hierarchy::from_edges(ring));
  CHECK(growth.added == std::vector<std::string>{"new"});
  CHECK(growth.moved.empty());
  CHECK(e.nearest("new", 1)[0].first == "3");
  for (const auto& [name, point] : before) CHECK(points_of(e).at(name) == point);
  e = HierarchyEmbedding({.dim = 3, .epochs = 2});
  e.fit(tree(5));
  check_fails(Errc::invalid_value, {"cycle", "without_cycles"},
              [&] { e.extend(Hierarchy::from_edges(ring)); });
}

TEST_CASE("a stopped training resumes with the new nodes") {
  HierarchyEmbedding e(quick());
  e.fit(tree(40), [](const EmbeddingProgress& p) { return p.epoch < 5; });
  const Hierarchy larger = tree(60);
  e.extend(larger);
  CHECK(e.epochs_done() == 5);
  CHECK(e.resume(larger));
  CHECK(e.epochs_done() == 14);
}

TEST_CASE("a hierarchy may grow from a single node, in any number of dimensions") {
  for (const std::int64_t dim : {1, 2, 17}) {
    for (const char* manifold : {"poincare", "euclidean"}) {
      CAPTURE(dim);
      CAPTURE(manifold);
      HierarchyEmbedding e({.dim = dim, .manifold = manifold, .epochs = 2, .burn_in = 0});
      e.fit(Hierarchy::from_edges({{"0", ""}}));
      e.add("root", {});
      e.add("above", {}, {"0", "root"});
      e.add("leaf", {"root", "0"});
      e.extend(star(30));
      e.extend(chain(30), {.refine = "near"});
      CHECK(e.size() == 30);
      check_inside(e);
    }
  }
}

TEST_CASE("points from elsewhere take new nodes, too") {
  HierarchyEmbedding e = HierarchyEmbedding::from_points({"animal", "dog", "cat"},
                                                         Tensor(3, 2, {0, 0, 0.6F, 0, 0, 0.6F}));
  CHECK(e.add("pug", {"dog"}) == 3);
  CHECK(e.nearest("pug", 1)[0].first == "dog");
  CHECK(e.hierarchy() == nullptr);
  for (const float scale : {1e-6F, 1.0F, 1e5F}) {
    CAPTURE(scale);
    const Tensor points = Tensor(3, 2, {0, 0, 6, 0, 2, 2}) * scale;
    HierarchyEmbedding flat = HierarchyEmbedding::from_points({"animal", "dog", "cat"}, points,
                                                              {.manifold = "euclidean"});
    flat.add("pug", {"dog"});
    CHECK(flat.nearest("pug", 1)[0].first == "dog");
  }
  // As far out as flat points may lie: the file opens again.
  HierarchyEmbedding far = HierarchyEmbedding::from_points(
      {"animal", "dog"}, search::PointRows{{0.0, 0.0, 1048000.1, 0.0}, 2},
      {.manifold = "euclidean"});
  far.add("pug", {"dog"});
  far.add("small pug", {"pug"});
  CHECK(points_of(HierarchyEmbedding::from_bytes(far.to_bytes())) == points_of(far));
}

TEST_CASE("bytes keep the hierarchy, and a damaged one is refused") {
  const HierarchyEmbedding e = fitted(tree(9), quick());
  const auto retained = HierarchyEmbedding::from_bytes(e.to_bytes()).hierarchy();
  REQUIRE(retained != nullptr);
  CHECK(retained->edges().size() == 8);
  const SafetensorsFile file = parse_safetensors("test", "bytes", e.to_bytes());
  for (const char* name : {"hierarchy.edges", "hierarchy.texts"}) {
    for (const std::size_t size : {15U, 16U}) {  // less than an edge, and one of unknown nodes
      const std::vector junk(size, std::byte{'7'});
      auto entries = file.entries;
      *std::ranges::find(entries, name, &SafetensorsEntry::name) = {
          name, "U8", {std::ssize(junk)}, junk};
      const auto bytes = pack_safetensors("test", entries, file.metadata);
      check_error(Errc::io, [&] { (void)HierarchyEmbedding::from_bytes(bytes); });
    }
  }
}

TEST_CASE("what cannot be added is refused, and changes nothing") {
  HierarchyEmbedding e({.dim = 2});
  check_error(Errc::empty_input, [&] { e.add("x", {}); });
  check_error(Errc::empty_input, [&] { e.extend(tree(5)); });
  e = fitted(tree(9), {.dim = 2, .epochs = 1, .burn_in = 0, .goal = "distances"});
  check_error(Errc::unsupported, [&] { e.add("x", {"0"}); });
  check_error(Errc::unsupported, [&] { e.extend(tree(12)); });
  e = fitted(Hierarchy::from_edges({{"dog", "mammal"}, {"pug", "dog"}, {"cat", "mammal"}}),
             quick());
  const auto before = points_of(e);
  check_fails(Errc::out_of_range, {"'dgo'", "did you mean 'dog'"}, [&] { (void)e.place({"dgo"}); });
  check_fails(Errc::invalid_value, {"'dog'", "a new one"}, [&] { e.add("dog", {"mammal"}); });
  check_error(Errc::invalid_value, [&] { e.add("", {"mammal"}); });
  check_error(Errc::invalid_value, [&] { e.add("\xff", {"mammal"}); });
  check_fails(Errc::invalid_value, {"cycle", "'mammal', an ancestor of the parent 'pug'"},
              [&] { e.add("x", {"pug"}, {"mammal"}); });
  check_fails(Errc::invalid_value, {"'dog'"}, [&] { e.add("x", {"dog"}, {"dog"}); });
  check_fails(Errc::invalid_value, {"'far'", "'near'"},
              [&] { e.extend(tree(5), {.refine = "far"}); });
  check_error(Errc::invalid_value, [&] { e.extend(tree(5), {.refine = "near", .epochs = 0}); });
  check_error(Errc::invalid_value, [&] { e.extend(tree(5), {.epochs = 3}); });
  CHECK(points_of(e) == before);
  std::int64_t refused = 0;
  e.fit(*e.hierarchy(), [&](const EmbeddingProgress&) {
    check_fails(Errc::invalid_value, {"being trained"}, [&] { e.add("x", {"dog"}); });
    ++refused;
    return false;
  });
  CHECK(refused == 1);
  CHECK(e.size() == 4);
}

TEST_CASE("an interrupted extension leaves the embedding as it was") {
  struct Enough {};
  HierarchyEmbedding e = fitted(tree(40), quick());
  const auto before = points_of(e);
  const Hierarchy larger = tree(4000);
  const InterruptScope scope([] { throw Enough(); }, TimeSpan(0.001));
  CHECK_THROWS_AS(e.extend(larger), Enough);
  CHECK(e.size() == 40);
  CHECK(points_of(e) == before);
}

TEST_CASE("new edges alone give the same points as the whole hierarchy") {
  Edges edges{{"dog", "mammal"}, {"cat", "mammal"}, {"mammal", "animal"}};
  HierarchyEmbedding by_whole({.dim = 3, .epochs = 5, .burn_in = 0});
  by_whole.fit(Hierarchy::from_edges(edges));
  HierarchyEmbedding by_new(by_whole);
  edges.push_back({"pug", "dog"});
  (void)by_whole.extend(Hierarchy::from_edges(edges));
  const auto growth = by_new.extend(Hierarchy::from_edges({edges.back()}), {.add = true});
  CHECK(growth.added == std::vector<std::string>{"pug"});
  CHECK(growth.removed.empty());
  CHECK(points_of(by_new) == points_of(by_whole));
}

TEST_CASE("a file contains the hierarchy, which is the default of the calls that take one") {
  const Hierarchy tree = Hierarchy::from_edges({{"b", "a", 2.0}, {"c", "a"}, {"d", "b"}});
  HierarchyEmbedding whole({.dim = 2, .epochs = 6, .burn_in = 0}), half = whole;
  whole.fit(tree);
  half.fit(tree, [](const EmbeddingProgress& p) { return p.epoch < 3; });
  HierarchyEmbedding loaded = through_file(half, true);
  CHECK(loaded.hierarchy()->write_text("csv") == tree.write_text("csv"));
  int epochs = 0;
  CHECK(loaded.resume([&](const EmbeddingProgress&) { ++epochs; }));
  CHECK(epochs == 3);
  CHECK(points_of(loaded) == points_of(whole));
  CHECK(loaded.evaluate().pairs == 4);
  CHECK(loaded.evaluate_distances().pairs == 6);
  CHECK(loaded.evaluate_links(Hierarchy::from_edges({{"d", "a"}})).pairs == 1);
  CHECK(embedding_report(loaded, {.compare = false}).evaluation.pairs == 4);
  for (HierarchyEmbedding bare : {through_file(half), half.without_hierarchy()}) {
    check_fails(Errc::invalid_value, {"contains no hierarchy"}, [&] { bare.resume(); });
    CHECK(bare.resume(tree));
  }
}
