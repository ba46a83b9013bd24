// The immutable state behind a `HierarchyEmbedding`: names and labels, points, hierarchy and
// caches. Training and growth publish a new state; a query holds the one that it started with.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/lazy.hpp"
#include "embed/options_json.hpp"
#include "embed/query/index_cache.hpp"
#include "embed/query/point_table.hpp"
#include "embed/train/training.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/name_table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// What `Relatives` computes on first use for the nodes of an immutable table. Threads share it
/// without a lock, because racing threads compute the same values.
struct PredictionCache {
  static constexpr std::int32_t kNone = -1;     ///< as a parent: the node is a root
  static constexpr std::int32_t kUnknown = -2;  ///< not looked for yet

  struct Entry {
    /// The next node on the predicted path to the root.
    std::atomic<std::int32_t> step{kUnknown};
    std::atomic<std::int32_t> parent{kUnknown};  ///< the lowest ancestor
    /// The distance within which inner nodes are ancestors.
    std::atomic<double> reach{kUnknown};
  };
  struct Nodes {
    std::vector<double> radii;   ///< distances from the origin, where curvature is −1
    std::vector<double> limits;  ///< the range of each node's children, for `PointTable::within`
    std::unique_ptr<Entry[]> entries = std::make_unique<Entry[]>(radii.size());
  };

  Lazy<Nodes> nodes;
};

/// The names and labels of an embedding's nodes. The names are shared with the hierarchy.
struct EmbeddedNodes {
  std::shared_ptr<const NameTable> table;
  const std::vector<std::string>& names;                 ///< the table's, by row
  std::vector<std::string> labels;                       ///< by row; none where they are the names
  std::unordered_map<std::string, std::int64_t> others;  ///< rows of labels and merged names
  bool is_distinct = true;                               ///< whether no name is given twice

  explicit EmbeddedNodes(const std::vector<std::string>& all = {});
  explicit EmbeddedNodes(const Hierarchy& hierarchy);
  /// Shares distinct names, without labels.
  explicit EmbeddedNodes(std::shared_ptr<const NameTable> all)
      : table(std::move(all)), names(table->names()) {}
  /// Extends `former` by one node, the last name of `all`.
  EmbeddedNodes(const EmbeddedNodes& former, std::shared_ptr<const NameTable> all);
  /// Reads the labels that `put_labels` wrote into a file's metadata; `std::out_of_range` for an
  /// invalid row.
  void read_labels(const std::map<std::string, std::string>& metadata);
  void put_labels(std::map<std::string, std::string>& metadata) const;

  /// -1 for an unknown name.
  [[nodiscard]] std::int64_t find(std::string_view name) const;
  /// The row of a name; `out_of_range`, with suggestions, for an unknown one.
  [[nodiscard]] std::int64_t index(std::string_view name, std::string_view op = "index") const;
  [[nodiscard]] const std::string& label(std::int64_t row) const;
  bool operator==(const EmbeddedNodes& other) const {
    return names == other.names && labels == other.labels && others == other.others;
  }
};

/// By row, the radius within which a node's ancestors lie. It is given as their number k:
/// the radius is the distance of the k-th nearest inner node, which only a query has to search for.
/// Rows beyond the end have none.
using AncestorCounts = std::shared_ptr<const std::vector<std::int32_t>>;
/// Null for options whose training does not draw all ancestors near a node.
[[nodiscard]] AncestorCounts ancestor_counts(const EmbeddingOptions& options,
                                             const NodeRows& parents);

/// An immutable snapshot of an embedding. A query that holds one sees consistent names and points,
/// whatever is trained meanwhile.
struct EmbeddingState {
  std::shared_ptr<const EmbeddedNodes> nodes;
  EmbeddingTable table;
  std::int64_t epochs_done = 0;
  std::shared_ptr<IndexCache> tree = std::make_shared<IndexCache>();  ///< the table's search index
  std::shared_ptr<const Hierarchy> hierarchy{};  ///< trained on; null if unknown
  /// The table's cached predictions.
  std::shared_ptr<PredictionCache> guesses = std::make_shared<PredictionCache>();
  std::shared_ptr<TableCache> cache = std::make_shared<TableCache>();
  std::string stored_checksum{};  ///< of the edges, as the file had it
  /// For a constructed embedding, an upper bound on the number of nodes that are not exact.
  std::optional<std::int64_t> inexact_nodes{};
  /// Trained in tiles under another mode than "tiles". GPUs and earlier releases leave other
  /// geometry, for which parents are predicted by another rule.
  bool by_tiles = false;
  std::int64_t epochs_planned = 0;  ///< of its training; 0 if unknown
  /// Null for exact constructions and imported points, and in files that lack them.
  AncestorCounts counts{};

  /// The row of a node as `Hierarchy::index` names it; `find` gives -1 where `index` throws.
  [[nodiscard]] std::int64_t find(std::string_view name) const;
  [[nodiscard]] std::int64_t index(std::string_view name, std::string_view op = "index") const;
  /// A checksum of the edges that it was trained on, whatever their order; empty if unknown.
  [[nodiscard]] std::string edges_checksum(const EmbeddingOptions& options) const;
  /// An embedding's current state, after checking that its points are finite.
  [[nodiscard]] static std::shared_ptr<const EmbeddingState> of(const HierarchyEmbedding& embedding,
                                                                std::string_view op) {
    return embedding.finite(op);
  }
  /// `HierarchyEmbedding::load` without the warning that the embedding is unfinished.
  [[nodiscard]] static HierarchyEmbedding load_silently(const std::string& path);
  [[nodiscard]] static HierarchyEmbedding embedding(const EmbeddingOptions& options,
                                                    EmbeddingState state);
};

}  // namespace spiraltorch
