// Divides a loader's batches among the ranks of data-parallel training: rank r makes the batches r,
// r + ranks, and so on. Also describes a loader's order, so that ranks can check that they divide
// the same sequence.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/data/data_loader.hpp"

namespace spiraltorch::data {

/// The batches first, first + every, …
struct BatchSharding {
  std::int64_t first = 0;
  std::int64_t every = 1;
};

/// A loader that makes these batches alone. Its epochs count from 0.
[[nodiscard]] DataLoader shard_batches(const DataLoader& loader, BatchSharding sharding);
/// Whether the loader is already sharded.
[[nodiscard]] bool is_shard(const DataLoader& loader);
/// A description that is equal for two loaders if they cut one source into the same batches.
[[nodiscard]] std::string describe_order(const DataLoader& loader);
/// Returns the source's first sample. If the source can be read only once, `loader` is replaced by
/// one whose next pass still has that sample.
[[nodiscard]] std::optional<Sample> peek_sample(DataLoader& loader);

/// Whether `next` is another loader, whose next epoch repeats the shuffled order that `earlier` has
/// just delivered.
[[nodiscard]] bool repeats_shuffle(const DataLoader& earlier, const DataLoader& next);

}  // namespace spiraltorch::data
