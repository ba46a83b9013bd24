#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/name_table.hpp"

/// The names of a hierarchy's nodes with their labels and aliases. A query may use any of the
/// three, in either Unicode normal form.
namespace spiraltorch {

/// What a hierarchy's nodes are called: a name each, perhaps a label beside it, and the names of
/// nodes that were merged into others.
class NodeNames : public NameTable {
 public:
  /// Gives a node a label. A second one is another name of the node.
  void set_label(std::int32_t node, std::string_view label);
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

 private:
  std::int32_t intern_alias(std::int32_t node, std::string_view name);

  NameTable others_;
  std::vector<std::int32_t> meant_;
  std::vector<std::pair<std::int32_t, std::int32_t>> synonyms_;
  std::vector<std::int32_t> labels_;  // each node's index in others_, or -1; empty without labels
  std::vector<bool> has_id_;          // of the first nodes, or of all
};

}  // namespace spiraltorch
