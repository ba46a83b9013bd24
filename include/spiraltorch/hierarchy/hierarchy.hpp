// A taxonomy or another hierarchy of named nodes: reading, exact queries and writing.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iosfwd>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/base/result_table.hpp"
#include "spiraltorch/hierarchy/read_options.hpp"

struct ArrowArrayStream;

namespace spiraltorch {

/// A column by number or name.
using ArrowEdgeColumn = std::variant<std::int64_t, std::string>;

class NodeNames;
class Statements;
struct Concept;
struct HierarchyCache;
struct HierarchyDiff;
struct HierarchySplit;

/// A directed edge from a child to its parent, by name. An empty parent declares a root or an
/// isolated node.
struct NamedEdge {
  std::string child;
  std::string parent;
  double weight = 1.0;
};

/// A directed edge from a child to its parent, by their positions in `Hierarchy::nodes`.
struct Edge {
  std::int32_t child;
  std::int32_t parent;
  double weight = 1.0;
};

/// An argument that identifies a node by its position in `Hierarchy::nodes`, or by a name that
/// `Hierarchy::index` finds. It is a view of the name, and does not copy it.
struct NodeKey {
  std::int32_t position = 0;
  std::optional<std::string_view> name;

  NodeKey(std::int32_t node) noexcept : position(node) {}
  template <std::convertible_to<std::string_view> Name>
  NodeKey(const Name& node) : name(node) {}
};

/// Which closure edges `Hierarchy::split` may hold out.
enum class SplitPairs : std::uint8_t {
  any,
  /// Never holds out the hierarchy's direct edges. Without the edge to its only parent, a node
  /// could not be distinguished from that parent's siblings.
  inferred,
  /// Never holds out edges with a root or a leaf at either end, as in Nickel & Kiela (2017),
  /// because they are either trivial or nearly impossible to predict.
  inner
};

/// What `Hierarchy::closure` does with a cycle.
enum class CyclePolicy : std::uint8_t {
  raise,     ///< throws `InvalidArgument`, which names a cycle
  collapse,  ///< each strongly connected component becomes its first node (Tarjan 1972)
  drop       ///< drops back edges, which lead to a node on the path from a root
};

/// Statistics of a hierarchy, and how its source was read.
struct HierarchyReport {
  std::int64_t nodes = 0;
  std::int64_t edges = 0;
  /// The number of repeated edges. If the input has weights, those of one edge are added.
  std::int64_t duplicate_edges = 0;
  /// The number of self-loops, which are dropped. A node with a self-loop and no other parent
  /// becomes a root.
  std::int64_t self_edges = 0;
  std::int64_t roots = 0;
  std::vector<std::string> first_roots{};  ///< the names of up to three roots
  /// The number of edges on the longest path from a root; nullopt if there is a cycle.
  std::optional<std::int64_t> depth{};
  /// How the columns were read, such as "child 'id', parent 'parent_id'"; empty if no table was
  /// read.
  std::string read_as{};
  /// The lines and records that were skipped, as pairs of kind and count, such as {"comments", 2}.
  std::vector<std::pair<std::string, std::int64_t>> skipped{};
  /// One sentence for each likely problem: reversed edges, disconnected parts or look-alike names.
  std::vector<std::string> warnings{};
  ReadOptions options{};  ///< The options that reproduce this reading of the file.
  /// The unused columns, such as "'price'", or "column 2" for one without a name.
  std::vector<std::string> unused_columns{};
  std::int64_t records_without_node = 0;  ///< records that only repeat a node, or are empty
  /// The paths to the first, the middle and the last leaf.
  std::vector<std::string> sample_paths{};
};

/// The parts of a hierarchy, for storing and restoring it.
struct HierarchyParts {
  std::vector<std::string> nodes{};
  std::vector<Edge> edges{};
  std::vector<std::string> labels{};                            ///< one for each node, or empty
  std::vector<std::pair<std::string, std::int32_t>> aliases{};  ///< names of merged nodes
  HierarchyReport report{};
  /// The definitions, each with the index of its node.
  std::vector<std::pair<std::string, std::int32_t>> definitions{};
  /// For each node, whether its name is an id that is stable across versions. Other names are
  /// labels, or were derived by a reader ("Men/Shoes"). The vector is empty if the flags can be
  /// inferred from the spelling of the names.
  std::vector<bool> has_id{};
  /// Related synonyms, each with the index of its node. `SemanticIndex` uses them, but they do not
  /// identify a node in queries.
  std::vector<std::pair<std::string, std::int32_t>> related_synonyms{};
  /// Further statements from the source, such as language tags and mappings; may be null. They
  /// refer to nodes by index. spiraltorch/hierarchy/concept.hpp serialises them.
  std::shared_ptr<const Statements> statements{};
};

/// How a text names a node. `id` is its entry in `Hierarchy::nodes`.
enum class MatchKind : std::uint8_t { id, label, synonym, path };

/// A result of `Hierarchy::resolve`.
struct NodeMatch {
  std::int32_t node;
  MatchKind kind;
};

/// A structural problem that `Hierarchy::problems` finds.
struct HierarchyProblem {
  std::string kind;  ///< "cycle", "redundant_edge", "duplicate_label" or "stray_root"
  std::vector<std::string> nodes;
  std::string message;
};

/// The measure and the candidates of `Hierarchy::most_similar`.
struct SimilarOptions {
  std::string method = "wu_palmer";                 ///< see `Hierarchy::similarity`
  bool leaves = false;                              ///< only nodes without children
  std::optional<std::vector<std::string>> among{};  ///< only these nodes
};

/// Options of `Hierarchy::write`.
struct WriteOptions {
  std::string layout = "edges";  ///< the layout of a table; see `Hierarchy::table`
  /// For CSV and TSV, puts an apostrophe before texts that spreadsheets would run, such as "=1+1"
  /// or "@home", but not before numbers. `read` strips it again.
  bool guard_formulas = true;
  std::optional<std::string> base_iri{};  ///< For SKOS, the prefix of names that are not IRIs.
  std::optional<std::string> language{};  ///< For SKOS, the language tag of untagged texts.
  /// For SKOS, whether the IRI of a node without an id is made from its name alone ("names") or
  /// from its path ("paths"). The default is "names" if there is a `base_iri`, and otherwise
  /// "paths".
  std::optional<std::string> iris{};
  /// For CSV and TSV, begins the file with a byte order mark, by which Excel recognises UTF-8.
  bool byte_order_mark = false;
};

/// A hierarchy of named nodes, with directed, weighted edges from child to parent. Nodes are
/// numbered in order of first appearance.
///
/// Errors: the factories throw `InvalidArgument` if there is no edge, a name is empty or invalid
/// UTF-8, a weight is not finite and positive, or an option is invalid. Readers throw `IoError` if
/// a file cannot be read, and `FormatError`, with the location, if it is malformed; they return no
/// partial result. Queries throw `OutOfRange` if a name is unknown or ambiguous.
///
/// A hierarchy takes about 45 bytes per node, plus names longer than 15 bytes, and 16 bytes per
/// edge. Reading needs 50 % more.
///
/// @code
///   auto animals = Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}});
///   auto closed = animals.closure();
/// @endcode
class SPIRALTORCH_API Hierarchy {
 public:
  /// Builds a hierarchy from a list of edges. If all have the default weight, a repeated edge
  /// counts once.
  [[nodiscard]] static Hierarchy from_edges(List<NamedEdge> edges);
  [[nodiscard]] static Hierarchy from_edges(std::initializer_list<NamedEdge> edges);
  /// Builds a hierarchy from (child, parent) pairs.
  template <class Name>
  [[nodiscard]] static Hierarchy from_edges(const std::vector<std::pair<Name, Name>>& pairs) {
    std::vector<NamedEdge> edges;
    edges.reserve(pairs.size());
    for (const auto& [child, parent] : pairs) {
      edges.push_back({std::string(child), std::string(parent)});
    }
    return from_edges(edges);
  }
  /// Reads a hierarchy in any supported format (docs/input-formats.md), compressed or not; "-" is
  /// standard input. The format is detected from the content. Column roles are inferred from the
  /// header, then from the values. Throws `FormatError` if two interpretations are equally
  /// plausible.
  [[nodiscard]] static Hierarchy read(const std::string& path, const ReadOptions& options = {});
  /// Reads several files as one hierarchy: their edges are joined, and tables of ids and names
  /// ("names.csv") give labels. A folder or an archive is read in the same way.
  [[nodiscard]] static Hierarchy read(List<std::string> paths, const ReadOptions& options = {});
  [[nodiscard]] static Hierarchy read(std::initializer_list<std::string> paths,
                                      const ReadOptions& options = {});
  /// Reads a stream to its end.
  [[nodiscard]] static Hierarchy read(std::istream& in, const ReadOptions& options = {});
  /// Reads record batches (spiraltorch/base/arrow_abi.hpp), and releases the stream.
  [[nodiscard]] static Hierarchy read(ArrowArrayStream* stream, const ReadOptions& options = {});
  /// Reads a text in memory.
  [[nodiscard]] static Hierarchy read_text(std::string_view text, const ReadOptions& options = {});
  /// Reads a file as delimited text, whatever its extension.
  [[nodiscard]] static Hierarchy from_csv(const std::string& path);
  /// Reads the given columns of delimited text.
  [[nodiscard]] static Hierarchy from_csv(const std::string& path, const CsvOptions& options);
  /// Reads a JSON Lines file, whose objects have these keys. Names are strings or integers, and a
  /// null parent marks a root.
  [[nodiscard]] static Hierarchy from_jsonl(const std::string& path,
                                            const std::string& child = "child",
                                            const std::string& parent = "parent",
                                            const std::optional<std::string>& weight = {});
  /// Reads columns of Arrow record batches (spiraltorch/base/arrow_abi.hpp), and releases the
  /// stream. Names are strings, integers or dictionaries of either, and a null parent marks a root.
  /// Throws `FormatError` if a column has another type.
  [[nodiscard]] static Hierarchy from_arrow(ArrowArrayStream* stream,
                                            const ArrowEdgeColumn& child = "child",
                                            const ArrowEdgeColumn& parent = "parent",
                                            const std::optional<ArrowEdgeColumn>& weight = {});
  /// Builds a hierarchy from each node's parent, or -1 for a root. Node i is named by its number.
  /// Throws `OutOfRange` if a parent is not a node.
  [[nodiscard]] static Hierarchy from_parents(List<std::int64_t> parents);
  template <std::integral Number>
    requires(!std::same_as<Number, std::int64_t>)
  [[nodiscard]] static Hierarchy from_parents(const std::vector<Number>& parents) {
    std::vector<std::int64_t> same;
    same.reserve(parents.size());
    for (const Number parent : parents) {  // clamps, so that no value wraps around to -1
      same.push_back(std::in_range<std::int64_t>(parent)
                         ? static_cast<std::int64_t>(parent)
                         : std::numeric_limits<std::int64_t>::max());
    }
    return from_parents(same);
  }
  /// Reads WordNet's nouns with their hypernym and instance-hypernym edges. Nodes have names like
  /// dog.n.01. `path` is Princeton's data.noun, or a folder with it and index.noun; by default the
  /// system's copy is used.
  [[nodiscard]] static Hierarchy wordnet_nouns(const std::optional<std::string>& path = {});
  /// Reads the subtree of WordNet's nouns below mammal.n.01.
  [[nodiscard]] static Hierarchy wordnet_mammals(const std::optional<std::string>& path = {});

  /// Returns the names of the nodes, in order of first appearance.
  [[nodiscard]] const std::vector<std::string>& nodes() const& noexcept SPIRALTORCH_BOUND;
  [[nodiscard]] std::vector<std::string> nodes() const&& { return nodes(); }
  /// Returns the edges, which refer to nodes by their positions in `nodes`.
  [[nodiscard]] const std::vector<Edge>& edges() const& noexcept { return edges_; }
  [[nodiscard]] std::vector<Edge> edges() && { return std::move(edges_); }
  /// Returns the number of nodes.
  [[nodiscard]] std::int64_t size() const noexcept { return std::ssize(nodes()); }
  [[nodiscard]] std::int64_t len() const noexcept { return size(); }
  /// Returns statistics and details of the reading. Each call computes the roots and the depth.
  [[nodiscard]] HierarchyReport report() const;
  /// Returns the report's warnings.
  [[nodiscard]] const std::vector<std::string>& warnings() const& noexcept {
    return report_.warnings;
  }
  [[nodiscard]] std::vector<std::string> warnings() && { return std::move(report_.warnings); }
  /// Describes the hierarchy in one line: its size, roots and depth, how the columns were read,
  /// skipped lines, the options that reproduce the reading, and sample paths.
  [[nodiscard]] std::string summary() const;
  [[nodiscard]] std::string repr() const;
  /// Returns all nodes that a text names, each once, in the order of `MatchKind`. A path is written
  /// as "Clothing > Men > Shoes", with any spacing around '>', and every step must match.
  [[nodiscard]] std::vector<NodeMatch> resolve(std::string_view text) const;
  /// Returns the position in `nodes` of the node with this id, or else of the only node that
  /// `resolve` finds. Every query looks up names in this way. Throws `OutOfRange` if the name is
  /// unknown or ambiguous; the message lists the candidates, and names `op` as the failed call.
  [[nodiscard]] std::int32_t index(std::string_view name, std::string_view op = "index") const;
  /// Returns the `index` of each name, faster than separate calls.
  [[nodiscard]] std::vector<std::int32_t> indices(List<std::string_view> names,
                                                  std::string_view op = "indices") const;
  template <class Names>
  [[nodiscard]] std::vector<std::int32_t> indices(const Names& names,
                                                  std::string_view op = "indices") const {
    using Name = decltype(*names.begin());
    if constexpr (std::is_lvalue_reference_v<Name> || std::same_as<Name, std::string_view>) {
      const std::vector<std::string_view> views(names.begin(), names.end());
      return indices(List<std::string_view>(views), op);
    } else {  // views of temporary strings would dangle
      const std::vector<std::string> copies(names.begin(), names.end());
      return indices(copies, op);
    }
  }
  /// Returns whether `index` finds the name.
  [[nodiscard]] bool contains(std::string_view name) const;
  /// Returns a node's label, or its name if it has none. Throws `OutOfRange` if there is no such
  /// node.
  [[nodiscard]] const std::string& label(NodeKey key) const SPIRALTORCH_BOUND;
  /// Returns a node's definition, or an empty text. Throws `OutOfRange` if there is no such node.
  [[nodiscard]] std::string definition(NodeKey key) const;
  /// Returns everything that the source records about a node (spiraltorch/hierarchy/concept.hpp).
  /// Throws `OutOfRange` if `index` does not find the node.
  [[nodiscard]] Concept concept_of(std::string_view node) const;
  /// Returns the concept schemes that the source names, with their titles as labels.
  [[nodiscard]] std::vector<Concept> schemes() const;
  /// Returns the language tags of the preferred labels, in lower case and sorted.
  [[nodiscard]] std::vector<std::string> languages() const;
  /// Returns a copy with labels and definitions in this language. A node that lacks the language
  /// falls back to English, then to an untagged text, then to any other. Throws `InvalidArgument`
  /// if no label has the language.
  [[nodiscard]] Hierarchy with_language(std::string_view language) const;
  /// Returns whether any node has a label of its own.
  [[nodiscard]] bool has_labels() const noexcept;
  /// Returns the labels along the node's `path`, joined by " > ". A label that repeats its parent's
  /// path is shortened. Ids replace ambiguous labels, so that passing the result to `index` finds
  /// this node.
  [[nodiscard]] std::string path_text(std::int32_t node) const;
  /// Returns up to k nodes whose name, label or synonym resembles the text, best first. Tolerates
  /// case and typos, and finds parts of labels.
  [[nodiscard]] std::vector<std::string> find(std::string_view text, std::int64_t k = 10) const;

  // Exact queries. The first query builds an index in linear time, which copies share. All are
  // thread-safe. `path` and the queries on pairs of nodes throw `InvalidArgument` (`invalid_value`)
  // if the hierarchy has a cycle.

  /// Returns a node's parents, in the order of the edges.
  [[nodiscard]] std::vector<std::string> parents(std::string_view node) const;
  /// Returns a node's children, in the order of the edges.
  [[nodiscard]] std::vector<std::string> children(std::string_view node) const;
  /// Returns all nodes above a node, nearest first.
  [[nodiscard]] std::vector<std::string> ancestors(std::string_view node) const;
  /// Returns all nodes below a node, nearest first.
  [[nodiscard]] std::vector<std::string> descendants(std::string_view node) const;
  /// Returns the other children of the node's parents; for a root, the other roots.
  [[nodiscard]] std::vector<std::string> siblings(std::string_view node) const;
  /// Returns the nodes from a root down to this node. If there are several paths, it returns the
  /// longest.
  [[nodiscard]] std::vector<std::string> path(std::string_view node) const;
  /// Returns whether `ancestor` lies above `node`. A node is not its own ancestor.
  [[nodiscard]] bool is_ancestor(std::string_view ancestor, std::string_view node) const;
  /// Returns the common ancestors that have no other common ancestor below them, deepest first.
  /// Here a node counts as its own ancestor. Nodes in separate trees have none, and nodes in a DAG
  /// may have several.
  [[nodiscard]] std::vector<std::string> lowest_common_ancestors(List<std::string> nodes) const;
  [[nodiscard]] std::vector<std::string> lowest_common_ancestors(const std::string& a,
                                                                 const std::string& b) const {
    return lowest_common_ancestors({a, b});
  }
  /// Returns the first of `lowest_common_ancestors`, or nullopt if there is none.
  [[nodiscard]] std::optional<std::string> lowest_common_ancestor(std::string_view a,
                                                                  std::string_view b) const;
  /// Returns the number of edges on the shortest path through a common ancestor, or nullopt if
  /// there is none.
  [[nodiscard]] std::optional<std::int64_t> distance(std::string_view a, std::string_view b) const;
  /// Returns the similarity of two nodes by "wu_palmer", "path", "jaccard", "lin" (all from 0 to 1)
  /// or "resnik"; 0 without a common ancestor. docs/queries.md has the definitions.
  [[nodiscard]] double similarity(std::string_view a, std::string_view b,
                                  std::string_view method = "wu_palmer") const;
  /// Returns up to k other nodes with a similarity above 0, most similar first.
  [[nodiscard]] std::vector<std::pair<std::string, double>> most_similar(
      std::string_view node, std::int64_t k = 10, const SimilarOptions& options = {}) const;

  /// Node positions, as `indices` returns them. The following overloads query two arrays pair by
  /// pair; an array of one element is paired with every element of the other. For a pair without a
  /// common ancestor, the returned index is -1 and the distance is infinite.
  using Indices = List<std::int32_t>;
  [[nodiscard]] std::vector<std::uint8_t> is_ancestor(Indices ancestors, Indices nodes) const;
  [[nodiscard]] std::vector<std::vector<std::int32_t>> lowest_common_ancestors(Indices a,
                                                                               Indices b) const;
  [[nodiscard]] std::vector<std::int32_t> lowest_common_ancestor(Indices a, Indices b) const;
  [[nodiscard]] std::vector<double> distance(Indices a, Indices b) const;
  [[nodiscard]] std::vector<double> similarity(Indices a, Indices b,
                                               std::string_view method = "wu_palmer") const;

  /// Returns what changed from this version to a newer one (spiraltorch/hierarchy/diff.hpp).
  [[nodiscard]] HierarchyDiff diff(const Hierarchy& newer) const;
  /// Finds cycles, edges that a longer path implies, siblings with the same label, and stray roots.
  /// A root is stray if it has no children, or if another root holds two thirds of all nodes.
  [[nodiscard]] std::vector<HierarchyProblem> problems() const;

  /// Returns the transitive closure: the same nodes, each with an edge of weight 1 to every
  /// ancestor. Throws `OutOfMemory`, before allocating, if there are more than 500 million pairs (8
  /// GB), and `InvalidArgument` if there is a cycle and `cycles` is `raise`.
  [[nodiscard]] Hierarchy closure(CyclePolicy cycles = CyclePolicy::raise) const;
  /// Splits the closure's edges into a training and a test set for link prediction. It holds out
  /// the fraction `test` (at least one) of the edges that `pairs` allows, in an order that depends
  /// only on `seed`. An edge is held out only if both its nodes keep a training edge, so the test
  /// set may be smaller than requested.
  ///
  /// Both results have this hierarchy's nodes, and edges of weight 1. Train on the edges of `train`
  /// without taking their closure, which would contain most of `test`. Throws `InvalidArgument` if
  /// `test` is outside (0, 1), or if no edge can be held out, as in a star.
  [[nodiscard]] HierarchySplit split(double test = 0.1, std::uint64_t seed = 0,
                                     SplitPairs pairs = SplitPairs::any) const;
  /// Returns a copy whose cycles are resolved by the policy `cycles`. `index` still finds the names
  /// of merged nodes.
  [[nodiscard]] Hierarchy without_cycles(CyclePolicy cycles) const;
  /// Returns the hierarchy of a node and its descendants.
  [[nodiscard]] Hierarchy subtree(std::string_view root) const;
  /// Returns the names of the nodes without parents.
  [[nodiscard]] std::vector<std::string> roots() const;
  /// Returns the names of the nodes without children.
  [[nodiscard]] std::vector<std::string> leaves() const;
  /// Returns the number of edges on the longest path from a root. Throws `InvalidArgument` if there
  /// is a cycle.
  [[nodiscard]] std::int64_t depth() const;
  /// Returns for each node the number of edges on the longest path from a root to it.
  [[nodiscard]] std::vector<std::int64_t> depths() const;
  /// Writes one edge per line: child, parent and, unless all are 1, the weight, separated by tabs.
  /// Isolated nodes follow with an empty parent. A header is added if the first edge looks like
  /// one. Throws `IoError` if the file cannot be written, and `InvalidArgument` if a name would be
  /// misread: it contains a tab, a line break or NUL, begins with #, or differs from another only
  /// in surrounding white space. `guard_formulas` is as in `WriteOptions`.
  void write_tsv(const std::string& path, bool guard_formulas = true) const;
  /// Writes a file for `read` and for other programs. `format` overrides the extension: "csv",
  /// "tsv", "json" ("jsontree" for one tree without weights, else "jsongraph"), "dot", "graphml",
  /// "newick" or "skos". If the format omits some data, one warning reports how much. Throws
  /// `InvalidArgument` if the format cannot hold the nodes or edges, and `IoError` if the file
  /// cannot be written; an existing file is then unchanged.
  void write(const std::string& path, const std::optional<std::string>& format = {},
             const WriteOptions& options = {}) const;
  void write(const std::string& path, const WriteOptions& options) const {
    write(path, std::nullopt, options);
  }
  /// Returns the hierarchy as a table. `layout` is "edges"; "levels" or "paths", with a row for
  /// each path from a root; "closure", with each node's ancestors and itself; or "concepts", with a
  /// row for each node and a column for each property and language. docs/data-frames.md lists the
  /// columns and limits. Except for "edges" and "concepts", it throws `InvalidArgument` if there is
  /// a cycle, and `OutOfMemory` if there are too many rows.
  [[nodiscard]] ResultTable table(std::string_view layout = "edges") const;
  /// Writes to a stream in one of the formats of `write`.
  void write(std::ostream& out, const std::string& format, const WriteOptions& options = {}) const;
  /// Returns what `write` would write.
  [[nodiscard]] std::string write_text(const std::string& format,
                                       const WriteOptions& options = {}) const;

  /// Returns a copy of all that `from_parts` needs to restore the hierarchy.
  [[nodiscard]] HierarchyParts parts() const;
  /// Restores a hierarchy. Throws `InvalidArgument` or `OutOfRange` if the parts are inconsistent.
  [[nodiscard]] static Hierarchy from_parts(HierarchyParts parts);

 private:
  friend class HierarchyBuilder;
  friend struct HierarchyCache;
  Hierarchy();
  std::shared_ptr<const NodeNames> names_;  // shared with objects that have the same nodes
  std::vector<Edge> edges_;
  HierarchyReport report_;
  std::shared_ptr<HierarchyCache> cache_;  // shared with copies
};

/// The result of `Hierarchy::split`.
struct HierarchySplit {
  Hierarchy train;
  Hierarchy test;
};

}  // namespace spiraltorch
