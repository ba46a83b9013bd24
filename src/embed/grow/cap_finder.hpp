// A spatial index of spherical caps that grows one cap at a time. Unlike `CapIndex`, it needs no
// hierarchy, since an embedding may lack one.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "construct/caps.hpp"

namespace spiraltorch::construct {

/// New caps are scanned, until that has cost about as much as building a ball tree of them. Trees
/// of similar sizes are merged (Bentley and Saxe 1980). So a few searches cost only their scans,
/// and many searches take polylogarithmic time each.
class CapFinder : NonCopyable {
 public:
  /// `caps` has the centres, and the sizes as inner thresholds. A cap must not change once added.
  CapFinder(const CapBlocks& caps, std::int64_t capacity);
  ~CapFinder();

  void add(std::int32_t row);
  /// Returns the sorted rows whose caps contain `x`, or have their edge within `slack` of it. They
  /// are valid until the next call.
  [[nodiscard]] std::span<const std::int32_t> find(const float* x, float slack);

 private:
  class BallTree;
  void index_recent_caps();

  const CapBlocks& caps_;
  CapBlocks recent_;
  std::vector<std::int32_t> recent_rows_, found_;
  std::int64_t scanned_ = 0;                      // comparisons with the recent caps
  std::vector<std::unique_ptr<BallTree>> trees_;  // the largest first
};

}  // namespace spiraltorch::construct
