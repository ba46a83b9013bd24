// Divides a loader's batches among the ranks of data-parallel training: rank r makes the batches r,
// r + ranks, and so on. Also describes a loader's order, so that ranks can check that they divide
// the same sequence.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/data/data_loader.hpp"

namespace spiraltorch::data {

/// Selects the batches with the indices first, first + every, and so on.
struct BatchSharding {
  std::int64_t first = 0;
  std::int64_t every = 1;
};

/// Returns a loader that yields only the selected batches. It counts its epochs from 0.
[[nodiscard]] DataLoader shard_batches(const DataLoader& loader, BatchSharding sharding);
/// Whether the loader is already sharded.
[[nodiscard]] bool is_shard(const DataLoader& loader);
/// Returns a string that is equal for two loaders if they split a source into the same batches.
[[nodiscard]] std::string describe_order(const DataLoader& loader);
/// Returns the source's first sample. If the source can be read only once, `loader` is replaced by
/// one whose next pass still has that sample.
[[nodiscard]] std::optional<Sample> peek_sample(DataLoader& loader);

/// Returns whether `next` is a different loader from `earlier`, but is about to repeat the shuffled
/// order that `earlier` has just used.
[[nodiscard]] bool repeats_shuffle(const DataLoader& earlier, const DataLoader& next);
/// Returns whether two loaders draw their samples from one source.
[[nodiscard]] bool have_same_source(const DataLoader& a, const DataLoader& b);
/// Returns whether one loader is a copy of the other.
[[nodiscard]] bool are_same(const DataLoader& a, const DataLoader& b);
/// Returns whether a further pass gives the same samples: the source has a length, and no `map`.
[[nodiscard]] bool has_fixed_samples(const DataLoader& loader);

}  // namespace spiraltorch::data
