// Exports in which some parts give parents by id, and others by name.
#pragma once

#include "hierarchy/read/export_parts.hpp"

namespace spiraltorch::read {

/// Whether some parts give all parents by id, the others all by name, and any parent's row is in
/// another part. No id may be in two parts.
[[nodiscard]] bool mixes_parents(const Export& parts, const io::TableOptions& table,
                                 const ReadOptions& options);

/// Reads parts for which `mixes_parents` is true. Their ids name the nodes.
[[nodiscard]] Hierarchy read_mixed_parents(const Export& parts, const io::TableOptions& table,
                                           const ReadOptions& options);

}  // namespace spiraltorch::read
