// Sums the gradients of large tables over the ranks, as the rows that were read.
#pragma once

#include <cstdint>
#include <unordered_set>
#include <vector>

#include "dist/group.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {

/// These parameters stay out of the buckets: a backward pass leaves their gradients in themselves,
/// or in their tapes.
class Tables {
 public:
  using Identities = std::unordered_set<std::uintptr_t>;

  /// Returns the large parameters whose step reads only the rows with a gradient: those with a tape
  /// or a lazy optimiser. Compression selects among all entries of a bucket, so it leaves none.
  [[nodiscard]] static Identities find(const nn::NamedParameters& parameters,
                                       const optim::Optimizer* optimizer,
                                       const Distribution& ranks);

  Tables(distributed::Group& group, Distribution& ranks, const nn::NamedParameters& parameters,
         const Identities& tables);

  /// Before the backward pass: weights the pending gradients by this rank's share.
  void weigh(double share);
  /// After it: writes this rank's rows.
  void put(Packet& own) const;
  /// Leaves the sum of all ranks' gradients in each table. If one of them is dense, all are.
  void sum(Packets& all);

 private:
  distributed::Group& group_;
  Distribution& ranks_;
  nn::NamedParameters tables_;
};

}  // namespace spiraltorch::train
