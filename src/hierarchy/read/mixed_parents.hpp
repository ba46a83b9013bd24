// Exports in which some parts give parents by id, and others by name.
#pragma once

#include "hierarchy/read/export_parts.hpp"

namespace spiraltorch::read {

/// Whether some parts give all parents by id and the others all by name, with a parent's row in
/// another part. If the two kinds are separable, they must also refer to the rows of one part.
/// Every row needs an id that no other part has.
[[nodiscard]] bool mixes_parents(const Export& parts, bool is_separable,
                                 const io::TableOptions& table, const ReadOptions& options);

/// Reads parts for which `mixes_parents` is true. Their ids name the nodes.
[[nodiscard]] Hierarchy read_mixed_parents(const Export& parts, const io::TableOptions& table,
                                           const ReadOptions& options);

}  // namespace spiraltorch::read
