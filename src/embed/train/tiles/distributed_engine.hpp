#pragma once

// The tile trainer across ranks. Each rank owns a part of the points, requests the others that its
// tiles need, and sends gradients (forces) back to their owners.

#include <cstdint>
#include <span>
#include <vector>

#include "dist/group.hpp"
#include "embed/train/tiles/plan.hpp"
#include "embed/train/tiles/points.hpp"

namespace spiraltorch::tiles {

[[nodiscard]] inline Partition partition_of(const distributed::Group& group) {
  return {static_cast<std::uint32_t>(group.rank()), static_cast<std::uint32_t>(group.ranks())};
}

/// Runs epochs in tiles on several ranks. A rank computes the tiles of its own nodes, and sends
/// each gradient (force) to the rank that owns its point. Owners sum in the same order as `Engine`,
/// so the results are bit-identical.
template <class T>
class DistributedEngine {
 public:
  /// `plan` has this rank's tiles, and `rows` maps this rank's positions to rows of the table.
  DistributedEngine(distributed::Group& group, Plan plan, const Forest& forest,
                    std::span<const std::int32_t> rows, std::int64_t dim);

  /// Computes the gradients (forces) of this rank's points, and returns the loss summed over all
  /// ranks. Points of other ranks are fetched, unless `whole` has all points by preorder position.
  [[nodiscard]] double find_forces(const T* table, const Epoch& epoch,
                                   const Rows<T>* whole = nullptr);
  [[nodiscard]] bool are_finite() const;
  /// Takes a step on this rank's rows, with the gradients from `find_forces`.
  void move(T* table, const Epoch& epoch) const;

 private:
  // The rank that owns a candidate, and the candidate's index in the current packet for that rank.
  struct Address {
    std::uint32_t rank, index;
  };
  // A run of consecutive tiles that this rank computes between two exchanges.
  struct Run {
    std::int64_t first = 0;  // the run's first tile
    std::vector<Candidates> tiles;
    std::vector<std::int32_t> positions, layers;
    std::vector<float> weights;
    std::vector<Address> addresses;     // the addresses of the tiles' candidates, contiguous
    std::vector<std::uint32_t> counts;  // candidates per owner, then its next packet index
    double loss = 0;
  };

  void draw(Run& run, const Epoch& epoch) const;
  void send_requests(std::span<Run> runs);
  void send_points();
  void compute(Run& run, const Epoch& epoch, const Rows<T>* whole) const;
  [[nodiscard]] Rows<T> gather_points(Candidates& tile, const Address* addresses) const;
  void add(std::span<const std::int64_t> wave, std::int64_t begin, std::int64_t end) const;

  distributed::Group& group_;
  const Partition partition_;
  const std::int64_t nodes_;
  const Kernels<T>& kernels_ = kernels<T>();
  Plan plan_;
  Points<T> points_;
  std::vector<std::int64_t> order_;  // the first tiles of all ranks' runs
  std::size_t wave_ = 0;             // runs between two exchanges, summed over all ranks
  std::vector<Run> runs_;
  // Packets by rank. A request has the number of candidates of each run, and then their local
  // positions.
  Packets requests_, received_, outgoing_, incoming_;
  std::vector<std::uint32_t> totals_;  // the number of this rank's candidates by owner
};

}  // namespace spiraltorch::tiles
