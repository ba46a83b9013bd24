#pragma once

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/base/option_word.hpp"
#include "spiraltorch/embed/distortion.hpp"
#include "spiraltorch/embed/growth.hpp"
#include "spiraltorch/embed/guess.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "spiraltorch/search/points.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

namespace nn {
class PoincareEmbedding;
}
namespace dataset {
struct NamedPoints;
}
namespace search {
class Index;
struct Space;
}  // namespace search
class PointTable;
struct EmbeddedNodes;
struct EmbeddingState;
struct SafetensorsFile;

/// The words of an embedding's options, so that a compiler finds a misspelt one:
/// `{.objective = EmbeddingObjective::focused}`. Texts do as well.
struct EmbeddingManifold {
  static constexpr OptionWord poincare{"poincare"};
  static constexpr OptionWord lorentz{"lorentz"};
  static constexpr OptionWord euclidean{"euclidean"};
};
/// Words for `EmbeddingOptions::objective`.
struct EmbeddingObjective {
  static constexpr OptionWord papers{"papers"};
  static constexpr OptionWord focused{"focused"};
};
/// Words for `EmbeddingOptions::init`.
struct EmbeddingInit {
  static constexpr OptionWord tree{"tree"};
  static constexpr OptionWord uniform{"uniform"};
};
/// Words for `EmbeddingOptions::dtype`.
struct EmbeddingDtype {
  static constexpr OptionWord float32{"float32"};
  static constexpr OptionWord float64{"float64"};
};
/// Words for `EmbeddingOptions::mode`.
struct EmbeddingMode {
  static constexpr OptionWord automatic{"auto"};
  static constexpr OptionWord tiles{"tiles"};
  static constexpr OptionWord pools{"pools"};
  static constexpr OptionWord batch{"batch"};
};

/// Words for `EmbeddingOptions::goal`.
struct EmbeddingGoal {
  static constexpr OptionWord ancestors{"ancestors"};
  static constexpr OptionWord parent{"parent"};
  static constexpr OptionWord links{"links"};
  static constexpr OptionWord distances{"distances"};
};

/// Words for `EmbeddingOptions::method`.
struct EmbeddingMethod {
  static constexpr OptionWord automatic{"auto"};
  static constexpr OptionWord construct{"construct"};
  static constexpr OptionWord train{"train"};
};

/// Words for the relation of `HierarchyEmbedding::evaluate`.
struct EmbeddingRelation {
  static constexpr OptionWord ancestors{"ancestors"};
  static constexpr OptionWord parents{"parents"};
};

/// How a hierarchy is embedded. What is left out follows from the number of nodes and the
/// objective; docs/embeddings.md has the rules. `fit` warns of options that the others leave
/// unused.
struct EmbeddingOptions {
  std::int64_t dim = 10;  ///< the number of dimensions
  /// "poincare": the ball. "lorentz": the same training, with `vectors` on the hyperboloid.
  /// "euclidean": flat space for comparison, by squared distances as in Nickel & Kiela (2017).
  std::string manifold = "poincare";
  double curvature = -1.0;  ///< of the space, below 0
  /// "papers": the negative log-likelihood of Nickel & Kiela (2017). "focused": a `loss_power` of
  /// 2.5, in pools with some local negatives, which finds ancestors far better.
  std::string objective = "papers";
  /// p of a pair's loss ℓ^p/p, from 1 to 4. The larger, the harder badly placed pairs pull. 1 is
  /// the papers'.
  std::optional<double> loss_power{};
  /// How many of a step's negatives stand for the nodes near its node alone. They change the
  /// objective; 0 unless focused in pools.
  std::optional<std::int64_t> local_negatives{};
  std::optional<double> local_from{};    ///< the part of the epochs that passes without them
  std::optional<std::int64_t> epochs{};  ///< passes over the hierarchy, after burn-in
  std::optional<std::int64_t> batch{};   ///< with `mode` "batch": nodes or pairs a step
  std::optional<double> lr{};            ///< the length of a step, for a node with nine ancestors
  /// Other nodes that a step pushes away: 200 for a node with all its ancestors, 50 for a pair.
  std::optional<std::int64_t> negatives{};
  std::optional<std::int64_t> burn_in{};   ///< passes before `epochs`, with shorter steps
  std::optional<double> burn_in_factor{};  ///< the part of `lr` that these steps take
  /// Above 0, negatives count by degree^power in burn-in.
  double sampling_power = 0.0;
  std::string init = "tree";            ///< the start: a "tree", or "uniform" in a cube
  std::optional<double> init_radius{};  ///< the tree's leaves: their norm in the unit ball
  double init_scale = 1e-3;             ///< half the side of that cube
  std::uint64_t seed = 0;               ///< of all random choices
  std::string device = "cpu";           ///< where to train, as `parse_device` reads it
  std::optional<int> threads{};         ///< of the CPU; by default those of every call
  /// "float32" or, but not by WebGPU, "float64": points reach twice as far out, in twice the time.
  std::string dtype = "float32";
  /// One step for a node, with all its ancestors and one draw of negatives. False: a step for each
  /// pair, in batches and on GPUs.
  bool grouped = true;
  bool closure = true;  ///< train on all ancestors; false: on the edges as they are
  /// "auto": "batch" by WebGPU, "pools" by CUDA and HIP, "tiles" or "pools" on the CPU. "tiles": 16
  /// nodes share negatives, and every node takes one step an epoch. "pools": more epochs by default
  /// and another unit of `lr`; in tiles on the CPU, in a few large batches on a GPU.
  /// "batch": gradients of a batch against one snapshot.
  std::string mode = "auto";
  /// The question that the embedding is to answer; it chooses what is left out. "ancestors": a
  /// node's ancestors are its nearest. "parent": its direct parent is, and the other ancestors come
  /// next. "links": edges that are missing are found. "distances": distances follow the tree's,
  /// edge weights as lengths.
  std::string goal = "ancestors";
  /// "train": gradient descent. "construct": nested spherical caps, which are exact for most
  /// hierarchies (docs/construction.md); only for the goal "ancestors" in hyperbolic space. "auto":
  /// constructs unless another option asks for a training; it trains, with a warning, where that
  /// scores higher. Empty: "train" for `HierarchyEmbedding`, "auto" for `embed_hierarchy`.
  std::string method{};
};

/// One epoch's figures for a progress report.
struct EmbeddingProgress {
  std::int64_t epoch = 0;   ///< counted from 1, burn-in included
  std::int64_t epochs = 0;  ///< of the whole run
  double loss = 0.0;        ///< mean over pairs
  double pairs_per_second = 0.0;
  double seconds_left = 0.0;
};
/// Called after each epoch; false stops the training there.
using ProgressCallback = std::function<bool(const EmbeddingProgress&)>;
/// The same that never stops it.
template <class F>
concept EmbeddingObserver = requires(F& f, const EmbeddingProgress& progress) {
  { f(progress) } -> std::same_as<void>;
};

/// Figures of reconstruction or link prediction (Nickel & Kiela 2017).
struct EmbeddingEvaluation {
  /// The scores of a part of the pairs, such as those of one depth.
  struct Level {
    double mean_rank = 0.0;
    double map = 0.0;
    std::int64_t nodes = 0;
    std::int64_t pairs = 0;
  };
  double mean_rank = 0.0;  ///< over ranked pairs
  double map = 0.0;        ///< over nodes with one
  std::int64_t nodes = 0;
  std::int64_t pairs = 0;
  bool sampled = false;  ///< `nodes` were drawn from those that could have been ranked
  std::map<std::int64_t, Level> per_depth;
  /// After `evaluate_links`: the fraction of the test edges that follow from the training edges by
  /// transitivity. The transitive closure predicts these without any model.
  std::optional<double> implied_fraction{};
  /// The scores of the other test edges, if there are any. They are ranked among the nodes that are
  /// neither ancestors in the training edges nor linked in the test.
  std::optional<Level> not_implied{};
};

/// What printing shows.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const EmbeddingProgress& progress);
/// "EmbeddingEvaluation(mean_rank=2.3, map=0.95, pairs=743241)"
[[nodiscard]] SPIRALTORCH_API std::string to_text(const EmbeddingEvaluation& evaluation);

/// Where points lie that others trained. "poincare": in the ball of this curvature; "lorentz": on
/// the hyperboloid, time first; "euclidean": in flat space. If the points or their file record a
/// space (see `nn::Parameter`), it replaces these defaults, and other values that differ from it
/// get a warning.
struct PointSpace {
  std::string manifold = "poincare";
  double curvature = -1.0;
};

class HierarchyEmbedding;

namespace detail {
/// `HierarchyEmbedding::read_points` for callers who can tell a stated default from none.
[[nodiscard]] SPIRALTORCH_API HierarchyEmbedding read_points(const std::string& path,
                                                             std::vector<std::string> names,
                                                             const StatedSpace& stated,
                                                             bool guard_formulas);
/// The object that holds the names and labels. Another one replaces it when they change.
[[nodiscard]] SPIRALTORCH_API std::shared_ptr<const void> names_owner(
    const HierarchyEmbedding& embedding);
}  // namespace detail

/// The nearest nodes of several, nearest first, on the embedding's device. k is less than was asked
/// for where there are fewer other nodes.
struct EmbeddingNeighbours {
  IndexTensor indices;  ///< (queries, k): rows of the embedding
  Tensor distances;     ///< (queries, k)
};

/// What `HierarchyEmbedding::save` stores besides names, vectors and training state.
struct EmbeddingSaveOptions {
  /// The search index: `load` then has it at once, and `search::Index::load` maps it. The file is
  /// about twice as large.
  bool index = false;
  bool hierarchy = true;  ///< the edges and weights of `HierarchyEmbedding::hierarchy`, if any
};

/// Points of the Poincaré ball for the nodes of a hierarchy.
///
/// Minimises −Σ log(e^{−d(u,v)}/(e^{−d(u,v)} + Σ_{v'} e^{−d(u,v')})) over the closure's pairs, with
/// negatives v' that stand for all nodes not linked to u alike, by Riemannian SGD with the exact
/// exponential map (Nickel & Kiela, NIPS 2017). Equal seeds give equal bits for any number of
/// threads. The vectors stay on the device of the training. Weights of edges play no part.
///
/// Answers are computed in double from the trained coordinates (`coordinates`), however far out
/// these lie: up to radius 14.5/√κ in float32, 29/√κ in float64. Of nodes equally near the first
/// comes first.
///
/// Other threads may ask while one trains: each answer is that of the last epoch, names and points
/// together. Whoever asks several things that belong together asks a copy, which stays as it is; it
/// shares names and points, so it costs next to nothing.
///
/// Errors: `invalid_value`, `non_finite`, `curvature`, `unsupported` (options that do not go
/// together; hyperbolic questions to a Euclidean embedding); `invalid_value` for a second training
/// of the same embedding at once; `empty_input` before `fit`; `out_of_range` for unknown names;
/// `io` for files; `non_finite` with epoch and node if training diverges, the last good table kept.
/// A `fit` that fails before its first epoch leaves the embedding as it was.
///
/// @code
///   HierarchyEmbedding embedding({.dim = 5});
///   embedding.fit(Hierarchy::wordnet_mammals());
///   auto near = embedding.nearest("dog.n.01", 10);
/// @endcode
class SPIRALTORCH_API HierarchyEmbedding {
 public:
  explicit HierarchyEmbedding(EmbeddingOptions options = {});

  /// Trains on the hierarchy's closure (or edges: `closure`) from the start, or constructs the
  /// points (`method`). Returns whether it ran to the end. After `distributed::init` every rank
  /// calls it, and all get the bits of one process.
  bool fit(const Hierarchy& hierarchy, const ProgressCallback& progress = {});
  /// Goes on where a stopped or loaded training is; the same result, bit for bit, as one run.
  /// `invalid_value` for a hierarchy with other nodes or edges.
  bool resume(const Hierarchy& hierarchy, const ProgressCallback& progress = {});
  /// The same with the embedding's own `hierarchy`; `invalid_value` if it has none.
  bool resume(const ProgressCallback& progress = {});
  /// The same with a function that only looks on.
  template <EmbeddingObserver F>
  bool fit(const Hierarchy& hierarchy, F progress) {
    return fit(hierarchy, looking_on(std::move(progress)));
  }
  template <EmbeddingObserver F>
  bool resume(const Hierarchy& hierarchy, F progress) {
    return resume(hierarchy, looking_on(std::move(progress)));
  }
  template <EmbeddingObserver F>
  bool resume(F progress) {
    return resume(looking_on(std::move(progress)));
  }

  /// Follows a hierarchy that has changed since. New nodes get points by their links, in
  /// milliseconds each; all others keep theirs bit for bit, unless `refine` says otherwise. Nodes
  /// are matched by id, or by path and then label. Nodes that the hierarchy lacks are removed. A
  /// node that got or lost an ancestor which both hierarchies have gets a new point; an embedding
  /// without `hierarchy` takes this one for the former. Rows follow the hierarchy's nodes.
  /// `resume`'s epochs stay as they are. Errors leave all as it was.
  ///
  /// @code
  ///   embedding.extend(Hierarchy::read("animals.csv"));
  /// @endcode
  EmbeddingGrowth extend(const Hierarchy& hierarchy, const ExtendOptions& options = {});
  /// The same for one new node, whose row is returned: the last. `hierarchy` gets it, too; an edge
  /// from one of the children to one of the parents now leads over it. `invalid_value` for a name
  /// that is taken and for a child above a parent; `out_of_range` for unknown names.
  std::int64_t add(const std::string& name, List<std::string> parents,
                   List<std::string> children = {});
  /// The point that such a node would get, as a row of `vectors`. Without a `hierarchy` the given
  /// names are all that is known of its ancestors and descendants.
  ///
  /// @code
  ///   embedding.nearest(embedding.place({"dog", "pet"}), 3);
  /// @endcode
  [[nodiscard]] Tensor place(List<std::string> parents, List<std::string> children = {}) const;

  /// An embedding of points that were trained elsewhere: it answers, is evaluated, drawn and saved
  /// as any other. `invalid_value` for points outside the ball and names given twice. Its dtype is
  /// float64 where float32 would move a point.
  ///
  /// @code
  ///   const auto e = HierarchyEmbedding::from_points({"animal", "dog"}, Tensor(2, 2, {0, 0, 0.6,
  ///   0.1}));
  /// @endcode
  [[nodiscard]] static HierarchyEmbedding from_points(std::vector<std::string> names,
                                                      const search::PointRows& points,
                                                      const PointSpace& space = {});
  /// The same from a file: word2vec's text format, CSV, rows of numbers, or safetensors with one
  /// matrix, one called "vectors", or a module's only table of points. Names are the file's, where
  /// none are given, else the rows' numbers. `guard_formulas` is as for `Hierarchy::read`.
  [[nodiscard]] static HierarchyEmbedding read_points(const std::string& path,
                                                      std::vector<std::string> names = {},
                                                      const PointSpace& space = {},
                                                      bool guard_formulas = true);

  [[nodiscard]] const EmbeddingOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] bool is_fitted() const { return current_.get() != nullptr; }
  [[nodiscard]] std::int64_t epochs_done() const noexcept;
  /// The certificate of a constructed embedding; none of a trained one. So many nodes are proven
  /// exact on the stored coordinates: their ancestors are nearer than all other nodes, and
  /// `is_ancestor` is right about them. After `add` and `extend` it is a lower bound.
  [[nodiscard]] std::optional<std::int64_t> exact_nodes() const noexcept;
  /// What it was last trained on or extended by; null before, and if it was loaded from a file that
  /// contains no hierarchy.
  [[nodiscard]] std::shared_ptr<const Hierarchy> hierarchy() const noexcept;
  /// A copy that shares names and points and has no `hierarchy`.
  [[nodiscard]] HierarchyEmbedding without_hierarchy() const;
  /// (nodes, dim), a copy; (nodes, dim + 1), time first, of a Lorentz embedding. float32: of a
  /// float64 embedding rows beyond radius 14.5/√κ, where float32 ends, are drawn back to it.
  [[nodiscard]] Tensor vectors() const;
  /// The row of `vectors` that a name has; `out_of_range`.
  [[nodiscard]] Tensor vector(std::string_view name) const;
  /// The rows of several names; `empty_input` without any.
  [[nodiscard]] Tensor transform(List<std::string> names) const;
  /// The same points in double, row by row: of a float64 embedding as they were trained.
  [[nodiscard]] std::vector<double> coordinates() const;
  /// And as points of the unit ball; `unsupported` for a Euclidean embedding.
  [[nodiscard]] std::vector<double> unit_coordinates() const;
  /// By row. The list lives as long as the embedding and never changes: one that is fitted to
  /// another hierarchy has another list then.
  [[nodiscard]] const std::vector<std::string>& names() const& noexcept;
  [[nodiscard]] std::vector<std::string> names() const&& { return names(); }
  /// Nodes; 0 before `fit`.
  [[nodiscard]] std::int64_t size() const noexcept;
  /// The row of a node, named as for `Hierarchy::index`; paths need the embedding's `hierarchy`.
  [[nodiscard]] std::int64_t index(std::string_view name) const;
  /// Whether `index` knows the name.
  [[nodiscard]] bool contains(std::string_view name) const;
  /// What the hierarchy calls a row's node: the label beside its name, else the name. It lives as
  /// long as `names`.
  [[nodiscard]] const std::string& label(std::int64_t row) const SPIRALTORCH_BOUND;
  [[nodiscard]] double distance(std::string_view a, std::string_view b) const;
  /// The same pair by pair; a list of one pairs with all of the other.
  [[nodiscard]] std::vector<double> distance(List<std::string> a, List<std::string> b) const;
  /// Exact, from the embedding's `hierarchy` (`invalid_value` if it has none). `nearest` lists
  /// mostly ancestors; these find siblings.
  [[nodiscard]] double similarity(std::string_view a, std::string_view b,
                                  std::string_view method = "wu_palmer") const;
  [[nodiscard]] std::vector<std::pair<std::string, double>> most_similar(
      std::string_view node, std::int64_t k = 10, const SimilarOptions& options = {}) const;
  /// The k nearest other nodes with their distances, nearest first; all of them where there are
  /// fewer. k ≥ 1.
  [[nodiscard]] std::vector<std::pair<std::string, double>> nearest(std::string_view name,
                                                                    std::int64_t k = 10) const;
  /// The k nodes nearest to a point that need not be a node's, given as a row of `vectors`: where a
  /// newcomer belongs that lies between others, say. `shape_mismatch` for another width,
  /// `invalid_value` for a point outside the ball or off the hyperboloid.
  ///
  /// @code
  ///   const Tensor both = Tensor::cat_rows({e.vector("dog"), e.vector("wolf")});
  ///   e.nearest(PoincareBall(-1.0).frechet_mean(both), 3);
  /// @endcode
  [[nodiscard]] std::vector<std::pair<std::string, double>> nearest(const Tensor& point,
                                                                    std::int64_t k = 10) const;
  /// The same as by name for several nodes at once; `empty_input` without names.
  [[nodiscard]] EmbeddingNeighbours nearest_many(List<std::string> names,
                                                 std::int64_t k = 10) const;
  /// The k nearest among the nodes whose norm is smaller than this one's, nearest first: general
  /// nodes lie nearer the origin. Fewer where fewer such nodes exist; k ≥ 1.
  [[nodiscard]] std::vector<std::pair<std::string, double>> ancestors_guess(
      std::string_view name, std::int64_t k = 10) const;
  /// −(1 + alpha·(|parent| − |child|))·d(child, parent), norms in the unit ball: the larger, the
  /// likelier that `parent` is above `child` (Nickel & Kiela 2017). `non_finite` alpha.
  [[nodiscard]] double score(std::string_view child, std::string_view parent,
                             double alpha = 1000.0) const;

  /// Whether the vectors put `ancestor` above `node`; false for the node itself. In a constructed
  /// embedding this is 2⟨u, v⟩ ≥ |v|²(1 + |u|²), for the node's point u and the ancestor's v in the
  /// unit ball. In a trained one it is a prediction: whether `ancestors` lists it.
  [[nodiscard]] bool is_ancestor(std::string_view ancestor, std::string_view node) const;
  /// The k likeliest parents of a node, best first: its `ancestors`, then others. k ≥ 1. This and
  /// the questions below are answered without the edges, so their answers are guesses
  /// (docs/queries.md has the rules). With a hierarchy they say which ones it has, too, and what
  /// it has besides; `out_of_range` where it lacks the node.
  [[nodiscard]] EmbeddingGuess closest_parents(std::string_view name, std::int64_t k = 10,
                                               const Hierarchy* hierarchy = nullptr) const;
  /// The likely way up to the root, the lowest ancestor first; none of a likely root.
  [[nodiscard]] EmbeddingGuess ancestors(std::string_view name,
                                         const Hierarchy* hierarchy = nullptr) const;
  /// The nodes whose likeliest parent is this one, nearest first.
  [[nodiscard]] EmbeddingGuess children(std::string_view name,
                                        const Hierarchy* hierarchy = nullptr) const;
  /// The nodes that have this one among their likely `ancestors`, nearest first.
  [[nodiscard]] EmbeddingGuess descendants(std::string_view name,
                                           const Hierarchy* hierarchy = nullptr) const;
  /// The lowest node that is a likely ancestor of all, or one of them itself; none where they have
  /// none in common. `empty_input` without names.
  [[nodiscard]] EmbeddingGuess lowest_common_ancestor(List<std::string> names,
                                                      const Hierarchy* hierarchy = nullptr) const;
  [[nodiscard]] EmbeddingGuess lowest_common_ancestor(const std::string& a, const std::string& b,
                                                      const Hierarchy* hierarchy = nullptr) const {
    return lowest_common_ancestor({a, b}, hierarchy);
  }

  /// Reconstruction: each ancestor of u ranked among all nodes not linked to u, by distance; exact.
  /// `sample` nodes with an ancestor, drawn by seed without replacement, give a quick estimate;
  /// `invalid_value` below 1. With the relation "parents" only direct parents are to be found: all
  /// other nodes count as wrong, the other ancestors too.
  [[nodiscard]] EmbeddingEvaluation evaluate(const Hierarchy& hierarchy,
                                             std::optional<std::int64_t> sample = {},
                                             std::uint64_t seed = 0,
                                             const std::string& relation = "ancestors") const;
  /// Link prediction: each held-out edge (u, v) of `test` ranked among all nodes not linked to u in
  /// train or test. Edges are taken as given, not closed; depths are those of train and test
  /// together. The result also scores the edges that train does not imply by transitivity.
  /// `invalid_value` for an edge in both, for one that the embedding was fitted to, and for a
  /// cycle.
  [[nodiscard]] EmbeddingEvaluation evaluate_links(const Hierarchy& train,
                                                   const Hierarchy& test) const;
  /// How well distances follow the lengths of the hierarchy's shortest paths, along edges in either
  /// direction with weights as lengths. `sample` nodes, drawn by seed, are measured against all; by
  /// default all nodes, and above 6,325 as many as give 20 million pairs. `invalid_value` below 1.
  [[nodiscard]] DistanceEvaluation evaluate_distances(const Hierarchy& hierarchy,
                                                      std::optional<std::int64_t> sample = {},
                                                      std::uint64_t seed = 0) const;
  /// `evaluate` with the embedding's own `hierarchy`; `invalid_value` if it has none.
  [[nodiscard]] EmbeddingEvaluation evaluate(std::optional<std::int64_t> sample = {},
                                             std::uint64_t seed = 0,
                                             const std::string& relation = "ancestors") const;
  /// `evaluate_links` with the embedding's own `hierarchy` as `train`.
  [[nodiscard]] EmbeddingEvaluation evaluate_links(const Hierarchy& test) const;
  /// `evaluate_distances` with the embedding's own `hierarchy`.
  [[nodiscard]] DistanceEvaluation evaluate_distances(std::optional<std::int64_t> sample = {},
                                                      std::uint64_t seed = 0) const;

  /// (nodes, dim) points of the ball of this curvature, a copy; as `vectors` has them.
  [[nodiscard]] Tensor to_poincare() const;
  /// (nodes, dim+1) points of the hyperboloid of this curvature, time first, as `Lorentz` has them;
  /// computed in double.
  [[nodiscard]] Tensor to_lorentz() const;
  /// A look-up table of the points, on the device of the vectors; row i is names()[i]. Its ball has
  /// the widest rim (`PoincareBall`), so that no point moves.
  [[nodiscard]] std::shared_ptr<nn::PoincareEmbedding> to_module(
      std::string name = "poincare_embedding") const;

  /// safetensors with names, model, curvature and training state in the metadata, and the edges of
  /// `hierarchy`; written beside the target and renamed, so a failure leaves a former file.
  void save(const std::string& path, const EmbeddingSaveOptions& options = {}) const;
  void save(std::ostream& out, const EmbeddingSaveOptions& options = {}) const;
  [[nodiscard]] static HierarchyEmbedding load(const std::string& path);
  [[nodiscard]] static HierarchyEmbedding load(std::istream& in);
  /// The same in memory, not yet fitted ones included; keeps device, threads and mode as well.
  [[nodiscard]] std::vector<std::byte> to_bytes() const;
  /// The vectors are on the CPU then.
  [[nodiscard]] static HierarchyEmbedding from_bytes(std::span<const std::byte> bytes);
  /// name, then `coordinates`, separated by commas; 17 digits at most in float64, 9 in float32.
  /// `guard_formulas` is as for `Hierarchy::write`.
  void export_csv(const std::string& path, bool guard_formulas = true) const;
  /// word2vec's text format: "nodes dim", then a line a node, name and coordinates separated by
  /// spaces. It has no way to quote: Unicode's white space in a name becomes `space` ("_", say);
  /// without it ASCII's is `invalid_value`, as names are that become equal so.
  void export_word2vec(const std::string& path, const std::optional<std::string>& space = {}) const;
  [[nodiscard]] std::string repr() const;

 private:
  friend SPIRALTORCH_API dataset::NamedPoints named_points(const HierarchyEmbedding& embedding);
  friend HierarchyEmbedding detail::read_points(const std::string& path,
                                                std::vector<std::string> names,
                                                const detail::StatedSpace& stated,
                                                bool guard_formulas);
  friend std::shared_ptr<const void> detail::names_owner(const HierarchyEmbedding& embedding);
  friend class search::Index;
  friend struct EmbeddingState;
  template <class F>
  [[nodiscard]] static ProgressCallback looking_on(F f) {
    return [f = std::move(f)](const EmbeddingProgress& progress) mutable {
      f(progress);
      return true;
    };
  }
  using State = std::shared_ptr<const EmbeddingState>;
  // The present state; refused where there is none, by `finite` with coordinates that are not, too.
  [[nodiscard]] State fitted(std::string_view op) const;
  [[nodiscard]] State finite(std::string_view op) const;
  void check_finite(std::string_view op, const EmbeddingState& state) const;
  void check_hyperbolic(std::string_view op) const;
  [[nodiscard]] PointTable places(const State& state, bool on_host = true) const;
  struct Question;  // about a node's relatives
  [[nodiscard]] EmbeddingGuess guessed(const Question& question, List<std::string> names,
                                       const Hierarchy* hierarchy) const;
  [[nodiscard]] Tensor vectors_of(const Tensor& unit) const;
  [[nodiscard]] std::vector<double> placed(std::string_view op, const Tensor& point) const;
  void check_epoch(const EmbeddingState& state) const;
  // From this state on; without one from the start.
  bool train(std::string_view op, const Hierarchy& hierarchy, State state,
             const ProgressCallback& progress);
  bool run_epochs(std::string_view op, const Hierarchy& hierarchy, State state,
                  const ProgressCallback& progress);
  [[nodiscard]] bool is_euclidean() const noexcept;
  [[nodiscard]] search::Space space() const;
  [[nodiscard]] double radius() const;  // vectors are points of the unit ball times this
  struct Contents;
  [[nodiscard]] Contents contents(const State& state) const;  // of a file
  static HierarchyEmbedding read(const SafetensorsFile& file, const std::string& path);

  // Who answers keeps the state that it began with, while a training puts the next in its place.
  class SPIRALTORCH_API Current {
   public:
    Current() = default;
    Current(const Current& other) : state_(other.get()) {}
    Current& operator=(const Current& other) {
      set(other.get());
      return *this;
    }
    ~Current() = default;
    [[nodiscard]] State get() const;
    void set(State next);
    [[nodiscard]] std::shared_ptr<const EmbeddedNodes> nodes() const;  // none before a fit
    // For references that are given out: what they refer to stays.
    [[nodiscard]] const EmbeddedNodes& lend() const noexcept;

    std::atomic<bool> in_training{false};

   private:
    mutable std::mutex mutex_;
    State state_;
    mutable bool lent_ = false;
    std::vector<std::shared_ptr<const EmbeddedNodes>> lent_before_;
  };

  EmbeddingOptions options_;
  Current current_;
};

}  // namespace spiraltorch
