// Hierarchies and embeddings that are sharded across the ranks of a distributed job.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/dist/cost.hpp"
#include "spiraltorch/embed/embedding.hpp"

namespace spiraltorch::distributed {

/// How the files of a ShardedHierarchy are read.
struct ShardOptions {
  /// The columns of child, parent and optionally weight, by index (from 0) or name. By default they
  /// are detected in the first file.
  std::vector<ArrowEdgeColumn> columns{};
  /// Whether the first file has a header. The other files may repeat it.
  std::optional<bool> header{};
  std::optional<char> delimiter{};        ///< the character that separates cells
  std::optional<std::string> encoding{};  ///< by default UTF-8
  Communicator comm = current();          ///< the group whose ranks hold the shards
};

/// A hierarchy whose names, labels and weights are sharded across ranks. Every rank has all edges
/// as node indices, and no rank stores the transitive closure. Copies share the data.
class SPIRALTORCH_API ShardedHierarchy {
 public:
  /// Reads tables of child and parent, or folders of them, as `Hierarchy::read` does. Every rank
  /// passes all paths, and rank r opens the files r, r + ranks, …, one at a time. Nodes are
  /// numbered as if the files were one table. Errors are thrown on every rank: those of
  /// `Hierarchy::read`, and `InvalidArgument` if there is a cycle.
  [[nodiscard]] static ShardedHierarchy read(const std::vector<std::string>& paths,
                                             const ShardOptions& options = {});

  /// Returns the number of nodes on all ranks.
  [[nodiscard]] std::int64_t size() const noexcept;
  /// Returns the number of (node, ancestor) pairs on all ranks.
  [[nodiscard]] std::int64_t pairs() const noexcept;
  /// Returns this rank's nodes.
  [[nodiscard]] std::vector<std::string> local_names() const;
  /// Returns the whole hierarchy with labels and weights, on every rank. Edges are sorted by child.
  [[nodiscard]] Hierarchy gather() const;
  [[nodiscard]] std::string repr() const;

  struct Parts;

 private:
  friend class ShardedEmbedding;
  explicit ShardedHierarchy(std::shared_ptr<const Parts> parts);
  detail::Kept<const Parts> parts_;
};

/// An embedding whose points are sharded across ranks. For any number of ranks it is bit-identical
/// to a HierarchyEmbedding with `mode` "tiles". Every rank makes each call with the same arguments,
/// unless its comment says otherwise. Copies share the data; use it from one thread at a time.
/// Errors are those of HierarchyEmbedding and Communicator.
///
/// @code
///   ShardedEmbedding embedding(ShardedHierarchy::read({"edges"}), {.dim = 10});
///   std::cout << embedding.plan();
///   embedding.fit();
///   embedding.save("embedding");
/// @endcode
class SPIRALTORCH_API ShardedEmbedding {
 public:
  /// Names and distances, nearest first.
  using Found = std::vector<std::pair<std::string, double>>;

  /// Creates an unfitted embedding. Throws `Unsupported` if the mode "tiles" does not support an
  /// option, the initialisation is uniform, or `closure` is false.
  explicit ShardedEmbedding(const ShardedHierarchy& hierarchy, EmbeddingOptions options = {});
  /// Loads what `save` wrote, whatever the number of ranks. Throws `InvalidArgument` if it was
  /// saved for another hierarchy.
  [[nodiscard]] static ShardedEmbedding load(const std::string& folder,
                                             const ShardedHierarchy& hierarchy);

  /// Describes what `fit` will do and cost. Not collective: one rank may call it alone.
  [[nodiscard]] std::string plan(const Cluster& cluster = {}) const;
  /// Trains from the start, and returns whether it ran to the end. The `progress` callback of any
  /// rank can stop all ranks. Throws `OutOfMemory`, before it starts, if the plan exceeds a rank's
  /// memory. If the option `method` selects the construction, rank 0 computes all points and sends
  /// them to their owners.
  bool fit(const ProgressCallback& progress = {});
  /// Resumes a stopped or loaded training, with the result of an uninterrupted run.
  bool resume(const ProgressCallback& progress = {});

  /// Evaluates all nodes or a sample exactly, as `HierarchyEmbedding::evaluate` does.
  [[nodiscard]] EmbeddingEvaluation evaluate(std::optional<std::int64_t> sample = {},
                                             std::uint64_t seed = 0) const;
  /// Returns the k nearest other nodes among those of all ranks.
  [[nodiscard]] Found nearest(const std::string& name, std::int64_t k = 10) const;
  /// Returns the neighbours of several nodes in one exchange.
  [[nodiscard]] std::vector<Found> nearest_many(List<std::string> names, std::int64_t k = 10) const;
  /// Returns, on every rank, the embedding of the given nodes (by default all), in the hierarchy's
  /// order.
  [[nodiscard]] HierarchyEmbedding gather(
      const std::optional<std::vector<std::string>>& names = {}) const;
  /// Writes shards that `HierarchyEmbedding::load` reads, and then their list, `shards.json`. All
  /// ranks must have access to the folder. A failure leaves the previous save intact.
  void save(const std::string& folder) const;

  /// Returns the options. This and the following accessors are not collective.
  [[nodiscard]] const EmbeddingOptions& options() const noexcept SPIRALTORCH_BOUND;
  [[nodiscard]] std::int64_t epochs_done() const noexcept;
  /// Returns what `HierarchyEmbedding::exact_nodes` would.
  [[nodiscard]] std::optional<std::int64_t> exact_nodes() const noexcept;
  [[nodiscard]] std::string repr() const;

  struct State;

 private:
  detail::Kept<State> state_;
};

/// Runs `embedding.evaluate` in parallel: every rank holds the whole embedding, and evaluates a
/// part of the nodes on its device. The scores are bit-identical to those of one process.
[[nodiscard]] SPIRALTORCH_API EmbeddingEvaluation
evaluate(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy,
         std::optional<std::int64_t> sample = {}, std::uint64_t seed = 0,
         const std::string& relation = "ancestors", const Communicator& comm = current());

}  // namespace spiraltorch::distributed
