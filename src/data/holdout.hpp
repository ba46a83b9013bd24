// Random and stratified splits of a loader's samples.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "data/batches.hpp"

namespace spiraltorch::data {

/// Returns the indices of a loader's samples in its source, in ascending order.
[[nodiscard]] std::vector<std::int64_t> sorted_places(const DataLoader::Plan& plan);

/// Returns the indices of the training samples and of the held-out samples. The loader must be in
/// ascending order. If `first_copies` has the position of each sample's first copy, copies stay on
/// one side.
[[nodiscard]] std::pair<std::vector<std::int64_t>, std::vector<std::int64_t>> holdout_positions(
    const std::shared_ptr<const DataLoader::Plan>& plan, double share, std::uint64_t seed,
    std::optional<bool> stratify, const std::vector<std::int64_t>& first_copies = {});

/// Apportions `held` held-out samples among the classes by the largest remainder method. Where
/// `held` allows, a class of two or more samples keeps at least one on each side of the split.
[[nodiscard]] std::vector<std::int64_t> held_of_classes(const std::vector<std::int64_t>& sizes,
                                                        std::int64_t held);

}  // namespace spiraltorch::data
