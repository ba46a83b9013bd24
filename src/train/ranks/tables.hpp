// Sums the gradients of large tables with tapes over the ranks, as the rows that were read.
#pragma once

#include <vector>

#include "dist/group.hpp"
#include "spiraltorch/nn/module.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {

/// These parameters stay out of the buckets: a backward pass leaves their gradients in their tapes.
class Tables {
 public:
  /// Whether a parameter may be a table that is worth an exchange of its own. Compression selects
  /// among all entries of a bucket, so with it there is none.
  [[nodiscard]] static bool is_one(const nn::Parameter& parameter, const Distribution& ranks);

  Tables(distributed::Group& group, Distribution& ranks, const nn::NamedParameters& parameters);

  /// Before the backward pass: weights what the tapes hold already by this rank's share.
  void weigh(double share);
  /// After it: writes this rank's rows.
  void put(Packet& own) const;
  /// Leaves the sum of all ranks' gradients in the tapes. If one of them is dense, all are.
  void sum(Packets& all);

 private:
  distributed::Group& group_;
  Distribution& ranks_;
  nn::NamedParameters tables_;
};

}  // namespace spiraltorch::train
