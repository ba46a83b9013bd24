// Lists the input files of a sharded hierarchy: folders are searched recursively for tables. The
// files of a saved sharded embedding are recognised and skipped.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::distributed {

/// The manifest of a saved embedding's shards.
inline constexpr std::string_view kShardList = "shards.json";
/// Whether a name is that of a saved shard: "shard-SAVE-RANK-ROW.safetensors".
[[nodiscard]] bool is_saved_shard(std::string_view name);

/// Replaces folders by the tables in and below them, sorted by name. Warns of other files.
[[nodiscard]] std::vector<std::string> files_in(const std::vector<std::string>& paths);

}  // namespace spiraltorch::distributed
