// Stores a k-d tree as tensors of a safetensors file.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "search/space.hpp"
#include "search/tree.hpp"

namespace spiraltorch::search {

struct StoredTree {
  std::shared_ptr<const Tree> tree;
  Space space;
};

/// Adds views of the tree's arrays, and its metadata. Coordinates in double go into the tensor
/// "wide_vectors", which an embedding's file has anyway.
void put_tree(const Tree& tree, const Space& space, std::vector<SafetensorsEntry>& entries,
              SafetensorsMetadata& metadata);

/// The file's tree as views of its memory, or a null tree if it has none. Throws `io` if an index
/// in it is out of bounds.
[[nodiscard]] StoredTree tree_in(const SafetensorsFile& file, const std::string& path);

}  // namespace spiraltorch::search
