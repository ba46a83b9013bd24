#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "data/batches.hpp"

namespace spiraltorch::data {

/// The source's numbers of a loader's samples, ascending.
[[nodiscard]] std::vector<std::int64_t> sorted_places(const DataLoader::Plan& plan);

/// Those of the samples that stay, and of those held out, of a loader whose samples ascend.
[[nodiscard]] std::pair<std::vector<std::int64_t>, std::vector<std::int64_t>> holdout_positions(
    const std::shared_ptr<const DataLoader::Plan>& plan, double share, std::uint64_t seed,
    std::optional<bool> stratify);

/// How many samples of each class are held out, `held` in all: by largest remainder, but classes of
/// two samples or more keep one on either side where `held` allows.
[[nodiscard]] std::vector<std::int64_t> held_of_classes(const std::vector<std::int64_t>& sizes,
                                                        std::int64_t held);

}  // namespace spiraltorch::data
