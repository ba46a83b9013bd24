#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/name_table.hpp"
#include "hierarchy/record_trace.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch {

/// The names of a hierarchy's nodes with their labels and aliases. A query may use any of the
/// three, in either Unicode normal form.

class NodeNames : public NameTable {
 public:
  /// Gives a node a label. A second label becomes an alias of the node.
  void set_label(std::int32_t node, std::string_view label);
  /// Gives a node another label, and makes the former one a synonym.
  void replace_label(std::int32_t node, std::string_view label);
  /// Adds an alternative name for a node.
  void add_alias(std::int32_t node, std::string_view name) {
    synonyms_.emplace_back(intern_alias(node, name), node);
  }

  /// Returns a node's label, or its name if it has no label.
  [[nodiscard]] const std::string& label(std::int32_t node) const;
  [[nodiscard]] bool has_labels() const noexcept { return !labels_.empty(); }
  /// Whether a node's name is an id: see `HierarchyParts::has_id`.
  [[nodiscard]] bool has_id(std::int32_t node) const;
  void set_has_id(std::int32_t node, bool is_id);
  [[nodiscard]] bool has_id_record() const noexcept { return !has_id_.empty(); }
  void clear_id_record() noexcept { has_id_.clear(); }
  /// Infers from the spelling whether a name is an id. `has_id` uses this if nothing was recorded.
  [[nodiscard]] bool is_spelled_as_id(std::int32_t node) const;
  /// Returns the node with this name in any Unicode normal form, or -1.
  [[nodiscard]] std::int32_t find_id(std::string_view name) const;
  /// Returns the node with this name, label or alias, in any Unicode normal form. Returns kUnknown
  /// if there is none, and kSeveral if there are several.
  [[nodiscard]] std::int32_t find_any(std::string_view name) const;

  static constexpr std::int32_t kUnknown = -1;
  static constexpr std::int32_t kSeveral = -2;

  /// The labels and aliases, and the node that each refers to (or kSeveral).
  [[nodiscard]] const NameTable& others() const noexcept { return others_; }
  [[nodiscard]] std::int32_t meant(std::int32_t other) const noexcept {
    return meant_[static_cast<std::size_t>(other)];
  }
  /// The aliases that are not labels, as pairs of a position in `others` and a node.
  [[nodiscard]] const auto& synonyms() const noexcept { return synonyms_; }

  /// The definitions by node. Only a node's first definition is kept.
  std::map<std::int32_t, std::string> definitions;
  std::vector<std::pair<std::string, std::int32_t>> related_synonyms;  ///< with their nodes
  std::shared_ptr<const Statements> statements;  ///< see statements.hpp; null if there are none

 private:
  std::int32_t intern_alias(std::int32_t node, std::string_view name);

  NameTable others_;
  std::vector<std::int32_t> meant_;
  std::vector<std::pair<std::int32_t, std::int32_t>> synonyms_;
  std::vector<std::int32_t> labels_;  // each node's index in others_, or -1; empty without labels
  std::vector<bool> has_id_;          // by node; may cover only the first nodes
};

/// Finds an edge's index from its two node ids. A child usually has one edge, so only its further
/// edges are hashed (open addressing).
class EdgeTable {
 public:
  /// Returns the index in `edges` of the edge between these nodes, or -1.
  [[nodiscard]] std::int64_t find(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  /// Indexes the last element of `edges`, which must not be in the table yet.
  void add_last(const std::vector<Edge>& edges);

 private:
  [[nodiscard]] std::size_t probe(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  // Both vectors hold edge indices plus 1, with 0 for an empty slot.
  std::vector<std::uint32_t> first_;  // each child's first edge
  std::vector<std::uint32_t> slots_;  // hash table of all other edges
  std::size_t more_ = 0;              // the number of edges in `slots_`
};

/// Collects edges into a Hierarchy: interns names, merges duplicates, drops self-edges.
class HierarchyBuilder {
 public:
  explicit HierarchyBuilder(std::string_view op) : op_(op), names_(std::make_shared<NodeNames>()) {}

  /// Whether the input gives weights. Only then does a repeated edge add to its first occurrence.
  bool has_weights = false;

  /// Returns a hierarchy's table of node names.
  [[nodiscard]] static std::shared_ptr<const NodeNames> names_of(const Hierarchy& hierarchy) {
    return hierarchy.names_ ? hierarchy.names_ : std::make_shared<const NodeNames>();
  }
  /// Returns false if a hierarchy was built from edges, or stored in an embedding without its
  /// definitions.
  [[nodiscard]] static bool was_read(const Hierarchy& hierarchy) {
    return !hierarchy.report_.read_as.empty();
  }
  /// Returns the reader's report, without computing the hierarchy's shape.
  [[nodiscard]] static const HierarchyReport& report_of(const Hierarchy& hierarchy) {
    return hierarchy.report_;
  }
  /// Starts from a hierarchy's nodes, and from the edges for which `stays` returns true.
  template <class Stays>
  void begin_with(const Hierarchy& hierarchy, Stays stays) {
    if (hierarchy.names_) *names_ = *hierarchy.names_;
    out_.report_ = hierarchy.report_;
    out_.edges_.reserve(hierarchy.edges_.size() + 1);
    std::copy_if(hierarchy.edges_.begin(), hierarchy.edges_.end(), std::back_inserter(out_.edges_),
                 stays);
  }
  /// Reserves capacity for this many nodes and edges.
  void reserve(std::size_t nodes, std::size_t edges);
  std::int32_t node(std::string_view name);
  /// Adds an edge, or a root if the parent is empty. `where` locates it in messages, e.g. "line 7".
  void edge(std::string_view child, std::string_view parent, double weight, std::string_view where,
            std::int64_t number);
  /// Adds an edge between existing nodes.
  void edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// Adds an edge between existing nodes, which the caller knows is not a duplicate.
  void distinct_edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// Replaces the edges by a subset of them. `edge` must not be called afterwards.
  void replace_edges(std::vector<Edge> edges) { out_.edges_ = std::move(edges); }
  /// Copies the aliases, definitions, statements and `has_id` of another hierarchy. Its node i is
  /// node ids[i] here, or is absent if that is -1.
  void add_further_texts(const HierarchyParts& parts, const std::vector<std::int32_t>& ids);
  /// Adds a warning to the report, from the arguments of `text`.
  void add_warning(const auto&... parts) { out_.report_.warnings.push_back(text(parts...)); }
  /// Adds to the report's count of what was skipped for this reason.
  void add_skipped(std::string_view reason, std::int64_t count);
  /// Marks a node that is given without a parent.
  void root(std::int32_t node) {
    roots_.push_back(node);
    trace_.add_root(node);
  }
  /// Accepts names without validation, for those of an existing hierarchy: older ones may have
  /// NULs.
  void trust_names() noexcept { trusted_ = true; }
  /// Returns the hierarchy. Throws `empty_input` if neither an edge nor a root was added.
  [[nodiscard]] Hierarchy finish();

  // These accessors return what has been added so far.
  [[nodiscard]] NodeNames& names() noexcept { return *names_; }
  [[nodiscard]] const NodeNames& names() const noexcept { return *names_; }
  [[nodiscard]] const std::vector<Edge>& edges() const noexcept { return out_.edges_; }
  [[nodiscard]] const std::vector<std::int32_t>& roots() const noexcept { return roots_; }
  [[nodiscard]] HierarchyReport& report() noexcept { return out_.report_; }
  [[nodiscard]] RecordTrace& trace() noexcept { return trace_; }
  [[nodiscard]] const RecordTrace& trace() const noexcept { return trace_; }
  [[nodiscard]] std::string_view op() const noexcept { return op_; }

 private:
  std::string_view op_;
  Hierarchy out_;
  std::shared_ptr<NodeNames> names_;
  EdgeTable seen_;
  std::vector<std::int32_t> roots_;
  RecordTrace trace_;
  bool trusted_ = false;
};

}  // namespace spiraltorch
