#pragma once

// Checks before several ranks train one replicated embedding: that all have the same options,
// hierarchy and points, and that the mode can be divided among them.

#include <string>
#include <string_view>

#include "dist/group.hpp"
#include "embed/train/training.hpp"

namespace spiraltorch {

/// Descriptions that ranks compare before they train together.
[[nodiscard]] std::string facts_of(const EmbeddingOptions& options);
[[nodiscard]] std::string facts_of(const Hierarchy& hierarchy);
[[nodiscard]] std::string facts_of(const EmbeddingTable& table);

/// Warns if the training cannot be divided among the ranks.
void check_division(std::string_view op, const distributed::Group& group,
                    const EmbeddingOptions& options);

}  // namespace spiraltorch
