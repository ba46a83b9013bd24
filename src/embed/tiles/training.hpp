#pragma once

#include <memory>
#include <string_view>

#include "embed/training.hpp"

namespace spiraltorch {

/// The training of the mode "tiles". One epoch runs at a time.
[[nodiscard]] std::unique_ptr<const EpochTraining> tile_training(std::string_view op,
                                                                 const Hierarchy& hierarchy,
                                                                 const EmbeddingOptions& options);

}  // namespace spiraltorch
