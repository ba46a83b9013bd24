// Options and statistics of data-parallel training.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch::distributed {

/// Top-k gradient sparsification: a rank sends only the largest entries, and adds the rest to its
/// next gradient (error feedback; Lin et al., ICLR 2018).
struct SPIRALTORCH_API AboveBand {
  double density = 0.01;          ///< the fraction of a bucket's entries that is sent, in (0, 1]
  std::int64_t warmup_steps = 0;  ///< the number of initial steps that send all entries

  [[nodiscard]] std::string repr() const;
};

/// Settings of `ModuleTrainer::distribute`.
struct DistributeOptions {
  /// The size of the buckets in which gradients are sent while the backward pass continues.
  std::int64_t bucket_bytes = std::int64_t{1} << 24;
  std::optional<AboveBand> compression{};  ///< by default all entries are sent
  /// If true, every rank gets the same batches and trains on its slice of each. If false, each rank
  /// supplies its own batches, as a sharded loader does.
  bool shard = true;
};

/// The gradient traffic of a trainer's rank, counted as for a ring all-reduce.
struct SPIRALTORCH_API Traffic {
  std::int64_t bytes_sent = 0;          ///< bytes of the entries and their indices
  std::int64_t bytes_saved = 0;         ///< bytes that compression saved
  std::int64_t buckets = 0;             ///< the number of buckets sent
  std::int64_t overlapped_buckets = 0;  ///< buckets sent during the backward pass

  [[nodiscard]] std::string repr() const;
};

}  // namespace spiraltorch::distributed
