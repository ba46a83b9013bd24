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

// The centres of a cell's halves lie this far from its own.
constexpr std::array kHalves{-0.25, 0.25};

std::size_t points_along(const Region& region, std::size_t axis) {
  return static_cast<std::size_t>(region.box[axis].count) * (region.is_halved.at(axis) ? 2 : 1);
}

// The next two functions are `SoftSums::along` from and to the halves of cells. Each half lies on a
// shifted grid, and (x + δ − z)² = (x − z)² + 2δ(x − z) + δ², so linear terms replace the shift.
double shift_term(double scale, double shift, Interval cells, std::size_t i) {
  return scale * shift *
         (2.0 * (static_cast<double>(cells.first) + static_cast<double>(i)) + shift);
}

Numbers along_from_halves(const Numbers& in, Interval from, Interval to, double scale) {
  const auto cells = static_cast<std::size_t>(from.count);
  const auto results = static_cast<std::size_t>(to.count);
  const std::size_t lines = in.size() / (2 * cells);
  Numbers shifted(in.size());
  for (std::size_t point = 0; point < 2 * cells; ++point) {
    const double term = shift_term(scale, kHalves[point % 2], from, point / 2);
    for (std::size_t k = point * lines; k < (point + 1) * lines; ++k) shifted[k] = in[k] - term;
  }
  const Numbers both = soft_sums().along(shifted, from, to, scale);

  // Add the two halves' sums in the log domain.
  Numbers out(lines * results), gaps(out.size());
  for (std::size_t z = 0; z < results; ++z) {
    const double term =
        2.0 * scale * kHalves[1] * (static_cast<double>(to.first) + static_cast<double>(z));
    for (std::size_t k = z; k < out.size(); k += results) {
      const double lower = both[k] - term, upper = both[out.size() + k] + term;
      out[k] = std::max(lower, upper);
      gaps[k] = -std::abs(lower - upper);
    }
  }
  gaps = exponentials(std::move(gaps));
  for (double& ratio : gaps) ratio += 1.0;
  gaps = logarithms(std::move(gaps));
  for (std::size_t k = 0; k < out.size(); ++k) out[k] += gaps[k];
  return out;
}

Numbers along_to_halves(const Numbers& in, Interval from, Interval to, double scale) {
  const auto cells = static_cast<std::size_t>(from.count);
  const auto results = static_cast<std::size_t>(to.count);
  const std::size_t lines = in.size() / cells;
  Numbers shifted(2 * in.size());
  for (std::size_t point = 0; point < 2 * cells; ++point) {
    const std::size_t cell = point / 2;
    const double term = 2.0 * scale * kHalves[point % 2] *
                        (static_cast<double>(from.first) + static_cast<double>(cell));
    for (std::size_t k = 0; k < lines; ++k)
      shifted[point * lines + k] = in[cell * lines + k] + term;
  }
  const Numbers both = soft_sums().along(shifted, from, to, scale);

  // Interleave the two halves' sums.
  Numbers out(both.size());
  for (std::size_t half = 0; half < 2; ++half) {
    for (std::size_t x = 0; x < results; ++x) {
      const double term = shift_term(scale, kHalves[half], to, x);
      for (std::size_t k = x; k < lines * results; k += results) {
        out[2 * k + half] = both[half * lines * results + k] - term;
      }
    }
  }
  return out;
}

}  // namespace

Numbers Region::coordinates(std::size_t axis) const {
  const std::size_t cols = points_along(*this, 1);
  Numbers out(cells.size());
  for (std::size_t i = 0; i < out.size(); ++i) {
    const auto point = static_cast<double>(axis == 0 ? i / cols : i % cols);
    out[i] = static_cast<double>(box[axis].first) +
             (is_halved.at(axis) ? 0.5 * point + kHalves[0] : point);
  }
  return out;
}

Region TransportCells::halved(Region support, std::size_t axis) {
  const auto run = static_cast<std::ptrdiff_t>(axis == 0 ? points_along(support, 1) : 1);
  const std::vector<std::size_t> once = std::exchange(support.cells, {});
  for (auto first = once.begin(); first != once.end(); first += run) {
    support.cells.insert(support.cells.end(), first, first + run);
    support.cells.insert(support.cells.end(), first, first + run);
  }
  support.is_halved.at(axis) = true;
  return support;
}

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
    const auto is_halved = [k](const Region& r) {
      return k < r.is_halved.size() && r.is_halved[k];
    };
    const auto along = is_halved(from) ? along_from_halves
                       : is_halved(to) ? along_to_halves
                                       : sums.along;
    in = along(in, from.box[k], to.box[k], scale * axes_[k].step * axes_[k].step);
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
