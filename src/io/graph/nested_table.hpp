// The base class for formats that nest nodes, such as JSON and XML trees. A subclass reports each
// node with its parent, id and name. After the whole file, this class decides whether ids identify
// the nodes, resolves references, and yields the records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "io/graph/graph_table.hpp"

namespace spiraltorch::io {

class NestedTable : public GraphTable {
 public:
  [[nodiscard]] Names node_names() const noexcept final { return names_; }
  [[nodiscard]] std::string warning() const final { return warning_; }
  [[nodiscard]] ChildKeys child_keys() const final;

 protected:
  static constexpr std::int32_t kNoNode = -1;

  using GraphTable::GraphTable;

  /// Parses the whole file and reports its nodes.
  virtual void read_nodes() = 0;

  /// Adds a child of `parent`, or a root, at the current line.
  std::int32_t begin_node(std::int32_t parent);
  /// Adds a child that is given by name only. It may refer to a root that is defined elsewhere.
  void refer(std::int32_t parent, std::string_view text);
  /// Removes the last node, which must have no children.
  void drop_node() {
    nodes_.pop_back();
    further_texts_.erase(nodes_.size());
  }
  /// Notes a named record in a node, which was left out.
  void note_record(std::int32_t node, const std::string& key) { holders_[key].push_back(node); }
  /// Stores an additional text for a node, if its key is selected.
  void set_cell(std::int32_t node, std::string_view key, std::string_view text) {
    if (is_text_key(key)) further_texts_[static_cast<std::size_t>(node)].emplace_back(key, text);
  }
  /// Proposes an id or a name for a node. The candidate with the lowest rank is kept, or the first
  /// of equal rank.
  void set_id(std::int32_t node, std::string_view text, std::size_t rank) {
    set_text(nodes_[static_cast<std::size_t>(node)].id, text, rank);
  }
  void set_name(std::int32_t node, std::string_view text, std::size_t rank) {
    set_text(nodes_[static_cast<std::size_t>(node)].name, text, rank);
  }

  /// Whether the children of an unnamed node move up to its parent. If false, an unnamed node with
  /// children is an error.
  bool skips_unnamed_ = false;
  std::set<std::string> child_keys_;  ///< the keys or elements that gave nodes
  bool needs_ids_ = false;            ///< whether the user gave the key of the ids
  std::string id_key_;                ///< the key that the ids came from, for messages

 private:
  struct Text {
    std::uint64_t begin = 0;  // offset in texts_
    std::uint32_t size = 0;   // 0 if there is no text
    std::uint32_t rank = 0;
  };
  struct Node {
    std::int32_t parent = kNoNode;
    bool has_children = false;
    bool is_reference = false;  // whether it was added by `refer`
    std::int64_t line = 0;
    Text id;
    Text name;
  };
  using Texts = std::unordered_set<std::string_view>;
  bool read() final;
  void set_text(Text& of, std::string_view text, std::size_t rank);
  [[nodiscard]] std::string_view text(const Text& of) const {
    return std::string_view(texts_).substr(of.begin, of.size);
  }
  [[nodiscard]] static bool is_nameless(const Node& node) {
    return node.id.size == 0 && node.name.size == 0;
  }
  [[nodiscard]] bool same_as_parent(const Node& node) const;
  [[nodiscard]] bool ids_name_nodes() const;
  void check_given_ids();
  void warn_of_recurring_ids();
  void check_names();
  [[nodiscard]] bool names_root(const Node& node, const Texts& ids, const Texts& names) const;
  void resolve_references();
  void add_record(std::size_t i);

  std::string texts_, warning_;
  std::map<std::string, std::vector<std::int32_t>> holders_;  // of named records, by their key
  std::unordered_map<std::size_t, std::vector<std::pair<std::string, std::string>>> further_texts_;
  std::vector<Node> nodes_;  // each parent precedes its children
  std::size_t next_ = 0;     // the next node to yield
  Names names_ = Names::labels;
  bool is_parsed_ = false;
  bool has_references_ = false;  // whether children refer to roots by name
};

}  // namespace spiraltorch::io
