#include "embed/train/distances/spectral.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/index.hpp"
#include "embed/ball.hpp"
#include "embed/train/distances/construction.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

constexpr int kPowerRounds = 30;  // more rounds did not lower the distortion after training
// eigenvalues below this fraction of the positive one are ignored
constexpr double kNegligible = 1e-12;
constexpr double kJitter = 0.01;  // the distance that separates nodes with equal projections
constexpr std::int64_t kNodeGrain = 256;

using Column = std::vector<double>;  // one value for each landmark

struct Eigenpair {
  double value = 0.0;
  Column vector;
};

double dot_product(const Column& a, const Column& b) {
  return std::inner_product(a.begin(), a.end(), b.begin(), 0.0);
}

void add_multiple(Column& sum, double factor, const Column& term) {
  for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += factor * term[i];
}

// Finds an eigenpair by power iteration, orthogonal to the pairs in `found`. A spectral shift
// selects the largest eigenvalue for the first pair, and the most negative one for later pairs.
Eigenpair next_eigenpair(const std::vector<Column>& matrix, const std::vector<Eigenpair>& found,
                         std::uint64_t seed) {
  Eigenpair out{.vector = Column(matrix.size(), 1.0)};
  if (!found.empty()) random_direction(seed, found.size(), out.vector);
  Column image(matrix.size());
  for (int round = 0; round < kPowerRounds; ++round) {
    check_interrupt();
    for (const Eigenpair& other : found) {
      add_multiple(out.vector, -dot_product(out.vector, other.vector), other.vector);
    }
    ball::normalise(out.vector);
    for (std::size_t i = 0; i < matrix.size(); ++i) image[i] = dot_product(matrix[i], out.vector);
    out.value = dot_product(image, out.vector);
    if (round + 1 == kPowerRounds) break;

    const double shift = std::sqrt(ball::square(image)) / 2;
    add_multiple(image, found.empty() ? shift : -shift, out.vector);
    out.vector.swap(image);
  }
  return out;
}

}  // namespace

std::vector<double> spectral_points(std::span<const std::int32_t> landmarks,
                                    std::span<const float> lengths, std::size_t dim, double radius,
                                    std::uint64_t seed) {
  const std::size_t count = landmarks.size(), nodes = lengths.size() / count;
  const double longest = *std::ranges::max_element(lengths);
  const double scale = longest > 0 ? 2 * radius / longest : 1.0;
  const auto products_of = [&](std::size_t node) {
    Column out(count);
    for (std::size_t i = 0; i < count; ++i) out[i] = std::cosh(scale * lengths[i * nodes + node]);
    return out;
  };

  // Find the time axis, and one spatial axis for each negative eigenvalue.
  std::vector<Column> matrix;
  matrix.reserve(count);
  for (const std::int32_t node : landmarks) matrix.push_back(products_of(at(node)));
  std::vector<Eigenpair> axes{next_eigenpair(matrix, {}, seed)};
  while (axes.size() < std::min(dim + 1, count)) {
    Eigenpair axis = next_eigenpair(matrix, axes, seed);
    if (axis.value > -kNegligible * axes[0].value) break;
    axes.push_back(std::move(axis));
  }

  // Project every node on the axes.
  std::vector<double> points(nodes * dim, 0.0), times(nodes);
  parallel_for(static_cast<std::int64_t>(nodes), kNodeGrain, [&](auto begin, auto end) {
    for (std::size_t i = at(begin); i < at(end); ++i) {
      const Column products = products_of(i);
      times[i] = dot_product(products, axes[0].vector);
      for (std::size_t k = 1; k < axes.size(); ++k) {
        points[i * dim + k - 1] = dot_product(products, axes[k].vector) / std::sqrt(-axes[k].value);
      }
    }
  });

  // The projections lie off the hyperboloid, so the spatial coordinates give only the direction,
  // and the time coordinate gives the radius. The time coordinate must be at least 1.
  const double unit_time = std::min(std::sqrt(axes[0].value), *std::ranges::min_element(times));
  std::vector<double> jitter(dim);
  for (std::size_t i = 0; i < nodes; ++i) {
    check_interrupt();
    const std::span point(points.data() + i * dim, dim);
    const double norm = std::min(std::tanh(std::acosh(times[i] / unit_time) / 2), kWidestRim);
    ball::normalise(point);
    for (double& coordinate : point) coordinate *= norm;
    random_direction(seed, i, jitter);
    ball::move(point, jitter, kJitter);
    ball::keep_within(point, kWidestRim);
  }
  return points;
}

}  // namespace spiraltorch
