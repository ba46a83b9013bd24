#include "embed/train/tiles/engine.hpp"

#include <algorithm>

#include "base/per_thread.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::tiles {
namespace {

constexpr std::int64_t kTask = 2;             // tiles that a thread claims at once
constexpr std::int64_t kWaveBytes = 1 << 19;  // bytes of buffered gradients per thread

}  // namespace

template <class T>
Engine<T>::Engine(const TrainingLinks& links, std::int64_t dim, std::int64_t draws)
    : plan_(links, draws), rows_(links.forest.preorder, dim, links.forest.sizes) {
  for (const std::int64_t first : plan_.runs()) {
    for (std::int64_t i = first; i < std::min(first + kRun, plan_.tiles()); ++i)
      order_.push_back(i);
  }
}

template <class T>
double Engine<T>::run(T* table, const Epoch& epoch) {
  const std::int64_t nodes = points_.count;
  const auto threads = std::clamp<std::int64_t>(nodes / kRowsOfThread, 1, thread_count());
  const ScopedThreadCount at_most(static_cast<int>(threads));
  rows_.load(table, epoch);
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
    rows_.move(table, epoch, begin, end);
  });
  return loss;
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
    rows += plan_.capacity(order_[next]);
  }
  if (std::ssize(wave.positions) < rows) wave.positions.resize(static_cast<std::size_t>(rows));
  wave.forces = {wave.memory.at_least(rows * points_.stride), rows, points_.dim, points_.stride};
}

template <class T>
void Engine<T>::compute(Wave& wave, Slot& slot, const Epoch& epoch) const {
  const std::int64_t capacity = plan_.capacity(slot.tile);
  const NoInterrupt holds_scratch;
  const Candidates candidates =
      plan_.draw(slot.tile, epoch.random_word(slot.tile), wave.positions.data() + slot.first,
                 per_thread<Aligned<std::int32_t>, Plan>().at_least(capacity),
                 per_thread<Aligned<float>, Plan>().at_least(capacity));
  slot.loss = kernels_.forces(points_, candidates, epoch.objective, wave.forces[slot.first]);
  slot.relative_count = std::ssize(candidates.relatives);
  slot.count = candidates.count;
}

// Adds a wave's gradients to the positions [begin, end). It relies on a tile's relatives and its
// sampled candidates each being sorted by position.
template <class T>
void Engine<T>::add(const Wave& wave, std::int64_t begin, std::int64_t end) const {
  const std::int32_t* positions = wave.positions.data();
  const auto add_among = [&](const std::int32_t* from, const std::int32_t* to) {
    if (begin > 0) from = std::lower_bound(from, to, begin);
    if (end < points_.count) to = std::lower_bound(from, to, end);
    kernels_.add(rows_.sums(), {from, to}, wave.forces[from - positions]);
  };
  for (const Slot& slot : wave.slots) {
    add_among(positions + slot.first, positions + slot.first + slot.relative_count);
    add_among(positions + slot.first + slot.relative_count, positions + slot.first + slot.count);
  }
}

template class Engine<float>;
template class Engine<double>;

}  // namespace spiraltorch::tiles
