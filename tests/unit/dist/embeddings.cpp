#include <random>

#include "world.hpp"

namespace {

// Two roots, and some nodes with two parents, in any order.
std::vector<st::NamedEdge> random_edges(std::size_t nodes) {
  std::mt19937 random(3);
  std::vector<st::NamedEdge> out;
  for (std::size_t i = 2; i < nodes; ++i) {
    do {
      out.push_back({std::to_string(i), std::to_string(random() % i)});
    } while (random() % 20 == 0);
  }
  out.push_back(out.back());
  std::shuffle(out.begin(), out.end(), random);
  return out;
}

st::HierarchyEmbedding trained_alone(const st::Hierarchy& tree,
                                     const st::EmbeddingOptions& options) {
  const st::distributed::Scope alone;
  st::HierarchyEmbedding out(options);
  out.fit(tree);
  return out;
}

void check_same(const st::EmbeddingEvaluation& a, const st::EmbeddingEvaluation& b) {
  CHECK(std::tie(a.mean_rank, a.map, a.nodes, a.pairs, a.sampled) ==
        std::tie(b.mean_rank, b.map, b.nodes, b.pairs, b.sampled));
  for (const auto& [depth, level] : b.per_depth) CHECK(a.per_depth.at(depth).map == level.map);
}

}  // namespace

TEST_CASE("dist: trained embeddings equal those of one process") {
  const int threads = 1 + world().rank() % 3;
  const auto tree = st::Hierarchy::from_edges(random_edges(62'001));  // several waves
  for (st::EmbeddingOptions options : std::vector<st::EmbeddingOptions>{
           {},
           {.dim = 3, .dtype = "float64"},
           {.dim = 2, .manifold = "euclidean", .sampling_power = 0.75, .mode = "pools"},
           {.dtype = "float64", .goal = "parent"}}) {
    options.epochs = options.burn_in = 1;
    options.negatives = 10;
    options.threads = threads;
    const std::int64_t before = world().bytes_sent();
    st::HierarchyEmbedding all(options);
    CHECK_FALSE(all.fit(tree, [](const auto&) { return world().rank() > 0; }));
    CHECK(all.epochs_done() == 1);
    CHECK(all.resume(tree));
    CHECK(all.coordinates() == trained_alone(tree, options).coordinates());
    if (world().world_size() > 1 && world().rank() < 4)
      CHECK(world().bytes_sent() - before > tree.size());
    check_same(st::distributed::evaluate(all, tree, 101, 5), all.evaluate(tree, 101, 5));
  }
}

TEST_CASE("dist: shards train, answer and load as one process does") {
  for (auto [nodes, options] : std::vector<std::pair<std::size_t, st::EmbeddingOptions>>{
           {9, {}},
           {20'011, {.threads = 2}},
           {1024, {.dim = 2, .curvature = -2.5}},
           {3000, {.dim = 5, .manifold = "lorentz", .dtype = "float64", .goal = "parent"}}}) {
    const TemporaryFolder folder;
    const auto edges = random_edges(nodes);
    std::vector<std::string> texts(5, "parent,child\n");
    for (std::size_t i = 0; i < edges.size(); ++i)
      texts[i * 5 / edges.size()] += edges[i].parent + ',' + edges[i].child + '\n';
    for (std::size_t i = 0; i < 5; ++i) folder.write(std::to_string(i) + ".csv", texts[i]);
    const auto shards = st::distributed::ShardedHierarchy::read({of_all_ranks(folder, "")});
    const auto tree = st::Hierarchy::from_edges(edges);
    CHECK(shards.pairs() == std::ssize(tree.closure().edges()));
    options.epochs = options.burn_in = 2;
    options.mode = "tiles";
    st::distributed::ShardedEmbedding half(shards, options);
    check_error(Errc::empty_input, [&] { (void)half.evaluate(); });
    CHECK_FALSE(half.fit([](const auto& p) { return p.epoch < 2; }));
    half.save(of_all_ranks(folder, "out"));
    auto all = st::distributed::ShardedEmbedding::load(of_all_ranks(folder, "out"), shards);
    CHECK(all.resume());
    const auto one = trained_alone(tree, options);
    CHECK(all.gather().names() == one.names());
    CHECK(all.gather().coordinates() == one.coordinates());
    check_same(all.evaluate(5000, 1), one.evaluate(tree, 5000, 1));
    for (const char* name : {"2", "8"}) CHECK(all.nearest(name, 12) == one.nearest(name, 12));
    check_error(Errc::out_of_range, [&] { (void)all.nearest("nobody"); });
    if (nodes > 5000) continue;

    options = {.dtype = options.dtype, .method = st::EmbeddingMethod::automatic};
    st::distributed::ShardedEmbedding exact(shards, options);
    CHECK(exact.fit());
    exact.save(of_all_ranks(folder, "out"));
    all = st::distributed::ShardedEmbedding::load(of_all_ranks(folder, "out"), shards);
    CHECK(all.resume());
    const auto constructed = trained_alone(tree, options);
    REQUIRE(constructed.exact_nodes());
    CHECK(all.exact_nodes() == constructed.exact_nodes());
    CHECK(all.gather().exact_nodes() == constructed.exact_nodes());
    CHECK(all.gather().coordinates() == constructed.coordinates());
  }
}
