#include "zspace/transport_cells.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>
#include <utility>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::zspace {
namespace {

constexpr std::size_t kMostCells = 1 << 20;
constexpr std::int64_t kMostAlongAxis = 8192;
// The maximum number of values in all densities on a grid, or in the distance matrix otherwise.
constexpr std::size_t kMostNumbers = 1 << 24;
constexpr std::size_t kFewCells = 64;
// How far a position may be off an even grid, in grid steps. Rounding to float32 causes half as
// much on the longest axis.
constexpr double kUneven = 1e-3;
constexpr double kTail = 1e-10;  // mass that may lie beyond each side of a support's box

}  // namespace

TransportCells::TransportCells(Shape image, std::size_t densities)
    : axes_{{image.rows, 1.0}, {image.cols, 1.0}},
      order_(static_cast<std::size_t>(image.size())),
      densities_(densities) {
  check_grid();
  std::iota(order_.begin(), order_.end(), std::size_t{0});
}

TransportCells::TransportCells(std::span<const float> positions,
                               const std::vector<Numbers>& densities)
    : order_(densities[0].size(), Region::kOutside), densities_(densities.size()) {
  if (find_grid(positions)) {
    check_grid();
    return;
  }
  axes_.clear();
  std::iota(order_.begin(), order_.end(), std::size_t{0});

  // Only cells with mass need their distances to the others.
  const std::size_t n = order_.size();
  std::vector<std::size_t> used = order_;
  std::erase_if(used, [&](std::size_t i) {
    return std::ranges::none_of(densities, [i](const Numbers& d) { return d[i] > 0; });
  });
  if (used.size() * n > kMostNumbers) {
    fail(Errc::invalid_value, "barycenter",
         text("positions: got ", n, " cells, of which ", used.size(), " have mass, expected a ",
              "product of at most ", kMostNumbers, ". Bin them on a full, evenly spaced grid"));
  }
  const std::size_t dims = positions.size() / n;
  costs_.resize(n);
  for (const std::size_t i : used) {
    check_interrupt();
    costs_[i].resize(n + CostRows::kBlock);
    for (std::size_t j = 0; j < n; ++j) {
      for (std::size_t k = 0; k < dims; ++k) {
        const double d = static_cast<double>(positions[i * dims + k]) - positions[j * dims + k];
        costs_[i][j] += d * d;
      }
    }
  }
}

bool TransportCells::find_grid(std::span<const float> positions) {
  const std::size_t n = order_.size();
  const std::size_t dims = positions.size() / n;
  std::vector<std::size_t> index(n, 0);
  std::size_t size = 1;
  for (std::size_t k = 0; k < dims; ++k) {
    Numbers levels(n);
    for (std::size_t i = 0; i < n; ++i) levels[i] = positions[i * dims + k];
    std::ranges::sort(levels);
    levels.erase(std::unique(levels.begin(), levels.end()), levels.end());
    if (levels.size() == 1) continue;
    size *= levels.size();
    if (size > n) return false;

    const double step = (levels.back() - levels[0]) / static_cast<double>(levels.size() - 1);
    axes_.push_back({std::ssize(levels), step});
    for (std::size_t i = 0; i < n; ++i) {
      const double level = (positions[i * dims + k] - levels[0]) / step;
      if (std::abs(level - std::round(level)) > kUneven) return false;
      index[i] = index[i] * levels.size() + static_cast<std::size_t>(std::round(level));
    }
  }
  for (std::size_t i = 0; i < n; ++i) order_[index[i]] = i;
  return !axes_.empty() && std::ranges::count(order_, Region::kOutside) == 0;
}

void TransportCells::check_grid() const {
  const std::int64_t longest = std::ranges::max(axes_, {}, &Axis::count).count;
  const std::size_t most = std::min(kMostCells, kMostNumbers / densities_);
  if (order_.size() <= most && longest <= kMostAlongAxis) return;
  fail(
      Errc::invalid_value, "barycenter",
      text("grid: got ", order_.size(), " cells and ", longest, " along an axis, expected at most ",
           most, " and ", kMostAlongAxis, " for ", densities_, " densities. Use a coarser grid"));
}

Region TransportCells::in_box(std::vector<Interval> box) const {
  std::vector<std::size_t> cells{0};
  for (std::size_t k = 0; k < axes_.size(); ++k) {
    std::vector<std::size_t> finer;
    for (const std::size_t cell : cells) {
      for (std::int64_t i = box[k].first; i < box[k].first + box[k].count; ++i) {
        const bool inside = cell != Region::kOutside && i >= 0 && i < axes_[k].count;
        finer.push_back(inside ? cell * static_cast<std::size_t>(axes_[k].count) +
                                     static_cast<std::size_t>(i)
                               : Region::kOutside);
      }
    }
    cells = std::move(finer);
  }
  for (std::size_t& cell : cells) cell = cell == Region::kOutside ? cell : order_[cell];
  return {std::move(cells), std::move(box), {}};
}

Region TransportCells::support(const Numbers& density) const {
  if (axes_.empty()) {
    Region out{order_, {}, {.rows = {}, .columns = order_.size()}};
    std::erase_if(out.cells, [&](std::size_t i) { return !(density[i] > 0); });
    for (const std::size_t i : out.cells) out.costs.rows.push_back(costs_[i].data());
    return out;
  }
  std::vector<Interval> box;
  std::size_t stride = order_.size();
  for (const Axis& axis : axes_) {
    Numbers slices(static_cast<std::size_t>(axis.count), 0.0);
    stride /= slices.size();
    for (std::size_t i = 0; i < order_.size(); ++i) {
      slices[i / stride % slices.size()] += density[order_[i]];
    }
    const auto past_tail = [sum = 0.0](double mass) mutable { return (sum += mass) > kTail; };
    const auto first = std::find_if(slices.begin(), slices.end(), past_tail);
    const auto end = std::find_if(slices.rbegin(), slices.rend(), past_tail).base();
    box.push_back({first - slices.begin(), end - first});
  }
  return in_box(std::move(box));
}

Region TransportCells::listed(Region support, const Numbers& density, const Region& target) const {
  const auto has_mass = [&](std::size_t cell) { return density[cell] > 0; };
  const auto count = static_cast<std::size_t>(std::ranges::count_if(support.cells, has_mass));
  if (axes_.empty() || count > kFewCells ||
      count * target.cells.size() > kMostNumbers / densities_) {
    return support;
  }

  Region out{{}, {}, {.rows = {}, .columns = target.cells.size()}};
  out.storage = std::make_shared<std::vector<Numbers>>(count);
  for (std::size_t x = 0; x < support.cells.size(); ++x) {
    if (!has_mass(support.cells[x])) {
      continue;
    }
    // Squared distances add up over the axes. The last axis varies fastest.
    Numbers row{0.0};
    auto rest = static_cast<std::int64_t>(x);
    for (std::size_t k = axes_.size(); k-- > 0; rest /= support.box[k].count) {
      const std::int64_t from = support.box[k].first + rest % support.box[k].count;
      const Numbers inner = std::exchange(row, {});
      for (std::int64_t i = 0; i < target.box[k].count; ++i) {
        const double way = static_cast<double>(target.box[k].first + i - from) * axes_[k].step;
        std::ranges::transform(inner, std::back_inserter(row),
                               [way](double square) { return square + way * way; });
      }
    }
    row.resize(row.size() + CostRows::kBlock);
    out.costs.rows.push_back(((*out.storage)[out.cells.size()] = std::move(row)).data());
    out.cells.push_back(support.cells[x]);
  }
  return out;
}

Region TransportCells::between(std::span<const Region> supports, const Numbers& factors,
                               std::int64_t margin) const {
  if (axes_.empty()) return {order_, {}, {}};
  constexpr double kRounding = 1e-6;
  std::vector<Interval> box;
  for (std::size_t k = 0; k < axes_.size(); ++k) {
    double low = kRounding;
    double high = -kRounding;
    for (std::size_t u = 0; u < supports.size(); ++u) {
      const Interval& own = supports[u].box[k];
      low += factors[u] * static_cast<double>(own.first);
      high += factors[u] * static_cast<double>(own.first + own.count);
    }
    const std::int64_t first = static_cast<std::int64_t>(low) - margin;
    box.push_back({first, static_cast<std::int64_t>(std::ceil(high)) + margin - first});
  }
  return in_box(std::move(box));
}

Region TransportCells::destination(const Numbers& density) const {
  return axes_.empty() ? Region{order_, {}, {}} : support(density);
}

Numbers TransportCells::soft_sums(Numbers in, const Region& from, const Region& to,
                                  double scale) const {
  const SoftSums& sums = zspace::soft_sums();
  if (!from.costs.rows.empty()) return sums.to_columns(in, from.costs, scale);
  if (!to.costs.rows.empty()) return sums.to_rows(std::move(in), to.costs, scale);
  for (std::size_t k = 0; k < axes_.size(); ++k) {
    in = sums.along(in, from.box[k], to.box[k], scale * axes_[k].step * axes_[k].step);
  }
  return in;
}

double TransportCells::resolution() const {
  return axes_.empty() ? 0.0 : std::pow(std::ranges::min(axes_, {}, &Axis::step).step, 2);
}

double TransportCells::extent(const Region& support) const {
  double out = 0.0;
  for (const double* row : support.costs.rows) {
    out = std::max(out, *std::max_element(row, row + support.costs.columns));
  }
  for (std::size_t k = 0; k < axes_.size(); ++k) {
    out += std::pow(static_cast<double>(support.box[k].count) * axes_[k].step, 2);
  }
  return out;
}

}  // namespace spiraltorch::zspace
