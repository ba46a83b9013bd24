#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/name_table.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "io/graph/graph_table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Builds a hierarchy from a format with explicit nodes and edges, such as an ontology, an outline
/// or DOT. It selects the relations, orients the edges from child to parent, and names the nodes.
namespace spiraltorch::read {

/// Collects the nodes and edges of a format that distinguishes them explicitly.
class GraphRows {
 public:
  explicit GraphRows(std::string_view op) : builder_(op) {}

  void take(const io::GraphTable& record);
  /// Chooses relations, finds out which end of an edge is the parent, and names the nodes. `table`
  /// has been read whole.
  [[nodiscard]] HierarchyBuilder finish(const io::GraphTable& table, const ReadOptions& options);
  /// How it was read: "an ontology, relation is_a".
  [[nodiscard]] const std::string& read_as() const noexcept { return read_as_; }

 private:
  struct Node {
    std::int32_t label = -1;         // an index into texts_
    std::int32_t second_label = -1;  // a further label, if the first one is the node's name
    bool exists = false;             // there is such a node
    bool removed = false;
  };
  struct GraphEdge {
    std::int32_t child;
    std::int32_t parent;
    std::int32_t relation;  // in relations_, or -1
    double weight;
    bool oriented = false;  // the relation has determined which end is the parent
  };
  std::int32_t node(std::string_view key);

  void filter_relations(const io::GraphTable& table, const std::vector<std::string>& given);
  [[nodiscard]] std::vector<bool> select_given_relations(
      const io::GraphTable& table, const std::vector<std::string>& given) const;
  [[nodiscard]] std::vector<bool> select_default_relations(const io::GraphTable& table) const;
  [[nodiscard]] std::string describe_relations() const;
  void orient_edges(const io::GraphTable& table, bool reverse);
  [[nodiscard]] std::string describe_edge() const;
  [[nodiscard]] bool orient_from_roots(const std::vector<std::int32_t>& parents);
  void name_by_keys();
  void name_by_labels(io::GraphTable::Names names);

  HierarchyBuilder builder_;
  NameTable keys_;
  std::vector<Node> nodes_;  // indexed like the keys
  NameTable texts_;
  std::vector<GraphEdge> links_;
  NameTable relations_;
  std::vector<std::int64_t> uses_;  // edges of each relation
  std::vector<std::pair<std::int32_t, std::int32_t>> synonyms_;
  std::vector<std::pair<std::int32_t, std::string>> definitions_, related_;
  std::string read_as_;
};

}  // namespace spiraltorch::read
