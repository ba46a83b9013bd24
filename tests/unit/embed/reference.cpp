#include <algorithm>
#include <cmath>
#include <sstream>
#include <string>

#include "base/safetensors.hpp"
#include "check_error.hpp"
#include "placed.hpp"
#include "some_points.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "trees.hpp"

using namespace spiraltorch;

// Answers against plain double arithmetic on an embedding's own coordinates, up to where trainings
// end: 1 − |x|² is at least 2·10⁻⁶ in float32, 10⁻¹² in float64.
namespace {

using Table = plain::Rows;
using plain::Kind;
using plain::points;

struct Plain {
  const Table& x;
  std::int64_t dim;

  [[nodiscard]] double square(std::int64_t a, std::int64_t b = -1) const {
    double sum = 0.0;
    for (std::int64_t j = 0; j < dim; ++j) {
      const double d = x[std::size_t(a * dim + j)] - (b < 0 ? 0.0 : x[std::size_t(b * dim + j)]);
      sum += d * d;
    }
    return sum;
  }
  [[nodiscard]] double distance(std::int64_t a, std::int64_t b) const {
    return 2 * std::asinh(std::sqrt(square(a, b) / ((1 - square(a)) * (1 - square(b)))));
  }
  // Nearest first, equal ones by number.
  [[nodiscard]] std::vector<std::int64_t> order(std::int64_t u, bool inner) const {
    std::vector<std::pair<double, std::int64_t>> all;
    for (std::int64_t v = 0; v < std::ssize(x) / dim; ++v) {
      if (v == u || (inner && !(square(v) < square(u)))) continue;
      all.emplace_back(square(u, v) / (1.0 - square(v)), v);
    }
    std::sort(all.begin(), all.end());
    std::vector<std::int64_t> out;
    for (const auto& [order, v] : all) out.push_back(v);
    return out;
  }
};

IndexTensor nearest(const Table& x, std::int64_t dim, bool wide,
                    const std::vector<std::int64_t>& queries, std::int64_t k, bool inner) {
  const std::vector<float> narrow(x.begin(), x.end());
  const auto nodes = std::ssize(x) / dim;
  const auto buffer = Buffer::allocate({}, x.size() * sizeof(double));
  if (wide) {
    upload(*buffer, 0, x.data(), x.size() * sizeof(double));
  } else {
    upload(*buffer, 0, narrow.data(), x.size() * sizeof(float));
  }
  const auto rows = IndexTensor::from_values(1, std::ssize(queries), queries);
  IndexTensor out = IndexTensor::empty(std::ssize(queries), k, ElementType::i32);
  const auto type = wide ? ElementType::f64 : ElementType::f32;
  const std::array in{operand(*buffer, {nodes, dim}, type), rows.operand()};
  const KernelOperand found = out.operand();
  const std::int64_t flag = inner ? 1 : 0;
  launch(OpId::embed_nearest, {.in = in, .out = {&found, 1}, .scalars = {}, .ints = {&flag, 1}});
  return out;
}

void check_nearest(Kind kind, std::int64_t nodes, std::int64_t dim, bool wide, std::int64_t count,
                   std::int64_t k) {
  CAPTURE(int(kind));
  CAPTURE(nodes);
  CAPTURE(dim);
  CAPTURE(wide);
  CAPTURE(k);
  const Table x = points(kind, nodes, dim, wide, static_cast<unsigned>(nodes + dim));
  std::vector<std::int64_t> queries;
  for (std::int64_t q = 0; q < count; ++q) queries.push_back((q * 7919 + 3) % nodes);
  for (const bool inner : {false, true}) {
    const auto got = nearest(x, dim, wide, queries, k, inner).tolist();
    for (std::size_t q = 0; q < queries.size(); ++q) {
      std::vector<std::int64_t> want = Plain{x, dim}.order(queries[q], inner);
      want.resize(static_cast<std::size_t>(k), -1);
      CHECK(got[q] == want);
    }
  }
}

// Of lines of a name and `width` numbers.
std::vector<double> numbers_in(std::string lines, std::size_t width) {
  std::replace(lines.begin(), lines.end(), ',', ' ');
  std::istringstream in(lines);
  std::vector<double> out;
  std::string word;
  for (std::size_t i = 0; in >> word; ++i) {
    if (i % (width + 1) != 0) out.push_back(std::stod(word));
  }
  return out;
}

}  // namespace

TEST_CASE("neighbours are those of plain loops in double, however far out") {
  for (const bool wide : {false, true}) {
    for (const Kind kind : {Kind::spread, Kind::near, Kind::places, Kind::clusters}) {
      check_nearest(kind, 900, 2, wide, 21, 10);
      check_nearest(kind, 500, 10, wide, 3, 10);
      check_nearest(kind, 130, 3, wide, 9, 129);
    }
    check_nearest(Kind::spread, 9000, 5, wide, 70, 4);  // several tiles and tasks
  }
  check_nearest(Kind::spread, 2, 1, false, 2, 1);
}

TEST_CASE("distances, neighbours and scores use the trained coordinates to their end") {
  for (const char* dtype : {"float32", "float64"}) {
    for (const double curvature : {-1.0, -4.0}) {
      const bool wide = std::string(dtype) == "float64";
      const Table x = points(Kind::spread, 200, 2, wide, 4);
      const HierarchyEmbedding e = placed_at(x, {.dim = 2, .curvature = curvature, .dtype = dtype});
      const Plain plain{x, 2};
      const double radius = 1 / std::sqrt(-curvature);
      for (const std::int64_t u : {0, 57, 199}) {
        const std::vector<std::int64_t> order = plain.order(u, false);
        const auto found = e.nearest(std::to_string(u), 12);
        REQUIRE(found.size() == 12);
        for (std::size_t i = 0; i < found.size(); ++i) {
          CHECK(found[i].first == std::to_string(order[i]));
          const double want = radius * plain.distance(u, order[i]);
          CHECK(found[i].second == doctest::Approx(want).epsilon(1e-12));
          CHECK(e.distance(std::to_string(u), found[i].first) ==
                doctest::Approx(want).epsilon(1e-12));
          if (i > 0) CHECK(found[i].second >= found[i - 1].second);
        }
        const auto above = e.ancestors_guess(std::to_string(u), 3);
        for (std::size_t i = 0; i < above.size(); ++i) {
          CHECK(above[i].first == std::to_string(plain.order(u, true)[i]));
        }
        const double lean = std::sqrt(plain.square(7)) - std::sqrt(plain.square(u));
        CHECK(e.score(std::to_string(u), "7") ==
              doctest::Approx(-(1 + 1000 * lean) * radius * plain.distance(u, 7)));
      }
    }
  }
}

TEST_CASE("a module has the points where they are, and training moves none that has no gradient") {
  const Table x = points(Kind::spread, 100, 2, false, 8);
  for (const double curvature : {-1.0, -2.0}) {
    const HierarchyEmbedding e = placed_at(x, {.dim = 2, .curvature = curvature});
    const auto module = e.to_module();
    const auto before = e.to_poincare().data();
    CHECK(module->weight().data() == before);
    CHECK(module->ball().rim() == 0.999999);
    if (curvature == -1.0) {
      CHECK(module->distance(3, 9) == doctest::Approx(e.distance("3", "9")).epsilon(1e-9));
    }
    optim::RiemannianAdam optimizer(module->parameters(), {.lr = 0.1, .lazy = false});
    module->forward(IndexTensor::from_values(1, 1, {5})).sum().backward();
    optimizer.step();
    const auto after = module->weight().data();
    for (std::size_t i = 0; i < before.size(); ++i) {
      if (i / 2 != 5) CHECK(after[i] == before[i]);
    }
  }
}

TEST_CASE("a float64 embedding beyond float32's reach: files, copies, exports, resumed bits") {
  // Leaves start at radius 23.7, where float32 rounds every one to the sphere or beyond.
  const Hierarchy tree = binary_tree(120);
  const TemporaryFolder folder;
  for (const char* manifold : {"poincare", "lorentz"}) {
    EmbeddingOptions o{.dim = 2,
                       .manifold = manifold,
                       .epochs = 6,
                       .burn_in = 0,
                       .init_radius = 1 - 1e-10,
                       .dtype = "float64"};
    HierarchyEmbedding whole(o);
    whole.fit(tree);
    HierarchyEmbedding part(o);
    part.fit(tree, [](const EmbeddingProgress& p) { return p.epoch < 3; });
    part.save(folder.file("part"));
    HierarchyEmbedding back = HierarchyEmbedding::load(folder.file("part"));
    CHECK(back.coordinates() == part.coordinates());
    CHECK(back.vectors().data() == part.vectors().data());
    HierarchyEmbedding copy = HierarchyEmbedding::from_bytes(part.to_bytes());
    for (HierarchyEmbedding* e : {&back, &copy}) {
      CHECK(e->resume(tree));
      CHECK(e->coordinates() == whole.coordinates());
    }
    const Tensor lorentz = whole.to_lorentz();
    double farthest = 0.0;
    for (std::int64_t i = 0; i < 120; ++i) {
      double square = 0.0;  // of the float32 copy
      for (std::int64_t j = 0; j < 2; ++j) square += std::pow(whole.to_poincare().at(i, j), 2);
      CHECK(square < 1.0);
      CHECK(lorentz.at(i, 0) >= 1.0F);
      farthest = std::max(farthest, double{lorentz.at(i, 0)});
    }
    CHECK(std::acosh(farthest) > 18.0);
    whole.export_csv(folder.file("csv"));
    whole.export_word2vec(folder.file("w2v"));
    const std::size_t width = whole.coordinates().size() / 120;
    CHECK(numbers_in(read_text(folder.file("csv")), width) == whole.coordinates());
    const std::string w2v = read_text(folder.file("w2v"));
    CHECK(numbers_in(w2v.substr(w2v.find('\n') + 1), width) == whole.coordinates());
  }
}

TEST_CASE("any k above what there is, names, rows and copies") {
  HierarchyEmbedding e({.dim = 3, .epochs = 2, .burn_in = 0, .threads = 2});
  const HierarchyEmbedding blank = HierarchyEmbedding::from_bytes(e.to_bytes());
  CHECK(!blank.is_fitted());
  CHECK(blank.options().threads == 2);
  CHECK(blank.options().mode == "auto");
  e.fit(Hierarchy::from_edges({{"dog.n.01", "animal"}, {"cat.n.01", "animal"}}));
  CHECK(e.nearest("animal").size() == 2);
  const std::vector<std::string> two{"animal", "cat.n.01"};
  CHECK(e.nearest_many(two).indices.shape() == Shape{2, 2});
  check_error(Errc::invalid_value, [&] { (void)e.nearest("animal", 0); });
  check_error(Errc::invalid_value, [&] { (void)e.nearest_many(two, -1); });
  check_error(Errc::invalid_value, [&] { (void)e.ancestors_guess("animal", 0); });
  CHECK(e.contains("cat.n.01"));
  CHECK(!e.contains("cat"));
  CHECK(e.vector("cat.n.01").data() == e.vectors().row(e.index("cat.n.01")).data());
  try {
    (void)e.index("dog");
    FAIL("found");
  } catch (const Error& error) {
    CHECK(std::string(error.what()) ==
          "[index] name: got 'dog', expected one of the 3 nodes; did you mean 'dog.n.01'?");
  }
  HierarchyEmbedding copy = e;
  copy.fit(binary_tree(9));
  CHECK(e.names().size() == 3);
}

// Cards of CUDA trained in batches by themselves once, and bytes of that time say "auto".
TEST_CASE("a training in batches resumes in batches where 'auto' now means pools") {
  const Hierarchy tree = Hierarchy::from_edges({{"b", "a"}, {"c", "a"}, {"d", "b"}, {"e", "c"}});
  const EmbeddingOptions options{.dim = 3, .epochs = 6, .burn_in = 2, .mode = "batch"};
  HierarchyEmbedding whole(options), part(options);
  whole.fit(tree);
  CHECK(!part.fit(tree, [](const EmbeddingProgress& p) { return p.epoch < 4; }));
  SafetensorsFile file = parse_safetensors("test", "bytes", part.to_bytes());
  file.metadata["mode"] = "auto";
  HierarchyEmbedding again =
      HierarchyEmbedding::from_bytes(pack_safetensors("test", file.entries, file.metadata));
  again.resume(tree);
  CHECK(again.vectors().data() == whole.vectors().data());
}
