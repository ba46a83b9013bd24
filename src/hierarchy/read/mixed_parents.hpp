// Exports in which some parts give parents by id, and others by name.
#pragma once

#include <cstddef>
#include <span>

#include "hierarchy/read/export_parts.hpp"

namespace spiraltorch::read {

/// Whether some parts give all parents by id and the others all by name, with a parent's row in
/// another part. Both ways must also meet in one of the `groups` into which the parts would be
/// divided, through its parents or its rows. Every row needs an id that no other part has.
[[nodiscard]] bool mixes_parents(const Export& parts, std::span<const std::size_t> groups,
                                 const io::TableOptions& table, const ReadOptions& options);

/// Reads parts for which `mixes_parents` is true. Their ids name the nodes.
[[nodiscard]] Hierarchy read_mixed_parents(const Export& parts, const io::TableOptions& table,
                                           const ReadOptions& options);

}  // namespace spiraltorch::read
