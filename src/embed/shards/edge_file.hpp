#pragma once

#include <string>
#include <vector>

#include "embed/name_table.hpp"
#include "embed/shards/skeleton.hpp"
#include "spiraltorch/embed/sharded.hpp"

namespace spiraltorch::distributed {

/// One file of a sharded hierarchy, with numbers of its own for its nodes. A part of a hierarchy
/// does not show which end of an edge is the parent, so nothing is guessed from its data.
struct EdgeFile {
  NameTable names;
  std::vector<BareEdge> edges;
  bool is_by_default = false;      ///< nothing told its columns
  bool has_other_columns = false;  ///< than the first two, in this order

  EdgeFile() = default;
  EdgeFile(const std::string& path, const ShardOptions& options);
};

/// Folders become their files, by name.
[[nodiscard]] std::vector<std::string> files_in(const std::vector<std::string>& paths);

}  // namespace spiraltorch::distributed
