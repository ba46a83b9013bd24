// Sums the sparse row gradients of large tables over the ranks.
#pragma once

#include <cstdint>
#include <unordered_set>
#include <vector>

#include "dist/group.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {

/// The parameters that stay out of the buckets. A backward pass accumulates their gradients in the
/// parameters themselves, or in their tapes.
class Tables {
 public:
  using Identities = std::unordered_set<std::uintptr_t>;

  /// Returns the large parameters whose step reads only the rows with a gradient: those with a tape
  /// or a lazy optimiser. Returns none if gradients are compressed, since compression selects among
  /// all entries of a bucket.
  [[nodiscard]] static Identities find(const nn::NamedParameters& parameters,
                                       const optim::Optimizer* optimizer,
                                       const Distribution& ranks);

  Tables(distributed::Group& group, Distribution& ranks, const nn::NamedParameters& parameters,
         const Identities& tables);

  /// Weights the pending gradients by this rank's share. Call it before the backward pass.
  void weigh(double share);
  /// Writes this rank's gradient rows to the packet. Call it after the backward pass.
  void put(Packet& own) const;
  /// Stores the sum of all ranks' gradients in each table. If one of them is dense, all are.
  void sum(Packets& all);

 private:
  distributed::Group& group_;
  Distribution& ranks_;
  nn::NamedParameters tables_;
};

}  // namespace spiraltorch::train
