// Nearest neighbours over the indexes of all ranks.
#include "spiraltorch/search/sharded.hpp"

#include <algorithm>
#include <utility>

#include "base/checks.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "dist/group.hpp"
#include "search/index_state.hpp"
#include "search/segmented_tree.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

// A hit and its distance. Ranks exchange both, because float32 distances have ties that the hit's
// exact distance key breaks.
struct Neighbour {
  search::Hit hit;
  float distance;
};

void put_nearest(const search::IndexState& index, const search::PointRows& points, std::int64_t k,
                 Packet& out) {
  const search::SegmentedTree& segments = index.segments;
  const std::vector<double> placed = index.space.placed("nearest", points);
  k = std::min(k, segments.count);
  out.put_list(text(segments.flat ? "flat" : "hyperbolic", " points of ", segments.dim,
                    " dimensions and curvature ", index.space.curvature));
  out.put(segments.count);
  auto* found = out.add<Neighbour>(at(points.rows * k));
  search_many(segments, points.rows, {.k = k}, search::each_row_of(placed, segments.dim),
              [&](std::size_t position, const search::Hit& hit, double order) {
                found[position] = {hit,
                                   search::rounded_distance(segments, index.space.radius, order)};
              });
}

search::Neighbours merged(Packets all, std::int64_t queries, std::int64_t k) {
  std::erase_if(all, std::mem_fn(&Packet::is_read));
  require(!all.empty(), Errc::empty_input, "nearest",
          "index is None on all ranks: at least one rank needs an index");
  const std::string space(Packet(all.front()).take_text());
  std::vector<std::int64_t> firsts{0};
  for (Packet& from : all) {
    if (const std::string_view other = from.take_text(); other != space) {
      fail(Errc::invalid_value, "nearest",
           text("index: got ", other, ", expected ", space, " on all ranks"));
    }
    firsts.push_back(firsts.back() + from.take<std::int64_t>());
  }
  k = std::min(k, firsts.back());
  std::vector<std::int64_t> rows;
  std::vector<float> distances;
  std::vector<Neighbour> best;
  for (std::int64_t q = 0; q < queries; ++q, best.clear()) {
    for (std::size_t r = 0; r < all.size(); ++r) {
      for (std::int64_t i = std::min(k, firsts[r + 1] - firsts[r]); i > 0; --i) {
        best.emplace_back(all[r].take<Neighbour>()).hit.row += firsts[r];
      }
    }
    std::partial_sort(best.begin(), best.begin() + k, best.end(),
                      [](const auto& a, const auto& b) { return a.hit < b.hit; });
    for (const Neighbour& one : std::span(best).first(at(k))) {
      rows.push_back(one.hit.row);
      distances.push_back(one.distance);
    }
  }
  const auto type =
      std::in_range<std::int32_t>(firsts.back()) ? ElementType::i32 : ElementType::i64;
  return {IndexTensor::from_values(queries, k, rows, type, DeviceId{}),
          Tensor(queries, k, std::span<const float>(distances), kOnHost)};
}

}  // namespace

search::Neighbours nearest(const search::Index* local, const search::PointRows& points,
                           std::int64_t k, const Communicator& comm) {
  constexpr const char* kOp = "nearest";
  check_count(kOp, "k", k, 1);
  require(points.rows > 0, Errc::empty_input, kOp, "points must not be empty");
  const std::uint64_t sum = checksum_of(std::as_bytes(std::span(points.values)), 0);
  Packets all;
  comm.group()->together(
      kOp, text("k ", k, '\n', points.rows, " points with the checksum ", hex_digits(sum)), [&] {
        all = comm.group()->gather_results([&](Packet& own) {
          if (local != nullptr) put_nearest(*search::IndexParts::of(*local).get(), points, k, own);
        });
      });
  return merged(std::move(all), points.rows, k);
}

}  // namespace spiraltorch::distributed
