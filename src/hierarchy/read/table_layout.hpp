#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/table_head.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// The layout of a table: which columns hold children, parents, levels, labels and weights. It is
/// detected once, from the first records, by the ordered table of rules in layout_detector.cpp.
namespace spiraltorch::read {

/// Which columns of a table say what: chosen once, from its first records.
struct TableLayout {
  enum class Kind : std::uint8_t {
    pairs,     ///< a child and its parents a record
    levels,    ///< a path from a root down a record, one column a level
    children,  ///< a parent and all its children a record
    lines,     ///< a name and the number of the record that holds its parent
    codes,     ///< a node a record, whose code begins with that of its parent
    depth      ///< a node a record, below the last one of a lesser depth or indent
  };
  /// One column a level: what tells its nodes apart, and what they are called.
  struct Level {
    std::size_t id = 0;
    std::optional<std::size_t> label{};
  };

  Kind kind = Kind::pairs;
  std::size_t skip = 0;               ///< records before the first of the hierarchy
  std::vector<std::string> titles{};  ///< names of the columns, where a record holds them
  std::size_t child = 0;
  std::vector<std::size_t> parents{};
  std::optional<std::size_t> weight{};
  std::optional<std::size_t> relation{};
  std::optional<std::size_t> label{};  ///< of the child, or of the last node of a path
  std::optional<std::size_t> parent_label{};
  std::optional<std::size_t> alias{};  ///< another name of that node, which some parents have
  std::optional<std::size_t> depth{};  ///< without it, the indent of `child` is the depth
  std::vector<Level> levels{};         ///< from the root down

  bool direction_stated = false;  ///< titles say which name is the parent, whatever relations say
  int relations = 0;              ///< rank of the relations that are read; 0: all
  std::vector<std::string> given_relations{};  ///< relations to read instead, by name
  bool given = false;           ///< the caller named the columns: a bad weight is an error
  bool every_key = false;       ///< an object without one of the keys is an error, not a root
  bool maybe_header = false;    ///< the first record may be one: the whole file decides
  bool doubted_header = false;  ///< the first record was taken for one, though written like others
  bool own_records = false;     ///< every node has a record of its own, so "0" marks roots
  bool among_records =
      false;               ///< a column of parents beside records: some of these are the parents
  bool by_label = false;   ///< parents are written by the label of their record
  bool fill_down = false;  ///< an empty cell on the left repeats the one above
  bool padded = false;     ///< a record's last name is repeated up to the last level

  bool by_position = false;  ///< only their order says which column has the children

  /// The column "definition" or "description" beside pairs, unless it has another role.
  [[nodiscard]] std::optional<std::size_t> definition() const;
  /// Whether a column is read, by a layout of levels, codes or depths.
  [[nodiscard]] bool uses(std::size_t column) const;
  /// "child 'id', parent 'parent_id', label 'name'".
  [[nodiscard]] std::string text() const;
};

}  // namespace spiraltorch::read
