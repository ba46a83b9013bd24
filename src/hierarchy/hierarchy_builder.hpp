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
  /// Gives a node a label. A second one is another name of the node.
  void set_label(std::int32_t node, std::string_view label);
  /// Gives a node another label, and makes the former one a synonym.
  void replace_label(std::int32_t node, std::string_view label);
  /// Another name of a node.
  void add_alias(std::int32_t node, std::string_view name) {
    synonyms_.emplace_back(intern_alias(node, name), node);
  }

  /// The label of a node, else its name.
  [[nodiscard]] const std::string& label(std::int32_t node) const;
  [[nodiscard]] bool has_labels() const noexcept { return !labels_.empty(); }
  /// Whether a node's name is an id: see `HierarchyParts::has_id`.
  [[nodiscard]] bool has_id(std::int32_t node) const;
  void set_has_id(std::int32_t node, bool is_id);
  [[nodiscard]] bool has_id_record() const noexcept { return !has_id_.empty(); }
  void clear_id_record() noexcept { has_id_.clear(); }
  /// What `has_id` infers for a node without a record.
  [[nodiscard]] bool is_spelled_as_id(std::int32_t node) const;
  /// The node of a name in any Unicode form, or -1.
  [[nodiscard]] std::int32_t find_id(std::string_view name) const;
  /// The node of a name, a label or an alias, in any Unicode form; kUnknown if there is none, and
  /// kSeveral if it is ambiguous.
  [[nodiscard]] std::int32_t find_any(std::string_view name) const;

  static constexpr std::int32_t kUnknown = -1;
  static constexpr std::int32_t kSeveral = -2;

  /// Labels and other names, and the node that each means (or kSeveral).
  [[nodiscard]] const NameTable& others() const noexcept { return others_; }
  [[nodiscard]] std::int32_t meant(std::int32_t other) const noexcept {
    return meant_[static_cast<std::size_t>(other)];
  }
  /// The other names that are not labels, as their positions in `others` and their nodes.
  [[nodiscard]] const auto& synonyms() const noexcept { return synonyms_; }

  /// By node; the first one of a node counts.
  std::map<std::int32_t, std::string> definitions;
  std::vector<std::pair<std::string, std::int32_t>> related_synonyms;  ///< with their nodes
  std::shared_ptr<const Statements> statements;  ///< see statements.hpp; null without any

 private:
  std::int32_t intern_alias(std::int32_t node, std::string_view name);

  NameTable others_;
  std::vector<std::int32_t> meant_;
  std::vector<std::pair<std::int32_t, std::int32_t>> synonyms_;
  std::vector<std::int32_t> labels_;  // each node's index in others_, or -1; empty without labels
  std::vector<bool> has_id_;          // of the first nodes, or of all
};

/// Places of distinct edges by their two ids. As a rule a child has one: only further ones are
/// hashed (open addressing).
class EdgeTable {
 public:
  /// Place of an edge between these nodes in `edges`, or -1.
  [[nodiscard]] std::int64_t find(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  /// Takes note of the last one of `edges`, which `find` did not find.
  void add_last(const std::vector<Edge>& edges);

 private:
  [[nodiscard]] std::size_t probe(const std::vector<Edge>& edges, std::int32_t child,
                                  std::int32_t parent) const noexcept;
  // Places + 1; 0: none.
  std::vector<std::uint32_t> first_;  // edge of each child
  std::vector<std::uint32_t> slots_;  // of all others
  std::size_t more_ = 0;              // of these
};

/// Collects edges into a Hierarchy: interns names, merges duplicates, drops self-edges.
class HierarchyBuilder {
 public:
  explicit HierarchyBuilder(std::string_view op) : op_(op), names_(std::make_shared<NodeNames>()) {}

  /// What a hierarchy's nodes are called.
  [[nodiscard]] static std::shared_ptr<const NodeNames> names_of(const Hierarchy& hierarchy) {
    return hierarchy.names_ ? hierarchy.names_ : std::make_shared<const NodeNames>();
  }
  /// False for one that was built from edges, or stored in an embedding without its definitions.
  [[nodiscard]] static bool was_read(const Hierarchy& hierarchy) {
    return !hierarchy.report_.read_as.empty();
  }
  /// What the reader reported, without computing the shape.
  [[nodiscard]] static const HierarchyReport& report_of(const Hierarchy& hierarchy) {
    return hierarchy.report_;
  }
  /// Begins with a hierarchy's nodes and with those of its edges that stay.
  template <class Stays>
  void begin_with(const Hierarchy& hierarchy, Stays stays) {
    if (hierarchy.names_) *names_ = *hierarchy.names_;
    out_.report_ = hierarchy.report_;
    out_.edges_.reserve(hierarchy.edges_.size() + 1);
    std::copy_if(hierarchy.edges_.begin(), hierarchy.edges_.end(), std::back_inserter(out_.edges_),
                 stays);
  }
  /// Room for so many nodes and edges in one step.
  void reserve(std::size_t nodes, std::size_t edges);
  std::int32_t node(std::string_view name);
  /// `where` says in messages which edge this is, e.g. "line 7". An empty parent makes a root.
  void edge(std::string_view child, std::string_view parent, double weight, std::string_view where,
            std::int64_t number);
  /// Between known nodes.
  void edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// The same where the caller knows that no such edge was added.
  void distinct_edge(std::int32_t child, std::int32_t parent, double weight = 1.0);
  /// Replaces the edges by some of them. No `edge` may follow.
  void replace_edges(std::vector<Edge> edges) { out_.edges_ = std::move(edges); }
  /// The aliases, definitions, statements and `has_id` of another hierarchy, whose node i is ids[i]
  /// here, or -1.
  void add_further_texts(const HierarchyParts& parts, const std::vector<std::int32_t>& ids);
  /// Adds a warning to the report, from the arguments of `text`.
  void add_warning(const auto&... parts) { out_.report_.warnings.push_back(text(parts...)); }
  /// Adds to the report's count of what was skipped for this reason.
  void add_skipped(std::string_view reason, std::int64_t count);
  /// A node that is given without a parent.
  void root(std::int32_t node) {
    roots_.push_back(node);
    trace_.add_root(node);
  }
  /// Names that a hierarchy had already are taken as they are: older ones may have NULs.
  void trust_names() noexcept { trusted_ = true; }
  /// `empty_input` if nothing was added: no edge, and no node without a parent.
  [[nodiscard]] Hierarchy finish();

  // What was added so far.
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
