#include "search/segmented_tree.hpp"

#include <algorithm>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::search {
namespace {

struct Rows {
  std::vector<float> narrow;
  std::vector<double> wide;
};

// Builds one tree from the new points and from all parts from index `first` on.
std::shared_ptr<const Tree> join(const SegmentedTree& segments, std::size_t first,
                                 const std::vector<double>& more) {
  std::vector<double> all;
  const std::int64_t begin =
      first < segments.parts.size() ? segments.parts[first].first : segments.count;
  all.resize(at((segments.count - begin) * segments.dim));
  for (std::int64_t row = begin; row < segments.count; ++row) {
    segments.point(row, &all[at((row - begin) * segments.dim)]);
  }
  all.insert(all.end(), more.begin(), more.end());
  return tree_of(std::move(all), segments.dim, segments.flat);
}

}  // namespace

SegmentedTree::SegmentedTree(std::shared_ptr<const Tree> tree)
    : count(tree->count), dim(tree->dim), flat(tree->flat) {
  parts.push_back({std::move(tree), 0});
}

const SegmentedTree::Part& SegmentedTree::part_of(std::int64_t row) const {
  const auto after = std::upper_bound(parts.begin(), parts.end(), row,
                                      [](std::int64_t r, const Part& p) { return r < p.first; });
  return *std::prev(after);
}

void SegmentedTree::point(std::int64_t row, double* out) const {
  const Part& part = part_of(row);
  part.tree->point(row - part.first, out);
}

double SegmentedTree::distance(const double* point, std::int64_t row) const {
  const Part& part = part_of(row);
  return distance_to(*part.tree, point, row - part.first);
}

std::size_t SegmentedTree::bytes() const noexcept {
  std::size_t sum = 0;
  for (const Part& part : parts) sum += part.tree->bytes();
  return sum;
}

void search_segments(const SegmentedTree& segments, const Query& query, std::vector<Hit>& out) {
  search_tree(*segments.parts.front().tree, query, out);
  if (segments.parts.size() == 1) return;
  Query next = query;
  std::vector<Hit> more;
  for (std::size_t p = 1; p < segments.parts.size(); ++p) {
    next.first = segments.parts[p].first;
    if (query.k > 0 && std::ssize(out) >= query.k) {
      next.limit = std::min(query.limit, out[at(query.k) - 1].order * (1 + query.slack));
    }
    search_tree(*segments.parts[p].tree, next, more);
    const auto middle = out.insert(out.end(), more.begin(), more.end());
    std::inplace_merge(out.begin(), middle, out.end());
    keep_nearest(query, out);
  }
}

std::vector<double> distances_of(const SegmentedTree& segments, const double* point,
                                 const std::vector<Hit>& hits) {
  std::vector<double> out;
  out.reserve(hits.size());
  double least = 0.0;
  for (const Hit& hit : hits) {
    least = std::max(least, segments.distance(point, hit.row));
    out.push_back(least);
  }
  return out;
}

SegmentedTree grown(const SegmentedTree& segments, const std::vector<double>& points) {
  const std::int64_t added = std::ssize(points) / segments.dim;
  std::size_t keep = segments.parts.size();
  std::int64_t size = added;
  while (keep > 0 && segments.parts[keep - 1].tree->count <= 2 * size) {
    size += segments.parts[--keep].tree->count;
  }
  // A small part is a single leaf, which is cheap to rebuild.
  if (keep > 0 && segments.parts[keep - 1].tree->count + size <= kMostGroups * kGroup) --keep;
  SegmentedTree out = segments;
  out.parts.resize(keep);
  const std::int64_t first =
      keep < segments.parts.size() ? segments.parts[keep].first : segments.count;
  out.parts.push_back({join(segments, keep, points), first});
  out.count += added;
  return out;
}

std::shared_ptr<const Tree> joined(const SegmentedTree& segments) {
  if (segments.parts.size() == 1) return segments.parts.front().tree;
  return join(segments, 0, {});
}

std::shared_ptr<const Tree> tree_of(std::vector<double> points, std::int64_t dim, bool flat) {
  auto rows = std::make_shared<Rows>();
  rows->narrow.resize(points.size());
  std::transform(points.begin(), points.end(), rows->narrow.begin(),
                 [](double x) { return static_cast<float>(x); });
  if (!std::equal(points.begin(), points.end(), rows->narrow.begin())) {
    rows->wide = std::move(points);
  }
  const TreePoints all{std::ssize(rows->narrow) / dim, dim, rows->narrow, rows->wide, flat};
  if (rows->wide.empty()) return std::make_shared<const Tree>(build_tree(all));
  auto tree = std::make_shared<Tree>(build_tree(all, rows));
  rows->narrow = {};  // the tree has its own reordered copy
  return tree;
}

RowSet row_set(std::string_view op, std::vector<std::int64_t> rows, std::int64_t count) {
  std::erase(rows, std::int64_t{-1});
  std::sort(rows.begin(), rows.end());
  rows.erase(std::unique(rows.begin(), rows.end()), rows.end());
  if (!rows.empty() && (rows.front() < 0 || rows.back() >= count)) {
    fail(Errc::out_of_range, op,
         text("rows: got ", rows.front() < 0 ? rows.front() : rows.back(),
              ", expected rows in [0, ", count, ")"));
  }
  RowSet out{std::move(rows), std::vector<std::uint64_t>(at((count + 63) / 64))};
  for (const std::int64_t row : out.rows) out.bits[at(row / 64)] |= std::uint64_t{1} << (row % 64);
  return out;
}

}  // namespace spiraltorch::search
