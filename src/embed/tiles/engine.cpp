#include "embed/tiles/engine.hpp"

#include <algorithm>
#include <cmath>
#include <span>

#include "base/per_thread.hpp"
#include "runtime/calls/embed.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::tiles {
namespace {

constexpr std::int64_t kTask = 2;             // tiles that a thread claims at once
constexpr std::int64_t kWaveBytes = 1 << 19;  // of forces, for each thread
constexpr std::int64_t kRowsOfThread = 128;   // fewer are not worth a thread
constexpr double kMostRate = 1e30;            // times any force it does not overflow
constexpr double kLongestStep = 2;            // up to here the rational form of tanh holds
// Found on the hierarchies of docs/results.md:
constexpr double kHeldBack = 0.5;     // of a step along the radius, at the rim
constexpr double kReachPower = 0.05;  // of a subtree's size, by which its root reaches farther

// Neighbours share rows in the cache, so short runs of tiles stay together. Runs that follow each
// other lie far apart, so that a wave's forces fall on all threads' rows alike.
std::vector<std::int64_t> spread_order(std::int64_t tiles) {
  constexpr std::int64_t kRun = 16, kParts = 32;
  const std::int64_t part = (tiles / (kRun * kParts) + 1) * kRun;
  std::vector<std::int64_t> out;
  for (std::int64_t offset = 0; offset < part; offset += kRun) {
    for (std::int64_t first = offset; first < tiles; first += part) {
      for (std::int64_t i = first; i < std::min(first + kRun, tiles); ++i) out.push_back(i);
    }
  }
  return out;
}

struct StepRule {
  double rate, reach, gap;  // as in `Epoch`
};

// A Möbius translation along the force. Its length is the harmonic sum of rate·strength and the
// reach. Far out a point can hardly turn any more, so the part along the radius is held back.
template <class T>
void step(const T* x, const T* force, std::int64_t dim, StepRule rule, T* out) {
  const auto [rate, reach, gap] = rule;
  double square = 0, along = 0;
  for (std::int64_t j = 0; j < dim; ++j) {
    square += static_cast<double>(force[j]) * force[j];
    along += static_cast<double>(force[j]) * x[j];
  }
  const double alpha = x[dim], norm = 1 - alpha;
  const double half = 0.5 * reach * rate * alpha / (reach + rate * alpha * std::sqrt(square));
  const double back = kHeldBack * along;  // the way is force − back·x
  const double z = half * half * (square - back * (2 * along - back * norm));
  const double shorter = (15 + z) / (15 + 6 * z);  // tanh(√z)/√z
  const double on_way = half * shorter, tt = z * shorter * shorter;
  const double r = alpha / (1 + 2 * on_way * (along - back * norm) + norm * tt);
  const double shrink = 1 - 0.5 * std::max(0.0, gap - r * (1 - tt));
  const double on_x = shrink * (1 + r * (tt - on_way * back)), on_force = shrink * r * on_way;
  for (std::int64_t j = 0; j < dim; ++j) out[j] = static_cast<T>(on_x * x[j] + on_force * force[j]);
}

}  // namespace

template <class T>
Engine<T>::Engine(const TrainingLinks& links, std::int64_t dim, std::int64_t draws)
    : forest_(links.forest), plan_(links, draws), order_(spread_order(plan_.tiles())) {
  const std::int64_t unit = std::max(kernels_.lanes, kAtOnce), stride = (dim / unit + 1) * unit;
  const std::int64_t rows = plan_.tiles() * kTile;
  points_ = {memory_.at_least(2 * rows * stride), links.nodes(), dim, stride};
  sums_ = {points_[rows], links.nodes(), dim, stride};
  for (std::int64_t place = links.nodes(); place < rows; ++place) points_[place][dim] = 1;
  for (const std::int32_t size : forest_.sizes) {
    reaches_.push_back(static_cast<float>(std::pow(size, kReachPower)));
  }
}

template <class T>
double Engine<T>::run(T* table, const Epoch& epoch) {
  const std::int64_t nodes = points_.count;
  const auto threads = std::clamp<std::int64_t>(nodes / kRowsOfThread, 1, thread_count());
  const ScopedThreadCount at_most(static_cast<int>(threads));
  load(table);
  auto& now = waves_[0];
  auto& before = waves_[1];
  before.slots.clear();
  double loss = 0;
  for (std::size_t next = 0; next < order_.size(); std::swap(now, before)) {
    lay_out(now, next, threads);
    const std::int64_t tasks = threads + (std::ssize(now.slots) + kTask - 1) / kTask;
    parallel_blocks(tasks, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      if (i < threads) return add(before, nodes * i / threads, nodes * (i + 1) / threads);
      const std::int64_t first = (i - threads) * kTask;
      for (std::int64_t k = first; k < std::min<std::int64_t>(first + kTask, std::ssize(now.slots));
           ++k) {
        compute(now, now.slots[static_cast<std::size_t>(k)], epoch);
      }
    });
    for (const Slot& slot : now.slots) loss += slot.loss;
  }
  parallel_for(nodes, kRowsOfThread, [&](std::int64_t begin, std::int64_t end) {
    add(before, begin, end);
    move(table, epoch, begin, end);
  });
  return loss;
}

template <class T>
void Engine<T>::load(const T* table) {
  const std::int64_t dim = points_.dim;
  parallel_for(points_.count, kRowsOfThread, [&](std::int64_t begin, std::int64_t end) {
    std::fill(sums_[begin], sums_[end], T(0));
    for (std::int64_t place = begin; place < end; ++place) {
      const T* from = table + forest_.preorder[static_cast<std::size_t>(place)] * dim;
      T* x = points_[place];
      double square = 0;
      for (std::int64_t j = 0; j < dim; ++j) {
        x[j] = from[j];
        square += static_cast<double>(from[j]) * from[j];
      }
      x[dim] = static_cast<T>(std::max(1 - square, 0.5 * kLeastAlpha<T>));
    }
  });
}

template <class T>
void Engine<T>::lay_out(Wave& wave, std::size_t& next, std::int64_t threads) const {
  const std::int64_t bytes = threads == 1 ? 0 : threads * kWaveBytes;
  const std::int64_t enough = bytes / (points_.stride * std::int64_t{sizeof(T)});
  wave.slots.clear();
  std::int64_t rows = 0;
  for (; next < order_.size() && (rows < enough || std::ssize(wave.slots) < threads * kTask);
       ++next) {
    wave.slots.push_back({.tile = order_[next], .first = rows});
    rows += plan_.room(order_[next]);
  }
  if (std::ssize(wave.places) < rows) wave.places.resize(static_cast<std::size_t>(rows));
  wave.forces = {wave.memory.at_least(rows * points_.stride), rows, points_.dim, points_.stride};
}

template <class T>
void Engine<T>::compute(Wave& wave, Slot& slot, const Epoch& epoch) const {
  const std::int64_t room = plan_.room(slot.tile);
  const auto words =
      philox_block(epoch.seed, (std::uint64_t{1} << 62U) + static_cast<std::uint64_t>(slot.tile),
                   static_cast<std::uint32_t>(epoch.number), PhiloxDomain::embedding);
  const Candidates candidates = plan_.draw(slot.tile, words[0], wave.places.data() + slot.first,
                                           per_thread<Aligned<std::int32_t>, Plan>().at_least(room),
                                           per_thread<Aligned<float>, Plan>().at_least(room));
  slot.loss = kernels_.forces(points_, candidates, epoch.objective, wave.forces[slot.first]);
  slot.kin = std::ssize(candidates.kin);
  slot.count = candidates.count;
}

// A tile's kin ascend, and so do its drawn candidates.
template <class T>
void Engine<T>::add(const Wave& wave, std::int64_t begin, std::int64_t end) const {
  const std::int32_t* places = wave.places.data();
  const auto add_among = [&](const std::int32_t* from, const std::int32_t* to) {
    if (begin > 0) from = std::lower_bound(from, to, begin);
    if (end < points_.count) to = std::lower_bound(from, to, end);
    kernels_.add(sums_, {from, to}, wave.forces[from - places]);
  };
  for (const Slot& slot : wave.slots) {
    add_among(places + slot.first, places + slot.first + slot.kin);
    add_among(places + slot.first + slot.kin, places + slot.first + slot.count);
  }
}

template <class T>
void Engine<T>::move(T* table, const Epoch& epoch, std::int64_t begin, std::int64_t end) const {
  const double rate = std::min(epoch.rate * epoch.objective.scale, kMostRate);
  const double gap = std::max<double>(epoch.gap, kLeastAlpha<T>);
  for (std::int64_t place = begin; place < end; ++place) {
    const auto i = static_cast<std::size_t>(place);
    const double reach = std::min(epoch.reach * reaches_[i], kLongestStep);
    step(points_[place], sums_[place], points_.dim, {rate, reach, gap},
         table + forest_.preorder[i] * points_.dim);
  }
}

template class Engine<float>;
template class Engine<double>;

}  // namespace spiraltorch::tiles
