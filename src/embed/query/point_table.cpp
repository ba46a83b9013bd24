#include "embed/query/point_table.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "backend/cpu/embed_nearest.hpp"
#include "base/index.hpp"
#include "construct/caps.hpp"
#include "runtime/calls/embed.hpp"
#include "search/tree.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch {
namespace {

// Returns a scale that brings Euclidean points so near the origin that 1 − |x|² rounds to 1, while
// their squares still fit float32. Trained tables lie within 2⁻¹⁰ of the origin (see
// kEuclideanUnit), and other tables within 1.
double choose_flat_scale(const Tensor& x) {
  const double most = std::max(ops::max(x).item(), -ops::min(x).item());
  return static_cast<double>(x.cols()) * most * most <= 0x1p-20 ? 0x1p-17 : 0x1p-27;
}

constexpr std::int64_t kRowGrain = 4096;  // the fewest distances per thread

// Calls f with the table's rows, as float or double.
template <class F>
auto with_rows(const KernelOperand& table, F f) {
  const void* rows = table.buffer->native();
  return table.type == ElementType::f64 ? f(static_cast<const double*>(rows))
                                        : f(static_cast<const float*>(rows));
}

// Returns the squared Euclidean distance |x−y|².
template <class X, class Y>
double squared_distance(const X* x, const Y* y, std::int64_t dim) {
  double sum = 0.0;
  for (std::int64_t j = 0; j < dim; ++j) {
    const double d = static_cast<double>(x[j]) - static_cast<double>(y[j]);
    sum += d * d;
  }
  return sum;
}

// The distance in the unit ball, or in Euclidean space if `flat`.
template <class X, class Y>
double distance_of(const X* x, const Y* y, std::int64_t dim, bool flat) {
  const double square = squared_distance(x, y, dim);
  if (flat) return std::sqrt(square);
  const double gaps = (1.0 - search::square_of(x, dim)) * (1.0 - search::square_of(y, dim));
  return 2.0 * std::asinh(std::sqrt(square / gaps));
}

}  // namespace

PointTable::PointTable(const Tensor& narrow, const WidePoints& wide, double radius, bool flat)
    : narrow_(narrow),
      flat_scale_(flat ? choose_flat_scale(narrow) : 1.0),
      radius_(radius / flat_scale_),
      flat_(flat) {
  if (wide.empty()) {
    if (flat) narrow_ = narrow.scale(flat_scale_);
    table_ = detail::operand_of(narrow_);
    return;
  }
  const DeviceId device = is_ranked_on_gpu(narrow) ? narrow.device() : DeviceId{};
  if (flat) {
    std::vector<double> scaled = wide.values();
    for (double& x : scaled) x *= flat_scale_;
    wide_ = WidePoints(std::move(scaled)).on(device);
  } else {
    wide_ = wide.on(device);
  }
  table_ = operand(*wide_, narrow.shape(), ElementType::f64);
}

std::vector<double> PointTable::coordinates(double scale) const {
  const double by = scale / flat_scale_;
  std::vector<double> out(static_cast<std::size_t>(table_.size()));
  with_rows(table_, [&](const auto* x) {
    std::transform(x, x + table_.size(), out.begin(),
                   [by](auto v) { return static_cast<double>(v) * by; });
  });
  return out;
}

std::vector<double> PointTable::lorentz() const {
  const std::int64_t dim = table_.cols;
  std::vector<double> out;
  out.reserve(static_cast<std::size_t>(table_.rows * (dim + 1)));
  with_rows(table_, [&](const auto* x) {
    for (std::int64_t i = 0; i < table_.rows; ++i, x += dim) {
      check_interrupt();
      const double square = search::square_of(x, dim);
      const double scale = radius_ / (1.0 - square);
      out.push_back((1.0 + square) * scale);
      for (std::int64_t j = 0; j < dim; ++j) {
        out.push_back(2.0 * static_cast<double>(x[j]) * scale);
      }
    }
  });
  return out;
}

double PointTable::distance(std::int64_t a, std::int64_t b) const {
  const std::int64_t dim = table_.cols;
  return with_rows(table_, [&](const auto* rows) {
    return radius_ * distance_of(rows + a * dim, rows + b * dim, dim, flat_);
  });
}

std::vector<double> PointTable::point(std::int64_t node) const {
  return with_rows(table_, [&](const auto* rows) {
    return std::vector<double>(rows + node * table_.cols, rows + (node + 1) * table_.cols);
  });
}

std::vector<search::Hit> PointTable::scan(const search::Query& query) const {
  const std::int64_t dim = table_.cols;
  std::vector<double> from(query.point, query.point + dim);
  for (double& x : from) x *= flat_scale_;
  std::vector<search::Hit> hits;
  for (const auto& [key, row] : cpu::scan_nearest(
           table_, {from.data(), query.k, query.limit, query.skip, query.inner, query.slack})) {
    hits.push_back({key, row});
  }
  search::keep_nearest(query, hits);
  return hits;
}

double PointTable::distance_from(std::vector<double> point, std::int64_t node) const {
  for (double& x : point) x /= radius_;
  const std::int64_t dim = table_.cols;
  return with_rows(table_, [&](const auto* rows) {
    return radius_ * distance_of(point.data(), rows + node * dim, dim, flat_);
  });
}

double PointTable::norm(std::int64_t node) const {
  return with_rows(table_, [&](const auto* rows) {
    return std::sqrt(search::square_of(rows + node * table_.cols, table_.cols));
  });
}

bool PointTable::is_in_cap(std::int64_t node, std::int64_t cap) const {
  const std::int64_t dim = table_.cols;
  return node != cap && with_rows(table_, [&](const auto* x) {
           return construct::is_in_cap(x + node * dim, x + cap * dim, dim);
         });
}

std::vector<double> PointTable::radii() const {
  std::vector<double> out(static_cast<std::size_t>(table_.rows));
  with_rows(table_, [&](const auto* rows) {
    for (std::int64_t i = 0; i < table_.rows; ++i) {
      const double square = search::square_of(rows + i * table_.cols, table_.cols);
      out[static_cast<std::size_t>(i)] = 2.0 * std::asinh(std::sqrt(square / (1.0 - square)));
    }
  });
  return out;
}

std::vector<std::int64_t> PointTable::within(std::int64_t u,
                                             const std::vector<double>& limits) const {
  const std::int64_t dim = table_.cols;
  const std::vector<double> from = point(u);
  const double gap = 1.0 - search::square_of(from.data(), dim);
  std::vector<std::vector<std::int64_t>> blocks(at((table_.rows + kRowGrain - 1) / kRowGrain));
  with_rows(table_, [&](const auto* rows) {
    parallel_blocks(table_.rows, kRowGrain,
                    [&](std::int64_t b, std::int64_t begin, std::int64_t end) {
                      for (std::int64_t row = begin; row < end; ++row) {
                        const double square = squared_distance(from.data(), rows + row * dim, dim);
                        if (square <= gap * limits[at(row)]) blocks[at(b)].push_back(row);
                      }
                    });
  });
  std::vector<std::int64_t> out;
  for (const auto& block : blocks) out.insert(out.end(), block.begin(), block.end());
  return out;
}

IndexTensor PointTable::nearest(const std::vector<std::int64_t>& queries, std::int64_t k,
                                bool inner) const {
  const auto count = std::ssize(queries);
  const DeviceId device = table_.buffer->device();
  const auto rows = IndexTensor::from_values(1, count, queries, ElementType::i32, device);
  IndexTensor out = IndexTensor::empty(count, k, ElementType::i32, device);
  if (k == 0) return out;
  const std::array in{table_, rows.operand()};
  const KernelOperand found = out.operand();
  const std::int64_t flag = inner ? 1 : 0;
  launch(OpId::embed_nearest, {.in = in, .out = {&found, 1}, .scalars = {}, .ints = {&flag, 1}});
  return out;
}

bool is_ranked_on_gpu(const Tensor& narrow) {
  const DeviceId device = narrow.device();
  return !device.is_cpu() && narrow.cols() <= kMostRankedDim &&
         supports(*find_backend(device.type), OpId::embed_nearest);
}

std::vector<float> rounded_points(std::span<const double> points, std::int64_t dim) {
  std::vector<float> out(points.size());
  const auto width = static_cast<std::size_t>(dim);
  for (std::size_t i = 0; i < points.size(); i += width) {
    check_interrupt();
    const double square = search::square_of(points.data() + i, dim);
    const double shrink = square > kWidestRim * kWidestRim ? kWidestRim / std::sqrt(square) : 1.0;
    for (std::size_t j = i; j < i + width; ++j) out[j] = static_cast<float>(points[j] * shrink);
  }
  return out;
}

}  // namespace spiraltorch
