// Exact embeddings by construction: every node's cap holds its descendants and nothing else (see
// caps.hpp). Trees are placed by rule. In a graph, the nodes with several parents and their
// ancestors (the core) are placed by gradient descent. The result is certified. The points depend
// on the hierarchy, dim, dtype and seed, not on threads.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "construct/cap_index.hpp"
#include "construct/certificate.hpp"
#include "construct/spanning_tree.hpp"

namespace spiraltorch::construct {

struct Options {
  std::int64_t dim;
  std::string dtype;  ///< "float32" or "float64"
  std::uint64_t seed;
};

/// Determines when an inexact construction is abandoned.
enum class Effort : std::uint8_t {
  exact,     ///< after the first few nodes that cannot be placed
  economic,  ///< once training is expected to score higher
  utmost,    ///< after a quarter of the nodes cannot be placed
};

/// The constructed points of the unit ball by node, in the options' dtype, or the reason for
/// failure.
struct Construction {
  std::vector<float> narrow{};
  std::vector<double> wide{};
  Certificate certificate{};
  std::string obstacle{};  ///< a clause such as "the hierarchy is too deep"; empty on success

  [[nodiscard]] bool has_points() const { return !narrow.empty() || !wide.empty(); }
  /// Returns whether training is not expected to score more than 0.002 MAP higher.
  [[nodiscard]] bool beats_training(std::int64_t nodes) const;
};

/// Constructs the points of a hierarchy. `order` lists parents before children.
[[nodiscard]] Construction construct(NodeRows parents, std::vector<std::int32_t> order,
                                     const Options& options, Effort effort);

struct PlacementOptions {
  Precision precision;
  std::uint64_t seed;
  /// If true, places only the core's rows, and only against their ancestors and siblings, as a
  /// start for `Core::fit`. If false, places all rows outside the core.
  bool is_core_start = false;
  std::int64_t most_failures = 0;  ///< the most rows that may fail to be placed
};

/// Places the rows in the order given by `levels`; their norms must be set. Returns false if it
/// exceeds `most_failures`, or if the caps are so crowded that the searches take too long.
[[nodiscard]] bool place_caps(CapIndex& index, const std::vector<float>& levels,
                              const PlacementOptions& options);

}  // namespace spiraltorch::construct
