// Builds the k-d tree of an index.
#pragma once

#include <memory>

#include "search/tree.hpp"

namespace spiraltorch::search {

/// The result does not depend on the number of threads. `points.wide` is not copied, and `owner`
/// keeps it alive.
[[nodiscard]] Tree build_tree(const TreePoints& points, std::shared_ptr<const void> owner = {});

}  // namespace spiraltorch::search
