#include "embed/train/tiles/points.hpp"

#include <algorithm>
#include <cmath>

#include "base/index.hpp"
#include "embed/train/schedule.hpp"
#include "runtime/calls/embed.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::tiles {
namespace {

constexpr std::int64_t kPrefetchDistance = 16;  // in rows
constexpr double kMaxRate = 1e30;               // so that rate times gradient stays finite
// the rational approximation of tanh is accurate up to this step length
constexpr double kLongestStep = 2;
// The largest norm of a Euclidean point. Within it, the ball in which the table stores the points
// is still flat.
constexpr double kEuclideanRadius = 1024;
// The step limit of a subtree's root grows with this power of the subtree's size. It was tuned on
// the hierarchies of docs/benchmarks/embeddings.md.
constexpr double kReachPower = 0.05;

// depth levels; the step limit of a shallower level decays sooner
constexpr std::size_t kLevels = 64;
constexpr std::size_t kDeepLevel = 32;  // the mean level from which a forest counts as deep

// Each position's level, from 1 for a root to at most kLevels. Empty unless the forest is deep.
std::vector<std::uint8_t> levels_if_deep(std::span<const std::int32_t> sizes) {
  std::vector<std::uint8_t> out;
  out.reserve(sizes.size());
  std::vector<std::int64_t> ends;  // the ends of the subtrees that contain the position
  std::size_t sum = 0;
  for (const std::int32_t size : sizes) {
    while (!ends.empty() && ends.back() <= std::ssize(out)) ends.pop_back();
    ends.push_back(std::ssize(out) + size);
    sum += out.emplace_back(static_cast<std::uint8_t>(std::min(ends.size(), kLevels)));
  }
  if (sum < kDeepLevel * sizes.size()) return {};
  return out;
}

struct StepRule {
  double rate, reach, gap, damping;  // as in `Epoch`
};

// Takes a step as a Möbius translation along the negative gradient `force`. Its length is 1/(1/a +
// 1/reach), where a is the rate times the gradient's norm. The radial part is damped, since a point
// far from the origin can hardly change its direction.
template <class T>
void step(const T* x, const T* force, std::int64_t dim, StepRule rule, T* out) {
  const auto [rate, reach, gap, damping] = rule;
  double square = 0, along = 0;
  for (std::int64_t j = 0; j < dim; ++j) {
    square += static_cast<double>(force[j]) * force[j];
    along += static_cast<double>(force[j]) * x[j];
  }
  const double alpha = x[dim], norm = 1 - alpha;
  const double half = 0.5 * reach * rate * alpha / (reach + rate * alpha * std::sqrt(square));
  const double back = damping * along;  // the direction is force − back·x
  const double z = half * half * (square - back * (2 * along - back * norm));
  const double shorter = (15 + z) / (15 + 6 * z);  // tanh(√z)/√z
  const double on_way = half * shorter, tt = z * shorter * shorter;
  const double r = alpha / (1 + 2 * on_way * (along - back * norm) + norm * tt);
  const double shrink = 1 - 0.5 * std::max(0.0, gap - r * (1 - tt));
  const double on_x = shrink * (1 + r * (tt - on_way * back)), on_force = shrink * r * on_way;
  for (std::int64_t j = 0; j < dim; ++j) out[j] = static_cast<T>(on_x * x[j] + on_force * force[j]);
}

// Takes a straight step, with the same length rule as `step`. `out` is scaled like a Euclidean
// table.
template <class T>
void euclidean_step(const T* x, const T* force, std::int64_t dim, StepRule rule, T* out) {
  double square = 0, norm = 0;
  for (std::int64_t j = 0; j < dim; ++j) square += static_cast<double>(force[j]) * force[j];
  const double on_force = rule.reach * rule.rate / (rule.reach + rule.rate * std::sqrt(square));
  for (std::int64_t j = 0; j < dim; ++j) norm += std::pow(x[j] + on_force * force[j], 2);
  const double unit =
      kEuclideanUnit * kEuclideanRadius / std::max(std::sqrt(norm), kEuclideanRadius);
  for (std::int64_t j = 0; j < dim; ++j)
    out[j] = static_cast<T>(unit * (x[j] + on_force * force[j]));
}

}  // namespace

std::uint32_t Epoch::random_word(std::int64_t tile) const {
  return philox_block(seed, (std::uint64_t{1} << 62U) + static_cast<std::uint64_t>(tile),
                      static_cast<std::uint32_t>(number), PhiloxDomain::embedding)[0];
}

template <class T>
Points<T>::Points(std::span<const std::int32_t> rows, std::int64_t dim,
                  std::span<const std::int32_t> sizes, Partition partition)
    : rows_(rows), reaches_(sizes.empty() ? 0 : rows.size()) {
  const std::int64_t unit = std::max(kernels<T>().lanes, kUnroll), stride = (dim / unit + 1) * unit;
  const std::int64_t count = std::ssize(rows), padded = (count + kTile - 1) / kTile * kTile;
  points_ = {memory_.at_least((padded + std::ssize(reaches_)) * stride), count, dim, stride};
  sums_ = {points_[padded], std::ssize(reaches_), dim, stride};
  for (std::int64_t position = count; position < padded; ++position) points_[position][dim] = 1;
  const std::vector<std::uint8_t> levels = levels_if_deep(sizes);
  std::int64_t local = 0;
  for (float& reach : reaches_) {
    const std::size_t position = at(partition.position(local++));
    reach = static_cast<float>(std::pow(sizes[position], kReachPower));
    if (!levels.empty()) levels_.push_back(levels[position]);
  }
}

// Returns a node's step limit. The loss draws the top of a long chain into one point, around which
// its nodes jitter by their step limit. They rank each other correctly only if that jitter grows
// with the depth.
template <class T>
double Points<T>::reach_of(std::size_t position, const Epoch& epoch) const {
  double decay = epoch.remaining * epoch.remaining;
  if (!levels_.empty() && !epoch.objective.euclidean && epoch.objective.parent == 0) {
    const double level = levels_[position] / static_cast<double>(kLevels);
    decay = std::sqrt(epoch.remaining) * std::pow(level, 2 * (1 - epoch.remaining));
  }
  const double own = reaches_[position];
  const double factor = epoch.subtree == 1 ? own : std::pow(own, epoch.subtree);
  return std::min(epoch.reach * decay * factor, kLongestStep);
}

template <class T>
void Points<T>::load(const T* table, const Epoch& epoch) const {
  const std::int64_t dim = points_.dim;
  const bool euclidean = epoch.objective.euclidean;
  const T scale = euclidean ? T(1 / kEuclideanUnit) : T(1);
  parallel_for(points_.count, kRowsOfThread, [&](std::int64_t begin, std::int64_t end) {
    if (!reaches_.empty()) std::fill(sums_[begin], sums_[end], T(0));
    for (std::int64_t position = begin; position < end; ++position) {
      __builtin_prefetch(table + rows_[at(std::min(position + kPrefetchDistance, end - 1))] * dim);
      const T* from = table + rows_[at(position)] * dim;
      T* x = points_[position];
      double square = 0;
      for (std::int64_t j = 0; j < dim; ++j) {
        x[j] = scale * from[j];
        square += static_cast<double>(from[j]) * from[j];
      }
      x[dim] = euclidean ? T(1) : static_cast<T>(std::max(1 - square, 0.5 * kLeastAlpha<T>));
    }
  });
}

template <class T>
void Points<T>::move(T* table, const Epoch& epoch, std::int64_t begin, std::int64_t end) const {
  const double rate = std::min(epoch.rate * epoch.objective.scale, kMaxRate);
  const double gap = std::max<double>(epoch.gap, kLeastAlpha<T>);
  const auto take_step = epoch.objective.euclidean ? euclidean_step<T> : step<T>;
  for (std::int64_t position = begin; position < end; ++position) {
    const auto i = at(position);
    const double reach = reach_of(i, epoch);
    take_step(points_[position], sums_[position], points_.dim, {rate, reach, gap, epoch.damping},
              table + rows_[i] * points_.dim);
  }
}

template class Points<float>;
template class Points<double>;

}  // namespace spiraltorch::tiles
