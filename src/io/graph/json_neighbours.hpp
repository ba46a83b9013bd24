// The reader of JSON adjacency lists.
#pragma once

#include <memory>

#include "io/opening.hpp"

namespace spiraltorch::io {

/// Reads each node's neighbours: {"animal": ["mammal", "bird"], "mammal": {"dog": {"weight": 2}}}.
[[nodiscard]] std::unique_ptr<Table> open_json_neighbours(Opening);

}  // namespace spiraltorch::io
