#pragma once

// The tile trainer in one process: full-batch gradient descent in which 16 nodes share their
// negatives. Threads compute tiles in waves and sum the gradients (forces) in a fixed order.

#include <array>
#include <cstdint>
#include <vector>

#include "base/aligned.hpp"
#include "base/non_copyable.hpp"
#include "embed/train/schedule.hpp"
#include "embed/train/tiles/kernels.hpp"
#include "embed/train/tiles/plan.hpp"
#include "embed/train/tiles/points.hpp"

namespace spiraltorch::tiles {

/// Runs epochs in tiles. All gradients (forces) are computed from the table at the start of the
/// epoch, and then each point takes one step. Gradients are summed in a fixed order, so the result
/// is deterministic for any number of threads.
template <class T>
class Engine : NonCopyable {
 public:
  Engine(const TrainingLinks& links, std::int64_t dim, std::int64_t draws);

  /// Runs one epoch on a (nodes, dim) table in place, and returns the loss summed over all pairs.
  [[nodiscard]] double run(T* table, const Epoch& epoch);

 private:
  // The buffer slot that holds a tile's gradients until they are summed.
  struct Slot {
    std::int64_t tile = 0, first = 0;
    std::int64_t relative_count = 0, count = 0;
    double loss = 0;
  };
  // A batch of tiles that threads compute in parallel, while they sum the previous batch's
  // gradients.
  struct Wave {
    std::vector<Slot> slots;
    std::vector<std::int32_t> positions;
    Aligned<T> memory;
    Rows<T> forces;
  };

  void lay_out(Wave& wave, std::size_t& next, std::int64_t threads) const;
  void compute(Wave& wave, Slot& slot, const Epoch& epoch) const;
  void add(const Wave& wave, std::int64_t begin, std::int64_t end) const;

  const Kernels<T>& kernels_ = kernels<T>();
  Plan plan_;
  std::vector<std::int64_t> order_;  // the order in which tiles are summed
  Points<T> rows_;
  const Rows<T> points_ = rows_.all();
  std::array<Wave, 2> waves_;
};

}  // namespace spiraltorch::tiles
