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

/// The values that `Relatives` computes lazily for the nodes of an immutable table. Threads share
/// them without a lock, because racing threads compute the same values.
struct PredictionCache {
  static constexpr std::int32_t kNone = -1;     ///< as a parent: the node is a root
  static constexpr std::int32_t kUnknown = -2;  ///< not computed yet

  struct Entry {
    /// The next node on the predicted path to the root.
    std::atomic<std::int32_t> step{kUnknown};
    std::atomic<std::int32_t> parent{kUnknown};  ///< the lowest ancestor
    /// Any node within this distance that is nearer the origin counts as an ancestor.
    std::atomic<double> reach{kUnknown};
  };
  struct Nodes {
    std::vector<double> radii;  ///< distances from the origin, where curvature is −1
    /// the search limits for each node's children, as `PointTable::within` takes them
    std::vector<double> limits;
    std::unique_ptr<Entry[]> entries = std::make_unique<Entry[]>(radii.size());
  };

  Lazy<Nodes> nodes;
};

/// The names and labels of an embedding's nodes. The names are shared with the hierarchy.
struct EmbeddedNodes {
  std::shared_ptr<const NameTable> table;
  const std::vector<std::string>& names;  ///< the name table's names, by row
  std::vector<std::string> labels;        ///< by row; empty if the labels equal the names
  std::unordered_map<std::string, std::int64_t> others;  ///< rows of labels and merged names
  bool is_distinct = true;                               ///< whether no name is given twice

  explicit EmbeddedNodes(const std::vector<std::string>& all = {});
  explicit EmbeddedNodes(const Hierarchy& hierarchy);
  /// Shares distinct names, without labels.
  explicit EmbeddedNodes(std::shared_ptr<const NameTable> all)
      : table(std::move(all)), names(table->names()) {}
  /// Extends `former` by one node, the last name of `all`.
  EmbeddedNodes(const EmbeddedNodes& former, std::shared_ptr<const NameTable> all);
  /// Reads the labels that `put_labels` wrote into a file's metadata. Throws `std::out_of_range`
  /// for an invalid row.
  void read_labels(const std::map<std::string, std::string>& metadata);
  void put_labels(std::map<std::string, std::string>& metadata) const;

  /// Returns the row of a name, or -1 if it is unknown.
  [[nodiscard]] std::int64_t find(std::string_view name) const;
  /// Returns the row of a name. Throws `out_of_range`, with suggestions, if it is unknown.
  [[nodiscard]] std::int64_t index(std::string_view name, std::string_view op = "index") const;
  [[nodiscard]] const std::string& label(std::int64_t row) const;
  bool operator==(const EmbeddedNodes& other) const {
    return names == other.names && labels == other.labels && others == other.others;
  }
};

/// The number k of each node's ancestors, by row. A query predicts as ancestors the k nearest of
/// the nodes that are closer to the origin. Rows beyond the end have no count.
using AncestorCounts = std::shared_ptr<const std::vector<std::int32_t>>;
/// Counts each node's ancestors. Returns null if training with these options does not pull all
/// ancestors towards a node.
[[nodiscard]] AncestorCounts ancestor_counts(const EmbeddingOptions& options,
                                             const NodeRows& parents);

/// An immutable snapshot of an embedding. A query that holds one sees consistent names and points,
/// whatever is trained meanwhile.
struct EmbeddingState {
  std::shared_ptr<const EmbeddedNodes> nodes;
  EmbeddingTable table;
  std::int64_t epochs_done = 0;
  std::shared_ptr<IndexCache> tree = std::make_shared<IndexCache>();  ///< the table's search index
  std::shared_ptr<const Hierarchy> hierarchy{};  ///< the training hierarchy; null if unknown
  /// The table's cached predictions.
  std::shared_ptr<PredictionCache> guesses = std::make_shared<PredictionCache>();
  std::shared_ptr<TableCache> cache = std::make_shared<TableCache>();
  std::string stored_checksum{};  ///< the edge checksum that was read from the file
  /// For a constructed embedding, an upper bound on the number of nodes that are not exact.
  std::optional<std::int64_t> inexact_nodes{};
  /// Whether the table was trained in tiles although the mode is not "tiles". With such a mode,
  /// GPUs and earlier releases give a different geometry, which needs another rule to predict
  /// parents.
  bool by_tiles = false;
  std::int64_t epochs_planned = 0;  ///< the planned number of epochs; 0 if unknown
  /// The ancestor counts. Null for exact constructions, imported points and files that lack them.
  AncestorCounts counts{};

  /// Return the row of a node, resolving names as `Hierarchy::index` does. For an unknown name,
  /// `find` returns -1 and `index` throws.
  [[nodiscard]] std::int64_t find(std::string_view name) const;
  [[nodiscard]] std::int64_t index(std::string_view name, std::string_view op = "index") const;
  /// Returns an order-independent checksum of the training edges, or an empty string if unknown.
  [[nodiscard]] std::string edges_checksum(const EmbeddingOptions& options) const;
  /// An embedding's current state, after checking that its points are finite.
  [[nodiscard]] static std::shared_ptr<const EmbeddingState> of(const HierarchyEmbedding& embedding,
                                                                std::string_view op) {
    return embedding.finite(op);
  }
  /// `HierarchyEmbedding::load` without the warning that the embedding is unfinished.
  [[nodiscard]] static HierarchyEmbedding load_silently(const std::string& path);
  /// `HierarchyEmbedding::save` with further metadata, which loading ignores.
  static void save(const HierarchyEmbedding& embedding, const std::string& path,
                   const EmbeddingSaveOptions& options, std::map<std::string, std::string> notes);
  [[nodiscard]] static HierarchyEmbedding embedding(const EmbeddingOptions& options,
                                                    EmbeddingState state);
};

}  // namespace spiraltorch
