#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// Finds and reads tables of labels, which give names to the ids of another table and hold no
/// parents. The column of ids is the one that matches the most known nodes.
namespace spiraltorch::read {

/// The kinds of name columns, in their order of preference as labels.
enum class LabelKind : std::uint8_t {
  name,
  text,    ///< "title", "description": may describe something else
  further  ///< synonyms
};

/// The columns of a table that hold the nodes' labels.
struct LabelColumns {
  std::size_t id = 0;
  std::size_t label = 0;
  /// The column that gives each name's kind. A name of the kind "scientific name" is the label.
  std::optional<std::size_t> kind{};
  LabelKind naming = LabelKind::name;
  bool repeats_ids = false;
  bool renames_nodes = false;  ///< some node already has another label
  std::size_t skip = 0;        ///< records before the first name
  io::Titles titles{};
  std::string text{};  ///< a description, such as "label 'name' by 'id'"
};

/// Whether a table may only describe nodes: it has a titled id and no title of parents, or it has
/// two untitled columns of ids and names. `layout` is what detection gives for it.
[[nodiscard]] bool may_hold_labels(const io::TableHead& sample,
                                   const std::optional<TableLayout>& layout,
                                   const ReadOptions& options);
/// Finds the columns of ids and labels by matching the known nodes; nullopt if the table holds
/// other attributes. FormatError if no column of ids matches, if several do, or if its numbers seem
/// to identify other things.
[[nodiscard]] std::optional<LabelColumns> find_label_columns(const io::TableHead& sample,
                                                             const HierarchyBuilder& known);
/// Gives nodes their labels and further names. An unknown id with a label becomes a root, such as a
/// group without items. Returns how many further names match no node.
std::int64_t read_labels(io::Table& table, const LabelColumns& columns, HierarchyBuilder& to);

}  // namespace spiraltorch::read
