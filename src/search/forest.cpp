#include "search/forest.hpp"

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

// The points of the parts from `first` on, and these behind them.
std::shared_ptr<const Tree> join(const Forest& forest, std::size_t first,
                                 const std::vector<double>& more) {
  std::vector<double> all;
  const std::int64_t begin = first < forest.parts.size() ? forest.parts[first].first : forest.count;
  all.resize(at((forest.count - begin) * forest.dim));
  for (std::int64_t row = begin; row < forest.count; ++row) {
    forest.point(row, &all[at((row - begin) * forest.dim)]);
  }
  all.insert(all.end(), more.begin(), more.end());
  return tree_of(std::move(all), forest.dim, forest.flat);
}

}  // namespace

Forest::Forest(std::shared_ptr<const Tree> tree)
    : count(tree->count), dim(tree->dim), flat(tree->flat) {
  parts.push_back({std::move(tree), 0});
}

const Forest::Part& Forest::part_of(std::int64_t row) const {
  const auto after = std::upper_bound(parts.begin(), parts.end(), row,
                                      [](std::int64_t r, const Part& p) { return r < p.first; });
  return *std::prev(after);
}

void Forest::point(std::int64_t row, double* out) const {
  const Part& part = part_of(row);
  part.tree->point(row - part.first, out);
}

double Forest::distance(const double* point, std::int64_t row) const {
  const Part& part = part_of(row);
  return distance_to(*part.tree, point, row - part.first);
}

std::size_t Forest::bytes() const noexcept {
  std::size_t sum = 0;
  for (const Part& part : parts) sum += part.tree->bytes();
  return sum;
}

void search_forest(const Forest& forest, const Query& query, std::vector<Hit>& out) {
  search_tree(*forest.parts.front().tree, query, out);
  if (forest.parts.size() == 1) return;
  Query next = query;
  std::vector<Hit> more;
  for (std::size_t p = 1; p < forest.parts.size(); ++p) {
    next.first = forest.parts[p].first;
    if (query.k > 0 && std::ssize(out) >= query.k) {
      next.limit = std::min(query.limit, out[at(query.k) - 1].order * (1 + query.slack));
    }
    search_tree(*forest.parts[p].tree, next, more);
    const auto middle = out.insert(out.end(), more.begin(), more.end());
    std::inplace_merge(out.begin(), middle, out.end());
    keep_nearest(query, out);
  }
}

std::vector<double> distances_of(const Forest& forest, const double* point,
                                 const std::vector<Hit>& hits) {
  std::vector<double> out;
  out.reserve(hits.size());
  double least = 0.0;
  for (const Hit& hit : hits) {
    least = std::max(least, forest.distance(point, hit.row));
    out.push_back(least);
  }
  return out;
}

Forest grown(const Forest& forest, const std::vector<double>& points) {
  const std::int64_t added = std::ssize(points) / forest.dim;
  std::size_t keep = forest.parts.size();
  std::int64_t size = added;
  while (keep > 0 && forest.parts[keep - 1].tree->count <= 2 * size) {
    size += forest.parts[--keep].tree->count;
  }
  // A small part is looked at as a whole, unsorted: that is soon made anew.
  if (keep > 0 && forest.parts[keep - 1].tree->count + size <= kMostGroups * kGroup) --keep;
  Forest out = forest;
  out.parts.resize(keep);
  const std::int64_t first = keep < forest.parts.size() ? forest.parts[keep].first : forest.count;
  out.parts.push_back({join(forest, keep, points), first});
  out.count += added;
  return out;
}

std::shared_ptr<const Tree> joined(const Forest& forest) {
  if (forest.parts.size() == 1) return forest.parts.front().tree;
  return join(forest, 0, {});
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
  rows->narrow = {};  // the tree has them in its own order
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
