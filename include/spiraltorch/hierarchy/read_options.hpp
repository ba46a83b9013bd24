// Options of reading a hierarchy from a file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// Options of `Hierarchy::read`. What is not given is detected from the content;
/// docs/input-formats.md has the rules.
struct ReadOptions {
  using Column = std::variant<std::int64_t, std::string>;  ///< by number (from 0) or name

  /// The columns of child, parent and optionally weight, by index (from 0) or name. If the third
  /// column holds no numbers, or more than three are given, the columns are read as levels from the
  /// root down.
  std::vector<std::variant<std::int64_t, std::string>> columns{};
  std::optional<bool> header{};           ///< whether the first record names the columns
  std::optional<char> delimiter{};        ///< the character that separates cells
  std::optional<std::string> encoding{};  ///< "utf-16", "windows-1252", …; by default UTF-8
  bool reverse = false;                   ///< the first column is the parent
  /// The relations whose edges are read, such as "part_of". The default is the first of "is a",
  /// "part of" and "depends on" that the file has.
  std::vector<std::string> relations{};
  /// The file format, such as "csv", "json", "outline" or "newick". By default it is detected from
  /// a known extension, or else from the content.
  std::optional<std::string> format{};
  /// The sheet of a workbook or the file of an archive; by default the first one with a table.
  std::optional<std::string> part{};
  /// Whether Newick's branch lengths are read as edge weights; by default they are ignored. A
  /// branch without a length gets the weight 1. A branch of length 0 gets 1e-307, which adds
  /// nothing to a path's length.
  bool lengths = false;
  /// How a table holds the hierarchy: "edges", "levels", "paths", "parent_paths", "codes", "depth",
  /// "indented", "stairs", "children", "triples", "parent_rows", "closure" or "prefixed_paths".
  /// `columns` then names that layout's columns. Several files may also be "file_levels" or
  /// "file_trees".
  std::optional<std::string> layout{};
  /// For each level of `columns` that holds codes, the column of its labels.
  std::vector<std::optional<Column>> level_labels{};
  /// The column, or the key in nested JSON, of each record's id. The ids become the nodes' names.
  std::optional<Column> id{};
  /// The column or key of each record's label. Several are joined by spaces.
  std::vector<Column> label{};
  bool no_label = false;               ///< reads no column of labels, even if one is detected
  std::optional<Column> definition{};  ///< the column of each record's definition
  /// The keys of the children in nested JSON or YAML, or the elements of XML that are nodes.
  std::vector<std::string> children{};
  /// The language of the labels and definitions, such as "de"; by default English.
  std::optional<std::string> language{};
  std::optional<char> quotechar{};  ///< the character that encloses cells; by default detected
  /// The columns of parents, such as "mum" and "dad", in the layouts "edges" and "triples".
  /// `columns` then omits the parent. Without `columns`, the children are read from the column
  /// `id`, or else from the column whose values the parent cells refer to.
  std::vector<Column> parents{};
  /// For CSV and TSV, strips the apostrophes that `WriteOptions::guard_formulas` adds.
  bool guard_formulas = true;
  /// Whether further rows of an id may give it other labels, which become its synonyms.
  bool synonyms = false;

  /// Returns the options that are set, as a JSON object of Python's keyword arguments.
  [[nodiscard]] SPIRALTORCH_API std::string json() const;
  /// Parses what `json` returned. Throws `InvalidArgument` if the text is anything else.
  [[nodiscard]] SPIRALTORCH_API static ReadOptions from_json(std::string_view json);
};

/// How `Hierarchy::from_csv` reads a file whose columns are given.
struct CsvOptions {
  std::optional<char> delimiter{};  ///< by default detected from the first lines
  /// Whether there is a header. By default there is if the first line has words like "child".
  std::optional<bool> header{};
  std::pair<int, int> columns{0, 1};  ///< child and parent
  std::optional<int> weight{};        ///< column of weights
  std::string comment = "#";          ///< the prefix of lines to skip; if empty, none is skipped
};

}  // namespace spiraltorch
