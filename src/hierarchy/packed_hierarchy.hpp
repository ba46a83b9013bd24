// Storing a hierarchy inside a safetensors file.
#pragma once

// Stores a hierarchy as entries of a safetensors file that already has the node names:
// "hierarchy.edges" (I32, one row of child and parent per edge), "hierarchy.weights" (F64, absent
// if all are 1) and "hierarchy.texts" (JSON as U8, absent if empty). The texts are not in the
// header because its size is limited.

#include <cstdint>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

class PackedHierarchy {
 public:
  /// `labels` are those that the file has already; they are not stored again. `with_report` also
  /// stores how the hierarchy was read, its definitions, and the statements that name no node.
  PackedHierarchy(const Hierarchy& hierarchy, const std::vector<std::string>& labels,
                  bool with_report);
  /// Appends the entries, which point into this object.
  void put(std::vector<SafetensorsEntry>& entries) const;

 private:
  std::vector<std::int32_t> endpoints_;
  std::vector<double> weights_;
  std::string texts_;
};

[[nodiscard]] bool has_packed_hierarchy(const SafetensorsFile& file);

/// Loads the hierarchy of a file that has one, with the file's names and labels. Throws
/// `JsonError`, or an error of `from_parts`, if it is damaged.
[[nodiscard]] Hierarchy unpack_hierarchy(const SafetensorsFile& file,
                                         std::vector<std::string> names,
                                         std::vector<std::string> labels);

}  // namespace spiraltorch
