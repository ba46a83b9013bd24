// Random and stratified splits of a loader's samples.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "data/batches.hpp"

namespace spiraltorch::data {

/// The indices of a loader's samples in its source, ascending.
[[nodiscard]] std::vector<std::int64_t> sorted_places(const DataLoader::Plan& plan);

/// The indices of the training samples and of the held-out ones, for a loader in ascending order.
[[nodiscard]] std::pair<std::vector<std::int64_t>, std::vector<std::int64_t>> holdout_positions(
    const std::shared_ptr<const DataLoader::Plan>& plan, double share, std::uint64_t seed,
    std::optional<bool> stratify);

/// How many samples of each class are held out, `held` in all: by largest remainder, but classes of
/// two samples or more keep one on either side where `held` allows.
[[nodiscard]] std::vector<std::int64_t> held_of_classes(const std::vector<std::int64_t>& sizes,
                                                        std::int64_t held);

}  // namespace spiraltorch::data
