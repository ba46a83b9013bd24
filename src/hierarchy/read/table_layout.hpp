#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "hierarchy/read/concept_columns.hpp"
#include "hierarchy/read/header.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/table_head.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// The layout of a table: which columns hold children, parents, levels, labels and weights. It is
/// detected once, from the first records, by the ordered table of rules in layout_detector.cpp.
namespace spiraltorch::read {

/// The roles of a table's columns, chosen once from its first records.
struct TableLayout {
  enum class Kind : std::uint8_t {
    pairs,     ///< each record has a child and its parents
    levels,    ///< each record is a path, with a column for each level
    paths,     ///< `child` holds a record's path; with a level of names, that of its parent
    children,  ///< each record has a parent and all its children
    lines,     ///< a name and the number of the record that holds its parent
    codes,     ///< each record is a node whose code extends its parent's
    depth      ///< each record is a node below the last shallower one
  };
  /// The columns of one level: its nodes' ids, and optionally their labels.
  struct Level {
    std::size_t id = 0;
    std::optional<std::size_t> label{};

    bool operator==(const Level&) const = default;
  };

  /// What each file of an export may write in its own way.
  struct Spelling {
    io::PathDialect dialect{};
    std::string missing_level{};
    bool fill_down = false;
    bool restates_root = false;  ///< its depths restart at its first record
  };

  Kind kind = Kind::pairs;
  std::size_t skip = 0;               ///< the number of records before the data
  std::vector<std::string> titles{};  ///< names of the columns, where a record holds them
  std::size_t child = 0;
  std::vector<std::size_t> parents{};
  std::optional<std::size_t> weight{};
  std::optional<std::size_t> relation{};
  std::optional<std::size_t> label{};  ///< the label of the child, or of a path's last node
  std::optional<std::size_t> parent_label{};
  std::optional<std::size_t> alias{};  ///< an alias of that node, by which some parents are given
  std::optional<std::size_t> depth{};  ///< without it, the indent of `child` is the depth
  std::vector<Level> levels{};         ///< from the root down
  std::vector<std::size_t> more_labels{};  ///< further columns that are joined to `label`
  /// The column of explicit names, for nodes that are otherwise identified by their position.
  std::optional<std::size_t> id{};
  std::optional<std::size_t> given_definition{};
  io::PathDialect dialect{};
  std::vector<std::size_t> prefix{};          ///< the levels above the paths, from the root down
  std::vector<std::size_t> other_children{};  ///< not read, but may stand in for an empty `child`

  std::vector<ConceptColumn> concept_columns{};
  std::optional<std::size_t> label_language{}, definition_language{};  ///< columns of tags
  std::string language{};                        ///< the requested language, or empty
  std::optional<std::size_t> record_language{};  ///< the column of each record's language
  bool chooses_label = false;  ///< `label` is one of the preferred labels: the language decides
  bool synonyms = false;       ///< further rows of an id may give it other labels
  bool is_closure = false;     ///< the parents are all ancestors, and `depth` is their distance

  bool has_children = false;      ///< `parents` holds the children of each record instead
  bool is_turned = false;         ///< the edges are reversed after reading
  bool direction_stated = false;  ///< the titles fix which end is the parent, overriding relations
  int relations = 0;              ///< rank of the relations that are read; 0: all
  std::vector<std::string> given_relations{};  ///< relations to read instead, by name
  bool given = false;       ///< the caller named the columns: a bad weight is an error
  bool is_lenient = false;  ///< given by `parents`: missing cells are read as in a detected layout
  bool is_closed = false;   ///< no column after the last level continues a path
  bool every_key = false;   ///< an object without one of the keys is an error, not a root
  bool maybe_header = false;  ///< the first record may be a header; the whole file decides

  bool own_records = false;    ///< every node has a record of its own, so "0" marks roots
  bool among_records = false;  ///< the parents are expected to have records of their own
  bool by_label = false;       ///< parents are written by the label of their record
  bool fill_down = false;      ///< an empty cell on the left repeats the one above
  bool padded = false;         ///< a record's last name is repeated up to the last level

  bool restarts_numbers = false;  ///< a child may have its parent's number by chance
  bool by_position = false;       ///< only the column order identifies the children
  bool by_values = false;         ///< no title supports the layout
  bool is_verbatim = false;     ///< no name is a marker or another spelling: see `match_node_table`
  std::string missing_level{};  ///< a marker such as NA, if it stands for levels that a path lacks
  std::vector<Spelling> spellings{};  ///< by file; empty if all are spelled as this layout says
  std::string reverse_warning{};      ///< what `reverse` did, if it did not reverse the edges

  /// Returns the column of definitions: the given one, or in a layout of pairs a column
  /// "definition" or "description" that has no other role.
  [[nodiscard]] std::optional<std::size_t> definition() const;
  [[nodiscard]] bool has_statements() const {
    return !concept_columns.empty() || label_language || definition_language;
  }
  [[nodiscard]] Header header() const { return {.skip = skip, .titles = titles}; }
  /// Whether a record without a child, or with a bad weight, is an error.
  [[nodiscard]] bool refuses_gaps() const { return given && !is_lenient; }
  /// Whether the columns after the last level continue the path, as in lineages of unequal length.
  [[nodiscard]] bool has_further_levels() const;
  [[nodiscard]] bool uses(std::size_t column) const;
  /// The columns that are not read: "'price'", or "column 2" in a table without titles.
  [[nodiscard]] std::vector<std::string> unused(std::size_t columns) const;
  /// Describes the layout, such as "child 'id', parent 'parent_id', label 'name'".
  [[nodiscard]] std::string text() const;
};

/// Whether two layouts read the same columns in the same way.
[[nodiscard]] bool have_same_roles(const TableLayout& one, const TableLayout& other);

/// The end of the error message for a text that may not be a table at all.
inline constexpr std::string_view kOtherFormat =
    ". If this is no table, pass format= (--format), such as format='outline'";

/// The end of every error message about a table's layout.
inline constexpr std::string_view kOtherLayout =
    ". For any other reading, pass layout= and columns= (--layout, --columns), as \"Tables\" in "
    "docs/input-formats.md shows";

/// Returns a text such as "columns not used: 'price', 'stock'".
[[nodiscard]] std::string describe_unused(std::vector<std::string> columns);

}  // namespace spiraltorch::read
