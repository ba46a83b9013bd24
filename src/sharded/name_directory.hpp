// A distributed hash table that numbers the names of all files in the order of their first
// appearance. A name's hash selects its home rank, which holds its id and label during reading.
// Afterwards each name moves to the rank that owns its node.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "hierarchy/read/table_parts.hpp"
#include "sharded/state.hpp"

namespace spiraltorch::distributed {

/// All methods are collective: every rank must call them.
class NameDirectory {
 public:
  explicit NameDirectory(Group& group) : group_(group) {}
  [[nodiscard]] std::int64_t size() const noexcept { return count_; }

  /// Each rank passes one file, and lower ranks have earlier files. Returns the ids of its nodes.
  [[nodiscard]] std::vector<std::int32_t> assign_ids(const read::TablePart& file);
  /// Removes root placeholders such as NULL that have no record of their own in any file. Returns
  /// their former ids.
  [[nodiscard]] std::vector<std::int32_t> remove_root_marks();
  void refuse_cycle(std::int32_t node) const;
  /// Sends names and labels to the owners of their nodes. Returns a checksum of all names.
  [[nodiscard]] std::uint64_t distribute_names(ShardedHierarchy::Parts& to);

 private:
  [[nodiscard]] std::vector<std::vector<std::int32_t>> register_names();
  void number_new(const std::vector<std::uint16_t>& homes);

  Group& group_;
  Packets out_ = group_.empty_packets(), in_;
  NodeNames names_;                // in Unicode's composed form
  std::vector<std::int32_t> ids_;  // indexed like `names_`
  // indexed like `names_`, combined over all files
  std::vector<std::uint8_t> flags_;
  // names that occur only in decomposed form
  std::unordered_map<std::int32_t, std::string> decomposed_;
  std::int64_t count_ = 0;  // number of names on all ranks
};

/// Returns a node's id after the `removed` ids (ascending) are taken out, or −1 if the node itself
/// was removed.
[[nodiscard]] std::int32_t renumbered(std::int32_t node, const std::vector<std::int32_t>& removed);

}  // namespace spiraltorch::distributed
