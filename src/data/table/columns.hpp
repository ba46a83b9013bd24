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

/// The most distinct numbers for which a numeric target is inferred to be classes.
inline constexpr std::size_t kMostClasses = 20;

/// The most distinct integers for which an input column is inferred to be categorical.
inline constexpr std::size_t kMostCodes = 6;

struct FoundColumn {
  std::string name;
  std::size_t place = 0;  ///< the column's index in the table
  CellFormat format{};
  std::vector<std::string> examples{};
  std::string why{};
  bool provisional = false;  ///< the kind rests on how few values the first rows have
};

struct FoundTable {
  std::vector<FoundColumn> inputs;  ///< all but target and weight, skipped ones too
  FoundColumn target;
  std::optional<FoundColumn> weight;
  bool positional = false;  ///< the columns have no names but their numbers
};

/// Finds the header, and infers each column's type. An ambiguous column throws FormatError or
/// `invalid_value`, which names the option that decides.
[[nodiscard]] FoundTable find_columns(NamedRows& rows, const dataset::Column& target,
                                      const dataset::TableChoices& choices);

}  // namespace spiraltorch::table
