// The row readers, which turn a table's records into nodes and edges, one for each kind of layout.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/rdf_statements.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/read/tree_names.hpp"
#include "hierarchy/readers.hpp"

namespace spiraltorch::read {

/// The numbers of skipped records and cells, by reason. Records that are unused for any other
/// reason are counted by `RecordTrace`.
struct LeftOut {
  std::int64_t headers = 0;    ///< repeated headers within the data
  std::int64_t titles = 0;     ///< a title above a column of paths
  std::int64_t relations = 0;  ///< records with a relation that is not read
  std::int64_t weights = 0;    ///< invalid weights; their edges are still read
  std::int64_t levels = 0;     ///< cells such as NA, which mark a missing level
};

/// The base of the row readers: it checks the records' width and skips repeated headers.
class Rows {
 public:
  Rows(const io::Table& table, const TableLayout& layout, std::string_view op);

  [[nodiscard]] HierarchyBuilder& builder() noexcept { return builder_; }
  [[nodiscard]] const LeftOut& left_out() const noexcept { return left_out_; }

  std::optional<std::size_t> file_index;     ///< of the current record, if an export has several
  std::optional<std::size_t> amount_column;  ///< by which totals are recognised

 protected:
  /// Throws FormatError for a record that is wider or narrower than the first. A root may omit its
  /// last, empty cell.
  void check_width(const io::Table& record) {
    if (record.size() == width_ || !text_) return;
    other_width(record);
  }
  [[nodiscard]] bool repeats_header(const io::Table& record) const;
  /// Checks the width. Returns false for a repeated header, and counts it.
  [[nodiscard]] bool is_data(const io::Table& record);
  /// The record's label, valid until the next call; empty without one.
  [[nodiscard]] std::string_view label(const io::Table& record);
  [[nodiscard]] std::string_view definition(const io::Table& record) const;
  /// How the current record's file is written.
  [[nodiscard]] const TableLayout::Spelling& spelling() const {
    return file_index && !layout_.spellings.empty() ? layout_.spellings[*file_index] : spelling_;
  }
  /// Refuses a second label for `node` in one language. With the option `synonyms`, it returns
  /// true instead.
  bool check_label(const io::Table& record, std::int32_t node, std::string_view id,
                   std::string_view label) {
    return compare_label(labelled_, record, node, id, label);
  }
  /// Refuses a parent's label that differs from the one in an earlier row of that language.
  void check_parent_label(const io::Table& record, std::int32_t parent, std::string_view label);
  void add_amount(std::int32_t node, const io::Table& record);
  /// Attributes the next edges and roots to one more record.
  void begin_record() noexcept { builder_.trace().source = RecordTrace::Source::new_record; }
  /// Reads the record's concept columns.
  void take_statements(std::int32_t node, const io::Table& record);
  /// Passes the statements to the builder, in which node i is `ids[i]`, or i if `ids` is empty.
  void finish_statements(const std::vector<std::int32_t>& ids = {});

  const TableLayout& layout_;
  std::optional<std::size_t> definition_;
  CellNames names_;
  bool text_;
  std::size_t width_ = 0;  // the number of cells in the first record
  HierarchyBuilder builder_;
  LeftOut left_out_;
  Statements statements_;
  std::vector<double> amounts_;  // by node; see `RecordTrace`

 private:
  struct LabelledRow {      // a node's first row with a label
    std::size_t begin = 0;  // of its label in `labels_`
    std::uint32_t size = 0, part = 0;
  };

  bool compare_label(std::vector<LabelledRow>& rows, const io::Table& record, std::int32_t node,
                     std::string_view id, std::string_view label);
  void other_width(const io::Table& record);
  TableLayout::Spelling spelling_;
  std::vector<LabelledRow> labelled_, labelled_parents_;
  NameTable translations_;  // the nodes with their languages, if records have one
  std::string labels_, joined_label_;
};

/// The base of the row readers whose nodes are identified by their position in a tree.
class TreeRows : public Rows {
 public:
  using Rows::Rows;
  /// Names each node by its id, or by as much of its path as makes it unique.
  [[nodiscard]] HierarchyBuilder finish();

 protected:
  /// Gives a node the id, the alias and the definition of its record.
  void describe(std::int32_t node, const io::Table& record);

  TreeNames nodes_;
  std::int32_t top_ = TreeNames::kNoParent;  // the node of the path "/", if any record has it
  std::vector<Edge> further_edges_;          // edges to additional parents
  std::vector<std::pair<std::int32_t, std::string>> aliases_, definitions_;
};

/// Reads the layouts `pairs`, `children` and `lines`, in which a record names a node and its
/// relatives.
class PairRows : public Rows {
 public:
  PairRows(const io::Table& table, const TableLayout& layout, std::string_view op)
      : Rows(table, layout, op) {
    builder_.has_weights = layout.weight || layout.is_closure;
    if (layout.skip > 0 && layout.child < layout.titles.size()) {
      title_ = layout.titles[layout.child];
    }
  }
  void take(const io::Table& record);
  [[nodiscard]] HierarchyBuilder finish();

 private:
  // The hashes of a node's latest non-empty cells, or 0.
  struct RecordHashes {
    std::size_t parent = 0, texts = 0;
  };

  void check_keys(const io::Table& record) const;
  [[noreturn]] void refuse_nameless(const io::Table& record) const;
  void note_other_children(const io::Table& record);
  [[nodiscard]] std::string describe_other_children() const;
  void without_child(const io::Table& record);
  void edges(const io::Table& record, std::int32_t child);
  [[nodiscard]] std::vector<std::string> listed(const io::Table& record, std::size_t column);
  void family(const io::Table& record);
  void line(const io::Table& record);
  [[nodiscard]] double weight(const io::Table& record);
  [[nodiscard]] bool take_relation(const io::Table& record);
  void describe(std::int32_t node, const io::Table& record);
  void check_texts(std::int32_t node, const io::Table& record);
  void set_label(std::int32_t node, std::string_view label);

  std::string title_;            // the child column's title, if a record holds it
  std::string relation_ = "\n";  // the previous record's relation
  bool is_selected_ = true;      // whether edges of `relation_` are read
  bool inverse_ = false;
  std::vector<std::int32_t> lines_;     // node of each record
  std::vector<RecordHashes> hashes_;    // by node
  std::vector<std::string> untagged_;   // the records whose label lacks a language
  std::int64_t displaced_ = 0;          // records whose child is in another column
  std::set<std::size_t> displaced_to_;  // the columns that hold those children
};

/// Reads a path from each record: from a column of paths, and from one column for each level. Equal
/// names under different parents are different nodes.
class LevelRows : public TreeRows {
 public:
  using TreeRows::TreeRows;
  void take(const io::Table& record);

 private:
  [[nodiscard]] std::int32_t follow_path(const io::Table& record);
  [[nodiscard]] std::int32_t follow_levels(const io::Table& record);
  [[nodiscard]] std::int32_t follow_parent_path(std::string_view name);
  [[nodiscard]] std::size_t count_levels(const io::Table& record) const;
  [[nodiscard]] std::string_view level_name(const io::Table& record, std::size_t level);
  [[nodiscard]] bool is_marker(const io::Table& record, std::size_t level, std::string_view name);

  std::vector<std::string> above_;  // the previous record's cells, to fill down
  io::TextLines path_, name_parts_;
  // The nodes whose names contain the separator, by their parent and the parts of their name.
  std::map<std::pair<std::int32_t, std::string>, std::int32_t> split_names_;
  std::size_t most_parts_ = 0;  // the most parts of a name in `split_names_`
  bool has_split_name_ = false;
  bool is_title_ = layout_.dialect.titled;
};

/// Reads records of a code and its title. The parents are found when all codes are known.
class CodeRows : public Rows {
 public:
  using Rows::Rows;
  void take(const io::Table& record);
  [[nodiscard]] HierarchyBuilder finish();
};

/// Reads one node from each record. Its parent is the last node of a lesser depth.
class DepthRows : public TreeRows {
 public:
  using TreeRows::TreeRows;
  void take(const io::Table& record);

 private:
  std::int32_t node(std::int32_t parent, std::string_view id, std::string_view title);

  std::vector<std::pair<std::size_t, std::int32_t>> open_;  // depth and node, from a root down
  NameTable items_;                                         // ids with their labels
  std::vector<std::int32_t> item_nodes_;
  NameTable places_;  // ids with their parents
  std::optional<std::size_t> last_part_;
};

/// Reads the records of `sample` and then those of `rest`, which may be `sample` itself. The report
/// has everything but the options and the general warnings.
[[nodiscard]] HierarchyBuilder read_rows(io::TableHead& sample, io::Table& rest,
                                         const TableLayout& layout);

/// Derives the top concepts of a table's schemes from its edges, and warns of concepts that are in
/// no scheme.
void complete_schemes(const TableLayout& layout, HierarchyBuilder& builder);
/// The cells of a node in JSON or GraphML, by their keys.
using NodeCells = std::map<std::string, std::string, std::less<>>;
/// Reads the nodes' cells as if their keys were the column titles of a table.
void add_node_cells(const std::map<std::int32_t, NodeCells>& cells, NodeNames& names);
/// Gives the nodes of a table that was read the labels, synonyms and definitions of its statements.
void show_table_texts(const io::TableHead& sample, const TableLayout& layout, NodeNames& names);

/// Splits a line such as "111 Crop production" into its code and title.
[[nodiscard]] std::pair<std::string_view, std::string_view> split_code(std::string_view cell);
/// The depth in a cell: 2 for "2", "..2" and "Tier 2".
[[nodiscard]] std::optional<std::size_t> depth_of(std::string_view cell);
/// The bytes of white space before a cell's text.
[[nodiscard]] std::size_t indent_of(std::string_view cell);

}  // namespace spiraltorch::read
