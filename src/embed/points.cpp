// Converts between an embedding and named points: `from_points` wraps points that were trained
// elsewhere, and `named_points` returns the points that encode a table's categories.
#include "spiraltorch/embed/points.hpp"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

#include "base/shown.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "search/space.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/lorentz.hpp"

namespace spiraltorch {

// Points of the unit ball by name, label and alias.
dataset::NamedPoints named_points(const HierarchyEmbedding& embedding) {
  // A copy is unaffected if another thread trains the embedding.
  const HierarchyEmbedding now(embedding);  // NOLINT(performance-unnecessary-copy-initialization)
  const EmbeddingOptions& options = now.options();
  Tensor points = now.vectors().to({});
  if (options.manifold == "lorentz") points = Lorentz(options.curvature).to_poincare(points);
  if (options.manifold != "euclidean") points = points * std::sqrt(-options.curvature);
  dataset::NamedPoints out{now.names(), points};
  for (const auto& [name, row] : now.current_.nodes()->others) out.also.emplace(name, row);
  return out;
}

// The points are mapped to the unit ball, and stored in float64 if float32 would move them.
HierarchyEmbedding HierarchyEmbedding::from_points(std::vector<std::string> names,
                                                   const search::PointRows& points,
                                                   const PointSpace& space) {
  constexpr const char* kOp = "from_points";
  if (std::ssize(names) != points.rows) {
    fail(Errc::length_mismatch, kOp,
         text("names: got ", names.size(), ", expected one for each of ", points.rows, " points"));
  }
  require(points.rows > 0, Errc::empty_input, kOp, "points must not be empty");
  const auto stated = detail::StatedSpace::unless_default(space.manifold, space.curvature);
  const std::string manifold = stated.manifold_for(points.space);
  const std::int64_t dim = points.cols() - (manifold == "lorentz" ? 1 : 0);
  HierarchyEmbedding out(
      {.dim = dim, .manifold = manifold, .curvature = stated.curvature_for(points.space)});
  std::vector<double> unit = out.space().placed(kOp, points);
  std::vector<float> narrow(unit.size());
  std::ranges::transform(unit, narrow.begin(), [](double x) { return static_cast<float>(x); });
  if (std::equal(unit.begin(), unit.end(), narrow.begin())) {
    unit.clear();
  } else {  // rounding to float32 would move the points
    out.options_.dtype = "float64";
    narrow = rounded_points(unit, dim);
  }
  auto nodes = std::make_shared<const EmbeddedNodes>(names);
  if (!nodes->is_distinct) {
    std::sort(names.begin(), names.end());
    fail(Errc::invalid_value, kOp,
         text("names: got '", shown(*std::adjacent_find(names.begin(), names.end())),
              "' twice, expected a name of its own for each point"));
  }
  out.current_.set(std::make_shared<const EmbeddingState>(EmbeddingState{
      std::move(nodes),
      {Tensor(points.rows, dim, std::span<const float>(narrow), kOnHost), std::move(unit)},
      0}));
  return out;
}

}  // namespace spiraltorch
