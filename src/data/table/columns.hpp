#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "data/table/cell_format.hpp"
#include "data/table/rows.hpp"
#include "spiraltorch/data/table.hpp"

/// What the cells of a table's columns are, found out from its first rows.
namespace spiraltorch::table {

/// Different numbers of a target that can be classes without being asked for.
inline constexpr std::size_t kMostClasses = 20;

/// Different whole numbers of an input that can be a category without being asked for.
inline constexpr std::size_t kMostCodes = 6;

struct FoundColumn {
  std::string name;
  std::size_t place = 0;  ///< of the table's columns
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

/// Names the columns, then finds out what each is. FormatError or `invalid_value` where two
/// readings are as good, with the choice that decides.
[[nodiscard]] FoundTable find_columns(NamedRows& rows, const dataset::Column& target,
                                      const dataset::TableChoices& choices);

}  // namespace spiraltorch::table
