#include "embed/query/nearest.hpp"

#include <algorithm>

#include "search/segmented_tree.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kQueryGrain = 16;  // the fewest queries per thread
constexpr double kSlack = 0x1p-40;  // distance keys this close may swap when distances are rounded

}  // namespace

IndexTensor nearest_rows(const EmbeddingState& state, const PointTable& points, bool flat,
                         const std::vector<std::int64_t>& queries, std::int64_t k, bool inner) {
  const auto count = std::ssize(queries);
  const auto tree = k == 0 ? nullptr : state.tree->for_queries(count, state.table, flat);
  if (tree == nullptr) return points.nearest(queries, k, inner);
  std::vector<std::int64_t> found(static_cast<std::size_t>(count * k), -1);
  parallel_for(count, kQueryGrain, [&](std::int64_t begin, std::int64_t end) {
    std::vector<double> point(static_cast<std::size_t>(tree->dim));
    std::vector<search::Hit> hits;
    for (std::int64_t q = begin; q < end; ++q) {
      const std::int64_t self = queries[static_cast<std::size_t>(q)];
      tree->point(self, point.data());
      search::search_segments(*tree, {.point = point.data(), .k = k, .skip = self, .inner = inner},
                              hits);
      std::transform(hits.begin(), hits.end(), found.begin() + q * k,
                     [](const search::Hit& hit) { return hit.row; });
    }
  });
  return IndexTensor::from_values(count, k, found, ElementType::i32, DeviceId{});
}

std::vector<search::Hit> find_rows(const EmbeddingState& state, const PointTable& points, bool flat,
                                   const search::Query& query) {
  const auto tree = state.tree->for_queries(1, state.table, flat);
  if (tree == nullptr) return points.scan(query);
  std::vector<search::Hit> hits;
  search::search_segments(*tree, query, hits);
  return hits;
}

std::vector<std::pair<std::int64_t, double>> nearest_to(const EmbeddingState& state,
                                                        const PointTable& points, bool flat,
                                                        double radius,
                                                        const std::vector<double>& point,
                                                        std::int64_t k) {
  std::vector<std::pair<std::int64_t, double>> out;
  std::vector<double> unit = point;
  for (double& x : unit) x /= radius;
  for (const search::Hit& hit :
       find_rows(state, points, flat, {.point = unit.data(), .k = k, .slack = kSlack})) {
    out.emplace_back(hit.row, points.distance_from(point, hit.row));
  }
  std::ranges::sort(out, {}, [](const auto& one) { return std::pair(one.second, one.first); });
  if (std::cmp_greater(out.size(), k)) out.resize(static_cast<std::size_t>(k));
  return out;
}

}  // namespace spiraltorch
