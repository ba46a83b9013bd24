#include "spiraltorch/embed/embedding.hpp"

#include <doctest/doctest.h>

#include "../embed/placed.hpp"
#include "check_error.hpp"
#include "embed/query/index_cache.hpp"
#include "some_points.hpp"
#include "spiraltorch/search/index.hpp"

using namespace spiraltorch;

namespace {

struct Answers {
  std::vector<std::pair<std::string, double>> near, above, at_point;
  std::vector<std::vector<std::int64_t>> many;
  std::vector<float> distances;
  bool operator==(const Answers&) const = default;
};

Answers ask(const HierarchyEmbedding& e, std::int64_t row) {
  const std::string name = e.names()[std::size_t(row)];
  const auto many = e.nearest_many({name, "3"}, 6);
  Answers out{e.nearest(name, 12),
              {},
              e.nearest(e.vectors().row(row), 9),
              many.indices.tolist(),
              many.distances.data()};
  if (e.options().manifold != "euclidean") out.above = e.ancestors_guess(name, 4);
  return out;
}

}  // namespace

TEST_CASE("an embedding answers the same before and after it has a search tree") {
  constexpr std::int64_t kNodes = IndexCache::kNodes + 50;
  for (const char* dtype : {"float32", "float64"}) {
    for (const char* manifold : {"poincare", "lorentz", "euclidean"}) {
      for (const plain::Kind kind : {plain::Kind::spread, plain::Kind::places}) {
        CAPTURE(dtype);
        CAPTURE(manifold);
        plain::Rows x = plain::points(kind, kNodes, 3, std::string(dtype) == "float64", 11);
        if (std::string(manifold) == "euclidean") {
          for (double& value : x) value *= 0x1p-12;
        }
        const HierarchyEmbedding e = placed_at(x, {.dim = 3, .manifold = manifold, .dtype = dtype});
        std::vector<Answers> scanned;
        for (std::int64_t row = 0; row < 20; ++row) scanned.push_back(ask(e, row * 199));
        (void)e.nearest_many({e.names().begin(), e.names().begin() + IndexCache::kPays}, 1);
        for (std::int64_t row = 0; row < 20; ++row)
          CHECK(ask(e, row * 199) == scanned[std::size_t(row)]);
      }
    }
  }
}

TEST_CASE("an index over an embedding has its names and answers, and its file") {
  const plain::Rows x = plain::points(plain::Kind::spread, 500, 3, false, 11);
  const TemporaryFolder folder;
  for (const char* manifold : {"poincare", "lorentz"}) {
    const HierarchyEmbedding e = placed_at(x, {.dim = 3, .manifold = manifold, .curvature = -2.0});
    const search::Index index(e);
    CHECK(index.curvature() == -2.0);
    CHECK(index.nearest("7", 20) == e.nearest("7", 20));
    const auto [rows, distances] = index.nearest(e.vectors(), 1);
    std::int64_t found = 0;
    for (std::int64_t i = 0; i < 500; ++i) found += rows.at(i, 0) == i ? 1 : 0;
    CHECK(found > 450);  // vectors were rounded
    e.save(folder.file("both"), {.index = true});
    e.save(folder.file("alone"));
    CHECK(search::Index::load(folder.file("both")).nearest("7", 20) == e.nearest("7", 20));
    CHECK(HierarchyEmbedding::load(folder.file("both")).nearest("7", 20) == e.nearest("7", 20));
    check_error(Errc::io, [&] { (void)search::Index::load(folder.file("alone")); });
    // Vectors that another program changed: the tree beside them is not believed.
    SafetensorsFile file = read_safetensors(folder.file("both"));
    const std::vector<float> others(1500, 0.25F);
    for (SafetensorsEntry& entry : file.entries) {
      if (entry.name == "unit_vectors") entry.bytes = std::as_bytes(std::span(others));
    }
    write_safetensors("test", folder.file("changed"), file.entries, file.metadata);
    CHECK(HierarchyEmbedding::load(folder.file("changed")).nearest("7", 1)[0].first == "0");
  }
  check_error(Errc::empty_input, [] { const search::Index none{HierarchyEmbedding()}; });
}
