#pragma once

// The steps of a ranking evaluation: map nodes to rows, sample them, rank their ancestors, and sum
// mean rank and MAP. Reports, growth and sharded evaluation share them.

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/json.hpp"
#include "embed/query/point_table.hpp"
#include "hierarchy/ancestors.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch {

/// Returns the embedding's row for each node of a hierarchy. Throws `out_of_range` for a missing
/// node.
[[nodiscard]] std::vector<std::int64_t> rows_in(const EmbeddedNodes& nodes,
                                                const Hierarchy& hierarchy);

/// Throws `invalid_value` for a sample size below 1.
void check_sample(std::optional<std::int64_t> sample);
/// Returns the nodes that have links, in ascending order.
[[nodiscard]] std::vector<std::int32_t> linked_nodes(const NodeRows& links);
/// Returns only the links of `nodes`, which must be in ascending order.
[[nodiscard]] NodeRows links_of(const NodeRows& links, const std::vector<std::int32_t>& nodes);
/// Step i of a Fisher-Yates shuffle, which draws from the Philox block `first_block` + i.
void shuffle_step(std::vector<std::int32_t>& nodes, std::size_t i, std::uint64_t seed,
                  std::uint64_t first_block);
/// Reduces the nodes to a seeded random sample, in ascending order. Returns false if all remain.
bool draw_sample(std::vector<std::int32_t>& nodes, std::optional<std::int64_t> sample,
                 std::uint64_t seed);

/// An evaluation as JSON, for reports and the command line.
[[nodiscard]] Json evaluation_json(const EmbeddingEvaluation& evaluation);

/// Accumulates ranked nodes into mean rank and MAP. The last bits depend on the order of the nodes.
class RankSums {
 public:
  void add(std::int64_t depth, std::int64_t pairs, std::int64_t ranks, double precision);
  [[nodiscard]] EmbeddingEvaluation figures(bool sampled) const;

 private:
  EmbeddingEvaluation::Level all_;
  std::map<std::int64_t, EmbeddingEvaluation::Level> per_depth_;
};

/// The results of an evaluation for each row of the embedding. The scores are means of these.
struct NodeRanks {
  NodeRows links;                    ///< the nodes that were ranked for each node
  std::vector<std::int64_t> sums;    ///< the sum of their ranks
  std::vector<double> precisions;    ///< average precision
  std::vector<std::int64_t> depths;  ///< longest path from a root
  bool sampled = false;

  /// Returns the means over pairs and over nodes, in total and by depth.
  [[nodiscard]] EmbeddingEvaluation figures() const;
};

/// Which relatives of a node are ranked.
enum class Ranked : std::uint8_t { ancestors, parents };

/// Ranks each node's ancestors, as `HierarchyEmbedding::evaluate` does, or its parents. `rows`
/// holds the embedding's row for each node of the hierarchy, without duplicates.
[[nodiscard]] NodeRanks rank_ancestors(std::string_view op, const PointTable& points,
                                       const Hierarchy& hierarchy,
                                       const std::vector<std::int64_t>& rows,
                                       std::optional<std::int64_t> sample, std::uint64_t seed,
                                       Ranked ranked = Ranked::ancestors);

/// Each node's average precision for these sorted links; 0 for a node without links.
[[nodiscard]] std::vector<double> precisions_of(const PointTable& points, NodeRows links);

}  // namespace spiraltorch
