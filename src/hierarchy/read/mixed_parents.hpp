// Exports in which some parts give parents by id, and others by name.
#pragma once

#include <optional>
#include <vector>

#include "hierarchy/read/export_parts.hpp"

namespace spiraltorch::read {

/// Merges exports with the same titles, and sets their `mixed_layout`, if some parts give all
/// parents by id and the others all by name, with a parent's row in another part. Both ways must
/// also meet in one of the exports, through its parents or its rows. Every row needs an id that no
/// other part has.
void merge_mixed_exports(std::vector<Export>& exports, const io::TableOptions& table,
                         const ReadOptions& options);

/// Reads an export that has a `mixed_layout`. Its ids name the nodes. Returns nothing if there is a
/// cycle, which shows that a parent without a row only resembles another row.
[[nodiscard]] std::optional<Hierarchy> read_mixed_parents(const Export& mixed,
                                                          const io::TableOptions& table);

}  // namespace spiraltorch::read
