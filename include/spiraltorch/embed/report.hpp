// A diagnosis of the nodes and branches that an embedding reconstructs worst.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/embed/compare.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// The reconstruction scores of one node.
struct ReportedNode {
  std::string name{};
  std::string label{};  ///< its label, or else its name
  std::int64_t depth = 0;
  std::int64_t ancestors = 0;
  double mean_rank = 0.0;
  double average_precision = 0.0;
};

/// The reconstruction scores of a node and all its descendants.
struct ReportedBranch {
  std::string name{};
  std::string label{};
  std::int64_t size = 0;   ///< the number of its nodes
  std::int64_t nodes = 0;  ///< how many of its nodes were evaluated
  std::int64_t pairs = 0;
  double mean_rank = 0.0;
  double map = 0.0;
};

/// The nodes and branches that an embedding reconstructs worst.
struct EmbeddingReport {
  EmbeddingEvaluation evaluation{};  ///< the result of `HierarchyEmbedding::evaluate`
  std::vector<ReportedNode> worst_nodes{};
  /// The branches that lose the most MAP, worst first. Each node is assigned to one branch by
  /// following its deepest ancestor. Branches start at the root's children, or at the roots of a
  /// forest. A branch with more than three quarters of all nodes is replaced by the branches of its
  /// children.
  std::vector<ReportedBranch> branches{};
  /// The comparison with other settings, if it was requested.
  std::optional<SettingsComparison> comparison{};
  /// The micro-averaged F1 of `HierarchyEmbedding::ancestors` for the evaluated nodes, or for a
  /// sample of 5,000 of them. A Euclidean embedding has no such query.
  std::optional<double> ancestors_f1{};

  /// Returns short tables and the comparison, for a terminal.
  [[nodiscard]] SPIRALTORCH_API std::string text() const;
  /// Returns all members as a JSON object.
  [[nodiscard]] SPIRALTORCH_API std::string json() const;
};

/// Settings of `embedding_report`.
struct ReportOptions {
  std::int64_t worst = 10;  ///< the maximum number of nodes, and of branches, to list
  /// The number of random nodes to evaluate. By default all nodes are evaluated, up to 100,000. A
  /// larger hierarchy gets a sample that takes about the same time.
  std::optional<std::int64_t> sample{};
  std::uint64_t seed = 0;
  /// Whether to train other settings on a sample (`compare_alternatives`). The goal "distances" has
  /// no such comparison.
  bool compare = true;
};

/// Reports the nodes, depths and branches whose ancestors `HierarchyEmbedding::evaluate` ranks
/// worst, and measures whether other settings would help. `progress` is passed to the comparison of
/// settings.
///
/// Throws `InvalidArgument` if `worst` is negative or `sample` is below 1, and otherwise as
/// `evaluate` does.
///
/// @code
///   std::cout << embedding_report(embedding, hierarchy).text();
/// @endcode
[[nodiscard]] SPIRALTORCH_API EmbeddingReport
embedding_report(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy,
                 const ReportOptions& options = {}, const ProgressCallback& progress = {});
/// Reports on the embedding's own hierarchy. Throws `InvalidArgument` if it has none.
[[nodiscard]] SPIRALTORCH_API EmbeddingReport
embedding_report(const HierarchyEmbedding& embedding, const ReportOptions& options = {},
                 const ProgressCallback& progress = {});

}  // namespace spiraltorch
