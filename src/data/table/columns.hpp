#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "data/table/cell_format.hpp"
#include "data/table/rows.hpp"
#include "spiraltorch/data/table.hpp"

/// Type inference for a table's columns, from its first rows.
namespace spiraltorch::table {

/// A numeric target with at most this many distinct values is inferred to hold classes.
inline constexpr std::size_t kMostClasses = 20;

/// An input column with at most this many distinct integers is inferred to be categorical.
inline constexpr std::size_t kMostCodes = 6;

struct FoundColumn {
  std::string name;
  std::size_t place = 0;  ///< the column's index in the table
  CellFormat format{};
  std::vector<std::string> examples{};
  std::string why{};
  /// the kind was inferred from the few distinct values in the first rows
  bool provisional = false;
  bool has_repeated_texts = false;
  /// a declared text may repeat, so that a model may have indicators for it
  bool may_repeat = false;
  bool may_be_amounts = false;  ///< the categories are few integers, which may be codes or amounts
  bool prints_periods = false;  ///< the ordinals of periods are read as pandas prints them
};

struct FoundTable {
  /// all columns except the target and the weight, including skipped ones
  std::vector<FoundColumn> inputs;
  FoundColumn target;
  std::optional<FoundColumn> weight;
  bool positional = false;  ///< the columns are unnamed, and are identified by position
};

/// Finds the header, and infers each column's type. For an ambiguous column it throws FormatError
/// or `invalid_value`, with a message that names the option to set.
[[nodiscard]] FoundTable find_columns(NamedRows& rows, const dataset::Column& target,
                                      const dataset::TableChoices& choices);

}  // namespace spiraltorch::table
