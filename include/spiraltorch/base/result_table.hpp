// Results as tables, from which their CSV files and data frames are made.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/print.hpp"

namespace spiraltorch {

/// A table with typed columns, whose rows are computed on demand. It stays valid after its source
/// is destroyed.
struct ResultTable {
  enum class Type : std::uint8_t { text, integer, number, boolean };
  struct Column {
    std::string name;
    Type type = Type::text;
  };
  /// The value of a cell. An empty string is a missing value, in a column of any type.
  using Cell = std::variant<std::string_view, std::int64_t, double, bool>;
  using Row = std::vector<Cell>;
  using Visitor = std::function<void(const Row&)>;

  std::vector<Column> columns;
  /// Calls a function with each row. The row's strings are valid only during that call.
  std::function<void(const Visitor&)> for_each_row{};
};

/// Returns the text that `operator<<` prints: the header and all rows, with tabs between the cells.
/// Control characters in cells are escaped, and tabs become spaces.
[[nodiscard]] SPIRALTORCH_API std::string to_text(const ResultTable& table);

}  // namespace spiraltorch
