#include <algorithm>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "embed/query/nearest.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "hierarchy/node_graph.hpp"
#include "search/space.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"

// Distance and neighbour queries on an embedding. They are computed in double, in the same order as
// its ranking metrics.
namespace spiraltorch {
namespace {

constexpr std::int64_t kGrain = 1024;  // the fewest distances per thread

// The distances from each query to its sorted neighbours, made non-decreasing where rounding would
// swap two.
std::vector<double> distances_to(const PointTable& places, const std::vector<std::int64_t>& queries,
                                 const std::vector<std::int64_t>& nodes) {
  std::vector<double> out(nodes.size());
  const auto each = std::ssize(nodes) / std::ssize(queries);
  const auto row = [&](std::int64_t q) { return static_cast<std::size_t>(q * each); };
  parallel_for(std::ssize(queries), kGrain / std::max<std::int64_t>(1, each) + 1,
               [&](std::int64_t begin, std::int64_t end) {
                 for (std::int64_t q = begin; q < end; ++q) {
                   double least = 0.0;
                   for (std::size_t i = row(q); i < row(q + 1); ++i) {
                     least = std::max(
                         least, places.distance(queries[static_cast<std::size_t>(q)], nodes[i]));
                     out[i] = least;
                   }
                 }
               });
  return out;
}

using Found = std::vector<std::pair<std::string, double>>;

// One node's neighbours, with their names and distances.
Found found_from(const EmbeddingState& state, const PointTable& places, bool flat,
                 std::int64_t from, std::int64_t k, bool inner) {
  const std::vector<std::string>& names = state.nodes->names;
  const std::int64_t most = std::min<std::int64_t>(k, std::ssize(names) - 1);
  std::vector<std::int64_t> nodes = nearest_rows(state, places, flat, {from}, most, inner).data();
  std::erase(nodes, std::int64_t{-1});
  const std::vector<double> distances = distances_to(places, {from}, nodes);
  Found out;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    out.emplace_back(names[static_cast<std::size_t>(nodes[i])], distances[i]);
  }
  return out;
}

// Returns whether the GPU is faster for these queries. Its kernel scans all nodes with one thread
// per query, and sorts by insertion. It wins for many queries and small k, unless the table is so
// large that the host's k-d tree is faster.
bool pays_on_gpu(const Tensor& table, std::int64_t queries, std::int64_t k) {
  constexpr std::int64_t kMostNodes = 1 << 17, kMostNeighbours = 32, kNodesAQuery = 2;
  return is_ranked_on_gpu(table) && table.rows() <= kMostNodes && k <= kMostNeighbours &&
         queries * kNodesAQuery >= table.rows();
}

}  // namespace

double HierarchyEmbedding::distance(std::string_view a, std::string_view b) const {
  const State now = finite("distance");
  return places(now).distance(now->index(a, "distance"), now->index(b, "distance"));
}

std::vector<double> HierarchyEmbedding::distance(List<std::string> a, List<std::string> b) const {
  const HierarchyEmbedding now(*this);
  std::vector<double> out(count_pairs("distance", a.size(), b.size()));
  for (std::size_t i = 0; i < out.size(); ++i) {
    check_interrupt();
    out[i] = now.distance(a[i % a.size()], b[i % b.size()]);
  }
  return out;
}

Found HierarchyEmbedding::nearest(std::string_view name, std::int64_t k) const {
  const State now = finite("nearest");
  check_count("nearest", "k", k, 1);
  return found_from(*now, places(now), is_euclidean(), now->index(name, "nearest"), k, false);
}

// Converts a point from the convention of `coordinates` to the Poincaré ball, or to Euclidean
// space.
std::vector<double> HierarchyEmbedding::placed(std::string_view op, const Tensor& point) const {
  detail::check_matrices(op, point);
  const bool lorentz = options_.manifold == "lorentz";
  const std::int64_t width = options_.dim + (lorentz ? 1 : 0);
  if (point.shape() != Shape{1, width}) {
    fail(Errc::shape_mismatch, op,
         text("point: got ", to_text(point.shape()), ", expected ", to_text(Shape{1, width}),
              ", as a row of vectors"));
  }
  const std::vector<float> given = point.data();
  std::vector<double> out(given.begin(), given.end());
  if (lorentz) {
    const double time = out.front() + radius();
    out.erase(out.begin());
    for (double& x : out) x *= radius() / time;
  }
  double square = 0.0;
  for (const double x : out) square += x * x;
  if (!std::isfinite(square) || (!is_euclidean() && square >= radius() * radius())) {
    fail(Errc::invalid_value, op,
         text("point: got ", point.repr(), ", expected one inside the ball of radius ", radius()));
  }
  if (lorentz) {
    (void)space().placed(op, point);  // refuses a point off the hyperboloid
  } else {
    detail::check_same_space(op, detail::space_of(point), options_.manifold, options_.curvature);
  }
  return out;
}

Found HierarchyEmbedding::nearest(const Tensor& point, std::int64_t k) const {
  const State now = finite("nearest");
  check_count("nearest", "k", k, 1);
  Found out;
  for (const auto& [node, distance] :
       nearest_to(*now, places(now), is_euclidean(), radius(), placed("nearest", point), k)) {
    out.emplace_back(now->nodes->names[static_cast<std::size_t>(node)], distance);
  }
  return out;
}

EmbeddingNeighbours HierarchyEmbedding::nearest_many(List<std::string> names,
                                                     std::int64_t k) const {
  const NoGrad guard;
  const State now = finite("nearest_many");
  check_count("nearest_many", "k", k, 1);
  require(!names.empty(), Errc::empty_input, "nearest_many", "names must not be empty");
  std::vector<std::int64_t> queries;
  for (const std::string& name : names) {
    check_interrupt();
    queries.push_back(now->index(name, "nearest_many"));
  }
  const PointTable places = this->places(now);
  const std::int64_t most = std::min<std::int64_t>(k, std::ssize(now->nodes->names) - 1);
  const DeviceId device = now->table.narrow.device();
  const IndexTensor found = pays_on_gpu(now->table.narrow, std::ssize(queries), most)
                                ? this->places(now, false).nearest(queries, most)
                                : nearest_rows(*now, places, is_euclidean(), queries, most);
  if (most == 0) return {found.to(device), Tensor::empty(found.rows(), found.cols(), device)};
  const std::vector<double> distances = distances_to(places, queries, found.data());
  return {found.to(device),
          Tensor(found.rows(), most, std::span<const double>(distances)).to(device)};
}

Found HierarchyEmbedding::ancestors_guess(std::string_view name, std::int64_t k) const {
  const State now = finite("ancestors_guess");
  check_count("ancestors_guess", "k", k, 1);
  check_hyperbolic("ancestors_guess");
  return found_from(*now, places(now), false, now->index(name, "ancestors_guess"), k, true);
}

double HierarchyEmbedding::score(std::string_view child, std::string_view parent,
                                 double alpha) const {
  require(std::isfinite(alpha), Errc::non_finite, "score",
          "alpha: got a number that is not finite, expected a finite one");
  const State now = finite("score");
  check_hyperbolic("score");
  const std::int64_t below = now->index(child, "score"), above = now->index(parent, "score");
  const PointTable places = this->places(now);
  return -(1.0 + alpha * (places.norm(above) - places.norm(below))) * places.distance(below, above);
}

std::vector<double> HierarchyEmbedding::coordinates() const {
  const PointTable places = this->places(fitted("coordinates"));
  return options_.manifold == "lorentz" ? places.lorentz() : places.coordinates(radius());
}

std::vector<double> HierarchyEmbedding::unit_coordinates() const {
  const State now = fitted("unit_coordinates");
  check_hyperbolic("unit_coordinates");
  return places(now).coordinates(1.0);
}

Tensor HierarchyEmbedding::to_poincare() const {
  const State now = fitted("to_poincare");
  check_hyperbolic("to_poincare");
  const Tensor& unit = now->table.narrow;
  return detail::in_space(radius() == 1.0 ? unit.clone() : unit.scale(radius()),
                          detail::RecordedSpace{false, options_.curvature});
}

Tensor HierarchyEmbedding::to_lorentz() const {
  const State now = finite("to_lorentz");
  check_hyperbolic("to_lorentz");
  const Tensor& unit = now->table.narrow;
  const std::vector<double> rows = places(now).lorentz();
  const Tensor points(unit.rows(), unit.cols() + 1, std::span<const double>(rows));
  return detail::in_space(points, {{true, options_.curvature}}).to(unit.device());
}

std::shared_ptr<nn::PoincareEmbedding> HierarchyEmbedding::to_module(std::string name) const {
  const HierarchyEmbedding now(*this);
  (void)now.finite("to_module");
  return nn::PoincareEmbedding::from_pretrained(
      now.to_poincare(), PoincareBall(options_.curvature, kWidestRim), std::move(name));
}

}  // namespace spiraltorch
