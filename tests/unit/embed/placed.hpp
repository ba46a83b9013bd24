#pragma once

#include <cstring>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "temporary.hpp"

/// An embedding with these points of the unit ball, row by row, through a file.
inline spiraltorch::HierarchyEmbedding placed_at(const std::vector<double>& points,
                                                 spiraltorch::EmbeddingOptions options) {
  using namespace spiraltorch;
  std::vector<std::int64_t> parents(points.size() / static_cast<std::size_t>(options.dim), 0);
  parents[0] = -1;
  options.epochs = 1;
  options.burn_in = 0;
  HierarchyEmbedding trained(options);
  trained.fit(Hierarchy::from_parents(parents));
  const TemporaryFolder folder;
  trained.save(folder.file("trained"));
  SafetensorsFile file = read_safetensors("placed_at", folder.file("trained"));
  const std::vector<float> narrow(points.begin(), points.end());
  const bool unit = options.manifold == "poincare" && options.curvature == -1.0;
  for (SafetensorsEntry& entry : file.entries) {
    if (entry.name == "wide_vectors") entry.bytes = std::as_bytes(std::span(points));
    if (entry.name == (unit ? "vectors" : "unit_vectors")) {
      entry.bytes = std::as_bytes(std::span(narrow));
    }
  }
  file.metadata.erase("ancestor_counts");  // they are those of another hierarchy
  write_safetensors("placed_at", folder.file("placed"), file.entries, file.metadata);
  return HierarchyEmbedding::load(folder.file("placed"));
}
