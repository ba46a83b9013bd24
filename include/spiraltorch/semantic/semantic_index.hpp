// The semantic index of a hierarchy, and the results of its searches, audits and matches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"
#include "spiraltorch/view/view.hpp"

namespace spiraltorch {

struct SafetensorsFile;

/// Names of nodes with their scores, best first.
using RankedNodes = std::vector<std::pair<std::string, double>>;
/// Pairs of a node and its counterpart in another hierarchy.
using NodePairs = std::vector<std::pair<std::string, std::string>>;

/// A node whose name fits better elsewhere.
struct SuspectNode {
  std::string node, parent;
  std::string better_parent;  ///< empty for the top level
  double score;               ///< higher is more suspect; it has no fixed scale
};

/// Two nodes that may have the same meaning.
struct DuplicateNodes {
  std::string first, second;
  double score;  ///< the similarity of their names and locations, at most 1
};

/// The result of `SemanticIndex::audit`; both lists are sorted by score.
struct SPIRALTORCH_API HierarchyAudit {
  std::vector<SuspectNode> suspects;
  std::vector<DuplicateNodes> duplicates;

  /// Returns marks for `ViewOptions::marks`, which show the findings on the audited hierarchy's
  /// map.
  [[nodiscard]] std::vector<NodeMark> marks(const Hierarchy& hierarchy) const;
  /// Returns a row for each suspect node, then for each pair of duplicates: kind, node, parent,
  /// better_parent, duplicate and score. With the audited hierarchy, each node is followed by its
  /// label, as in Python. Reading the rows throws `OutOfRange` if that hierarchy lacks a node.
  [[nodiscard]] ResultTable table(std::optional<Hierarchy> hierarchy = {}) const;
};
/// Returns the text that `operator<<` prints: the audit's `table`.
[[nodiscard]] inline std::string to_text(const HierarchyAudit& x) { return to_text(x.table()); }

/// A reviewer's decision about a pair. An empty target means that the source node has no
/// counterpart, and an empty source means that the target node has none.
struct MatchDecision {
  std::string source, target;
  /// The SSSOM predicate, such as "skos:closeMatch". If it is empty, `match` chooses it. A narrow
  /// match, a related match or "owl:differentFrom" excludes the pair from the mapping. With
  /// `MatchOptions::equivalent`, a broad match excludes it too.
  std::string predicate{};
  bool rejected = false;  ///< negates the predicate, and excludes the pair
  std::string origin{};   ///< for error messages, such as "mapping.csv, line 3"
  /// The names of further fields that the reviewer added to the file, such as "license" or
  /// "comment".
  std::vector<std::string> additions{};
};

/// How closely a node matches its first counterpart, and why.
struct MatchGrade {
  /// The SSSOM predicate. If it is empty, it is derived from the mapping.
  std::string predicate{};
  std::string reason{};
};

/// Settings of `SemanticIndex::match`.
struct MatchOptions {
  std::int64_t k = 1;  ///< The maximum number of counterparts of a node; 1 with `equivalent`.
  /// Known pairs, which are accepted as given and guide the matching of their relatives.
  NodePairs confirmed{};
  /// Returns only equivalences, one to one, with their similarity. Other nodes get no counterpart.
  bool equivalent = false;
  std::optional<double> threshold{};  ///< The minimum similarity of an equivalence, from 0 to 1.
  std::vector<MatchDecision> decisions{};  ///< like `confirmed`, with predicates and rejections
};

/// The result of `SemanticIndex::match`.
struct SPIRALTORCH_API HierarchyMapping {
  Hierarchy source, target;
  std::vector<RankedNodes> matches;         ///< the counterparts of each source node
  std::vector<bool> confirmed;              ///< for each source node, whether its match was given
  bool equivalent = false;                  ///< whether the matches are equivalences
  std::vector<MatchGrade> grades{};         ///< for each of the source's nodes, or empty
  std::vector<MatchDecision> exclusions{};  ///< the decisions that confirm no pair
  /// The `additions` of all decisions. `write` omits these fields, with a warning.
  std::set<std::string> additions{};

  /// Returns "exact", "close" or "broad" for a node's first counterpart, and "" if it has none.
  /// Only equal names and confirmed pairs are exact. Throws `OutOfRange` if the source lacks the
  /// node.
  [[nodiscard]] std::string tier(std::string_view node) const;
  /// Returns the reason for a node's `tier`, such as "same label", "similar names" or "reviewed".
  [[nodiscard]] std::string reason(std::string_view node) const;
  /// Returns one row per pair and per exclusion: source, source_label, target, target_label, rank
  /// and score. With `equivalent`, the unmatched nodes of both sides have rows too. The columns
  /// tier and reason are added if the mapping is `equivalent`, has exclusions, or has a reviewer's
  /// predicates.
  [[nodiscard]] ResultTable table() const;
  /// Writes the rows of `table`. `format` is "csv", "tsv" or "sssom"; by default it follows from
  /// the extension, which for SSSOM is ".sssom.tsv". `guard_formulas` is as for `Hierarchy::write`,
  /// but SSSOM always has exact cells.
  /// The format "sssom" identifies a node without an id by its path, and "sssom-names" by its name.
  void write(const std::string& path, const std::optional<std::string>& format = {},
             bool guard_formulas = true) const;
  /// Returns what `write` would write.
  [[nodiscard]] std::string write_text(const std::string& format, bool guard_formulas = true) const;
  /// Returns the format that `write` would use. Throws `InvalidArgument` if there is none.
  [[nodiscard]] static std::string format_of(const std::string& path,
                                             const std::optional<std::string>& format = {});
  /// Reads the decisions in a table with the columns "source" and "target", or in an SSSOM file.
  /// Throws `OutOfRange` if a row names an unknown node, and `FormatError` if it is malformed.
  /// `guard_formulas` is as for `Hierarchy::read`.
  [[nodiscard]] static std::vector<MatchDecision> read_decisions(const std::string& path,
                                                                 const Hierarchy& source,
                                                                 const Hierarchy& target,
                                                                 bool equivalent = false,
                                                                 bool guard_formulas = true);
  /// Reads decisions from rows in memory. The first row is the header.
  [[nodiscard]] static std::vector<MatchDecision> decisions_from_rows(
      const std::vector<std::vector<std::string>>& rows, const Hierarchy& source,
      const Hierarchy& target, bool equivalent = false);
  /// Returns the pairs that these decisions confirm. With `equivalent`, broad matches are left out.
  [[nodiscard]] static NodePairs confirmed_pairs(const std::vector<MatchDecision>& decisions,
                                                 bool equivalent = false);
  /// Reads the pairs that a file confirms.
  [[nodiscard]] static NodePairs read_pairs(const std::string& path, const Hierarchy& source,
                                            const Hierarchy& target, bool equivalent = false);
};
/// Returns the text that `operator<<` prints: the mapping's `table`.
[[nodiscard]] inline std::string to_text(const HierarchyMapping& x) { return to_text(x.table()); }

/// The accuracy of rankings on held-out data.
struct RankingScores {
  std::int64_t queries = 0;
  double top1 = 0, top5 = 0;
  double mrr = 0;  ///< mean reciprocal rank, within the first ten
};
/// Returns the text that `operator<<` prints.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const RankingScores& scores);

/// The recall of an audit: the fraction of deliberately moved leaves that are among the 2% most
/// suspect nodes.
struct AuditScores {
  std::int64_t moved = 0;
  double far_recall = 0;  ///< for leaves moved to any parent
  /// For leaves moved to a sibling of their parent, if there are any.
  std::optional<double> near_recall{};
};
/// Returns the text that `operator<<` prints.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const AuditScores& scores);

/// Search, placement, auditing and matching by the meaning of a hierarchy's names, synonyms and
/// definitions. The index is immutable, thread-safe and deterministic. Copies share their memory,
/// which is linear in the number of nodes. In a DAG the structure is taken from each node's first
/// parent. Above 12,000 nodes, all queries but `search` compare approximate nearest neighbours
/// instead of all pairs.
///
/// @code
///   const SemanticIndex index(Hierarchy::read("taxonomy.csv"), SentenceEncoder());
///   RankedNodes parents = index.suggest_parents({"Gaming laptops"})[0];
/// @endcode
class SPIRALTORCH_API SemanticIndex {
 public:
  /// Indexes a hierarchy. Without an encoder, texts are compared only by their character n-grams.
  /// Throws `InvalidArgument` if there is a cycle, or if the names have no letters.
  explicit SemanticIndex(Hierarchy hierarchy, std::optional<SentenceEncoder> encoder = {});

  /// Returns for each text up to k nodes with their similarity, which is at most 1. Throws
  /// `InvalidArgument` if a text is blank or k < 1, as do the following queries.
  [[nodiscard]] std::vector<RankedNodes> search(List<std::string> texts, std::int64_t k = 10) const;
  /// Suggests up to k (at most 64) parents for each new name, with scores that sum to 1 over all
  /// candidates. An empty parent name means the top level of a hierarchy with several roots.
  /// `definitions` has a definition for each name, which may be blank. If a name has no definition
  /// and is much longer than the nodes' names, it is read as a name followed by its definition.
  [[nodiscard]] std::vector<RankedNodes> suggest_parents(List<std::string> names,
                                                         std::int64_t k = 5,
                                                         List<std::string> definitions = {}) const;
  /// Returns up to k suspect nodes, and up to k likely duplicates.
  [[nodiscard]] HierarchyAudit audit(std::int64_t k = 20) const;
  /// Finds for each node up to k counterparts in another index with the same encoder. A node
  /// without an equivalent maps to a broader node. `confirmed` pairs are accepted as given, and
  /// guide the matching of their relatives.
  [[nodiscard]] HierarchyMapping match(const SemanticIndex& other, std::int64_t k = 1,
                                       const NodePairs& confirmed = {}) const;
  /// Matches with options. `{.equivalent = true}` gives only exact and close matches, one to one.
  [[nodiscard]] HierarchyMapping match(const SemanticIndex& other,
                                       const MatchOptions& options) const;
  /// Makes `match(other, {})` use the default options, and not k = 0.
  [[nodiscard]] HierarchyMapping match(const SemanticIndex& other,
                                       std::initializer_list<std::monostate> /*empty*/) const {
    return match(other);
  }

  // Estimates of accuracy on this hierarchy. They throw `InvalidArgument` if nothing can be held
  // out.

  /// Scores `search` by using up to 1,000 synonyms and definitions as queries against the names
  /// alone.
  [[nodiscard]] RankingScores evaluate_search(std::uint64_t seed = 0) const;
  /// Suggests parents for a fifth of the leaves, at most 1,000, each hidden in turn. With
  /// `definitions` the queries include the leaves' definitions.
  [[nodiscard]] RankingScores evaluate_suggestions(std::uint64_t seed = 0,
                                                   bool definitions = false) const;
  /// Moves some leaves (1% of the number of nodes) to wrong parents, and measures how many of them
  /// `audit` finds.
  [[nodiscard]] AuditScores evaluate_audit(std::uint64_t seed = 0) const;
  /// Scores `match` by two-fold cross-validation of the confirmed pairs.
  [[nodiscard]] RankingScores evaluate_match(const SemanticIndex& other, const NodePairs& confirmed,
                                             std::uint64_t seed = 0) const;

  [[nodiscard]] const Hierarchy& hierarchy() const& noexcept;
  [[nodiscard]] Hierarchy hierarchy() const&& { return hierarchy(); }
  [[nodiscard]] const std::optional<SentenceEncoder>& encoder() const noexcept SPIRALTORCH_BOUND;
  [[nodiscard]] std::string repr() const;

  /// Saves the hierarchy, the encoded texts, the encoder's name and the parent ranker as
  /// safetensors. It refines the ranker first, unless `suggest_parents` has done so.
  void save(const std::string& path) const;
  /// Reads what `save` wrote, and opens the recorded encoder unless one is given. Throws
  /// `InvalidArgument` if the encoder is a different model, and `FormatError` if the file is
  /// damaged or is not an index.
  [[nodiscard]] static SemanticIndex load(const std::string& path,
                                          std::optional<SentenceEncoder> encoder = {});
  /// Returns the contents of the file that `save` writes.
  [[nodiscard]] std::vector<std::byte> to_bytes() const;
  /// Reads what `to_bytes` returned. The encoder and the exceptions are as for `load`.
  [[nodiscard]] static SemanticIndex from_bytes(std::span<const std::byte> bytes,
                                                std::optional<SentenceEncoder> encoder = {});
  /// Returns whether a file is one that `save` wrote.
  [[nodiscard]] static bool is_saved(const std::string& path);

  /// Trains a parent ranker on the leaves of these indexes, and returns it as JSON, for
  /// tools/train_ranker.py.
  [[nodiscard]] static std::string train_ranker(List<SemanticIndex> indexes);

 private:
  struct State;
  explicit SemanticIndex(std::shared_ptr<const State> state) : state_(std::move(state)) {}
  // Calls `write` with the entries and the metadata of the file, and returns its result.
  template <class Write>
  auto store(const Write& write) const;
  [[nodiscard]] static SemanticIndex read(const char* op, const std::string& path,
                                          SafetensorsFile file,
                                          std::optional<SentenceEncoder> encoder);
  std::shared_ptr<const State> state_;
};

}  // namespace spiraltorch
