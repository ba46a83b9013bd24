#pragma once

// The sampling plan of the tile trainer: for each tile the relatives that it always includes, and
// the stratified distribution from which it draws negatives.

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "embed/train/schedule.hpp"
#include "embed/train/tiles/kernels.hpp"
#include "embed/train/tiles/partition.hpp"

namespace spiraltorch::tiles {

struct Link {
  std::int32_t node;
  bool is_direct;
};
/// Fills an empty list with a node's links, in any order. It is called from several threads at
/// once.
using LinksOf = std::function<void(std::int32_t node, std::vector<Link>& out)>;

/// The part of tile training that no epoch changes. A tile is kTile consecutive nodes in the
/// forest's preorder. They share most ancestors, and so can share their negatives.
class Plan {
 public:
  /// A tile draws at most about `draws` negatives. Only the tiles of `partition` are planned.
  Plan(const Forest& forest, const LinksOf& links, std::int64_t draws, Partition partition);
  Plan(const TrainingLinks& links, std::int64_t draws, Partition partition = {});

  [[nodiscard]] std::int64_t tiles() const { return count_; }
  /// Returns the first tile of each run of consecutive tiles, in the order in which their gradients
  /// are summed.
  [[nodiscard]] std::vector<std::int64_t> runs() const;
  /// The most candidates of a tile, as a multiple of kUnroll.
  [[nodiscard]] std::int64_t capacity(std::int64_t tile) const { return find(tile).capacity; }
  /// Draws a tile's candidates into arrays of `capacity` entries. The drawn positions ascend and
  /// exclude relatives. `word` is a random number.
  [[nodiscard]] Candidates draw(std::int64_t tile, std::uint32_t word, std::int32_t* positions,
                                std::int32_t* layers, float* weights) const;

 private:
  // A unit of sampling weight: a node's probability of being drawn is proportional to its number of
  // tickets.
  struct Ticket {
    std::int32_t position;
    float part;  // this ticket's fraction of its node's tickets
  };
  // A range of tickets that lies between two relatives, and so within one sampling stratum (layer).
  struct TicketRange {
    std::int64_t begin, end;
    std::int32_t layer;
    float apart;  // the step between drawn tickets, at least 1
  };
  struct Tile {
    std::vector<Relative> relatives;
    std::vector<TicketRange> ranges;
    std::int64_t capacity = 0;
  };

  [[nodiscard]] const Tile& find(std::int64_t tile) const {
    return tiles_[static_cast<std::size_t>(partition_.local(tile * kTile) / kTile)];
  }
  static void find_ranges(Tile& tile, std::span<const std::int64_t> first_tickets);
  static void allocate_draws(Tile& tile, std::int64_t nodes, std::int64_t draws);

  Partition partition_;
  std::int64_t count_;
  std::vector<Ticket> tickets_;  // by position
  std::vector<Tile> tiles_;
};

}  // namespace spiraltorch::tiles
