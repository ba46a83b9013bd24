#include "zspace/soft_costs.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <numeric>

#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::zspace {
namespace {

constexpr std::size_t kBlock = 8;
constexpr double kNothing = -1e300;
constexpr double kNegligible = 36.0;  // e⁻³⁶ is below double's precision

// GCC's and Clang's vectors: two numbers on every machine, four where AVX2 is.
template <int N>
struct Vector;
template <>
struct Vector<2> {
  using Numbers = double __attribute__((vector_size(16)));
  using Bits = std::int64_t __attribute__((vector_size(16)));
};
template <>
struct Vector<4> {
  using Numbers = double __attribute__((vector_size(32)));
  using Bits = std::int64_t __attribute__((vector_size(32)));
};
#define SPIRALTORCH_INLINE inline __attribute__((always_inline))

template <class V>
SPIRALTORCH_INLINE void raise(V& to, const V& by) {
  to = by > to ? by : to;
}

template <int N, class V>
SPIRALTORCH_INLINE double largest(const V& x) {
  double out = x[0] > x[1] ? x[0] : x[1];
  if constexpr (N == 4) {
    const double other = x[2] > x[3] ? x[2] : x[3];
    out = other > out ? other : out;
  }
  return out;
}

// sums += exp(x) for x ≤ 0 within 1e-8: 2ⁿ·e^r, |r| ≤ ln 2 / 2, e^r by its Taylor series.
template <int N, class V>
SPIRALTORCH_INLINE void add_exponentials(const V& at, V& sums) {
  V x = at;
  constexpr double kLn2 = 0.693147180559945309;
  constexpr double kRound = 6755399441055744.0;  // 1.5 · 2⁵²: adding it rounds to integers
  raise(x, V{} - 700.0);
  const V shifted = x * (1.0 / kLn2) + kRound;
  const V r = x - (shifted - kRound) * kLn2;
  const V r2 = r * r;
  const V series =
      (1.0 + r) + r2 * ((1.0 / 2 + r * (1.0 / 6)) +
                        r2 * ((1.0 / 24 + r * (1.0 / 120)) + r2 * (1.0 / 720 + r * (1.0 / 5040))));
  using Bits = typename Vector<N>::Bits;
  sums += (V)((Bits)series + ((Bits)shifted << 52));
}

// ln Σ exp(v − scale·cost) over whole blocks; `terms` has room for them.
template <int N>
SPIRALTORCH_INLINE double soft_sum(const double* v, const double* cost, std::size_t count,
                                   double scale, double* terms) {
  using V = typename Vector<N>::Numbers;
  V top_a = V{} + 2.0 * kNothing;
  V top_b = top_a;
  const auto term = [&](std::size_t k, V & top) __attribute__((always_inline)) {
    V x;
    V c;
    std::memcpy(&x, v + k, sizeof(x));
    std::memcpy(&c, cost + k, sizeof(c));
    x -= scale * c;
    std::memcpy(terms + k, &x, sizeof(x));
    raise(top, x);
  };
  for (std::size_t k = 0; k < count; k += std::size_t{2} * N) {
    term(k, top_a);
    term(k + N, top_b);
  }
  raise(top_a, top_b);
  const double top = largest<N>(top_a);
  V sums{};
  for (std::size_t k = 0; k < count; k += N) {
    V x;
    std::memcpy(&x, terms + k, sizeof(x));
    x -= top;
    if (largest<N>(x) > -kNegligible) add_exponentials<N>(x, sums);
  }
  double sum = sums[0] + sums[1];
  if constexpr (N == 4) sum += sums[2] + sums[3];
  return top + std::log(sum);
}

using SoftSum = double (*)(const double*, const double*, std::size_t, double, double*);

double soft_sum_anywhere(const double* v, const double* cost, std::size_t count, double scale,
                         double* terms) {
  return soft_sum<2>(v, cost, count, scale, terms);
}

#ifdef __x86_64__
__attribute__((target("avx2,fma"))) double soft_sum_avx2(const double* v, const double* cost,
                                                         std::size_t count, double scale,
                                                         double* terms) {
  return soft_sum<4>(v, cost, count, scale, terms);
}
#endif

SoftSum best_soft_sum() {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) return soft_sum_avx2;
#endif
  return soft_sum_anywhere;
}

double median_of_nearest(const std::vector<double>& costs, const std::vector<double>& mass,
                         std::size_t stride) {
  const std::size_t n = mass.size();
  std::vector<double> nearest;
  for (std::size_t i = 0; i < n; ++i) {
    if (!(mass[i] > 0)) continue;
    double least = 0.0;
    for (std::size_t j = 0; j < n; ++j) {
      const double d = costs[i * stride + j];
      if (d > 0 && (least == 0.0 || d < least)) least = d;
    }
    nearest.push_back(least);
  }
  const auto middle = nearest.begin() + std::ssize(nearest) / 2;
  std::nth_element(nearest.begin(), middle, nearest.end());
  return *middle;
}

}  // namespace

SoftCosts::Axis SoftCosts::axis(std::int64_t cells) {
  constexpr auto kWhole = static_cast<std::int64_t>(kBlock);
  Axis out{cells, (cells + kWhole - 1) / kWhole * kWhole, {}};
  out.costs.assign(static_cast<std::size_t>(cells * out.stride), 0.0);
  return out;
}

SoftCosts::SoftCosts(Shape grid) : across_(axis(grid.cols)), down_(axis(grid.rows)) {
  for (Axis* along : {&across_, &down_}) {
    for (std::int64_t i = 0; i < along->cells; ++i) {
      for (std::int64_t j = 0; j < along->cells; ++j) {
        const auto apart = static_cast<double>(i - j);
        along->costs[static_cast<std::size_t>(i * along->stride + j)] = apart * apart;
      }
    }
    farthest_ += along->costs[static_cast<std::size_t>(along->cells - 1)];
  }
}

SoftCosts::SoftCosts(const Tensor& positions, const Numbers& mass)
    : across_(axis(positions.rows())) {
  const auto data = positions.data();
  const auto n = static_cast<std::size_t>(positions.rows());
  const auto dims = static_cast<std::size_t>(positions.cols());
  const auto stride = static_cast<std::size_t>(across_.stride);
  for (std::size_t i = 0; i < n; ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      double sum = 0.0;
      for (std::size_t k = 0; k < dims; ++k) {
        const double d =
            static_cast<double>(data[i * dims + k]) - static_cast<double>(data[j * dims + k]);
        sum += d * d;
      }
      across_.costs[i * stride + j] = across_.costs[j * stride + i] = sum;
      if (mass[i] > 0 && mass[j] > 0) farthest_ = std::max(farthest_, sum);
    }
  }
  nearest_ = median_of_nearest(across_.costs, mass, stride);
}

SoftCosts::Numbers SoftCosts::padded(const Numbers& in, const Axis& along) {
  const auto cells = static_cast<std::size_t>(along.cells);
  const auto stride = static_cast<std::size_t>(along.stride);
  Numbers out(in.size() / cells * stride, kNothing);
  for (std::size_t i = 0; i < in.size(); ++i) out[i / cells * stride + i % cells] = in[i];
  return out;
}

// Sums along each padded line of `in`; the result stands transposed.
void SoftCosts::pass(const Axis& along, const Numbers& in, double scale, Numbers& out,
                     std::int64_t out_stride) {
  const std::int64_t lines = static_cast<std::int64_t>(in.size()) / along.stride;
  const std::int64_t grain = 1 + 200'000 / along.stride;  // some 0.1 ms: less is not worth a thread
  static const SoftSum soft_sum = best_soft_sum();
  parallel_for(lines * along.cells, grain, [&](std::int64_t first, std::int64_t last) {
    Numbers terms(static_cast<std::size_t>(along.stride));
    for (std::int64_t i = first; i < last; ++i) {
      const std::int64_t line = i / along.cells;
      const std::int64_t to = i % along.cells;
      out[static_cast<std::size_t>(to * out_stride + line)] =
          soft_sum(in.data() + line * along.stride, along.costs.data() + to * along.stride,
                   terms.size(), scale, terms.data());
    }
  });
}

void SoftCosts::sum(const Numbers& in, double scale, Numbers& out) const {
  out.resize(in.size());
  if (down_.stride == 0) {
    pass(across_, padded(in, across_), scale, out, 1);
    return;
  }
  // |x − z|² is a sum over both axes: first along rows, then along columns.
  Numbers half(static_cast<std::size_t>(across_.cells * down_.stride), kNothing);
  pass(across_, padded(in, across_), scale, half, down_.stride);
  pass(down_, half, scale, out, across_.cells);
}

namespace {

// exp(v − scale·cost) over its sum: the weights of a line's cells as seen from one of them.
void weigh(const double* v, const double* cost, double scale, std::vector<double>& weights) {
  double top = 2.0 * kNothing;
  for (std::size_t k = 0; k < weights.size(); ++k) top = std::max(top, v[k] - scale * cost[k]);
  double sum = 0.0;
  for (std::size_t k = 0; k < weights.size(); ++k) {
    const double x = v[k] - scale * cost[k] - top;
    weights[k] = x > -kNegligible ? std::exp(x) : 0.0;
    sum += weights[k];
  }
  for (double& weight : weights) weight /= sum;
}

}  // namespace

// For each line and each cell to look from: visit(line, cell, weights of the line's cells).
template <class Visit>
void SoftCosts::look(const Axis& along, const Numbers& padded_lines, double scale,
                     const Visit& visit) {
  const auto cells = static_cast<std::size_t>(along.cells);
  const auto stride = static_cast<std::size_t>(along.stride);
  const std::size_t lines = padded_lines.size() / stride;
  parallel_for(static_cast<std::int64_t>(lines * cells), 1 + 50'000 / along.stride,
               [&](std::int64_t first, std::int64_t last) {
                 Numbers weights(cells);
                 for (auto i = static_cast<std::size_t>(first); i < static_cast<std::size_t>(last);
                      ++i) {
                   const std::size_t line = i / cells;
                   const std::size_t from = i % cells;
                   weigh(padded_lines.data() + line * stride, along.costs.data() + from * stride,
                         scale, weights);
                   visit(line, from, weights);
                 }
               });
}

SoftCosts::Moments SoftCosts::moments(const Numbers& in, double scale) const {
  const auto rows = static_cast<std::size_t>(down_.cells);
  const auto cols = static_cast<std::size_t>(across_.cells);
  const Numbers lines = padded(in, across_);
  Numbers half(cols * static_cast<std::size_t>(down_.stride), kNothing);
  pass(across_, lines, scale, half, down_.stride);
  Numbers first(in.size());  // of the column, from (row, column); transposed
  Numbers second(in.size());
  look(across_, lines, scale, [&](std::size_t i, std::size_t j, const Numbers& weights) {
    double mean = 0.0;
    double square = 0.0;
    for (std::size_t k = 0; k < cols; ++k) {
      const double x = static_cast<double>(k) - static_cast<double>(j);
      mean += weights[k] * x;
      square += weights[k] * x * x;
    }
    first[j * rows + i] = mean;
    second[j * rows + i] = square;
  });
  Moments out;
  for (Numbers* part : {&out.down, &out.down_squared, &out.across, &out.across_squared}) {
    part->resize(in.size());
  }
  look(down_, half, scale, [&](std::size_t j, std::size_t i, const Numbers& weights) {
    std::array<double, 4> sums{};
    for (std::size_t k = 0; k < rows; ++k) {
      const double y = static_cast<double>(k) - static_cast<double>(i);
      sums[0] += weights[k] * y;
      sums[1] += weights[k] * y * y;
      sums[2] += weights[k] * first[j * rows + k];
      sums[3] += weights[k] * second[j * rows + k];
    }
    const std::size_t to = i * cols + j;
    out.down[to] = sums[0];
    out.down_squared[to] = sums[1];
    out.across[to] = sums[2];
    out.across_squared[to] = sums[3];
  });
  return out;
}

SoftCosts::Numbers SoftCosts::ways(const Numbers& in, double scale) const {
  if (down_.stride != 0) {
    Moments m = moments(in, scale);
    for (std::size_t i = 0; i < in.size(); ++i) m.down_squared[i] += m.across_squared[i];
    return m.down_squared;
  }
  Numbers out(in.size());
  look(across_, padded(in, across_), scale,
       [&](std::size_t, std::size_t from, const Numbers& weights) {
         const double* costs =
             across_.costs.data() + from * static_cast<std::size_t>(across_.stride);
         out[from] = std::inner_product(weights.begin(), weights.end(), costs, 0.0);
       });
  return out;
}

}  // namespace spiraltorch::zspace
