#include "io/decimal.hpp"

#include <string>

#include "base/shown.hpp"
#include "io/number.hpp"
#include "io/number_cell.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr int kSampledRecords = 100;

}  // namespace

std::optional<double> amount_of(std::string_view text, Decimal decimal) {
  const bool comma = text.find(',') != std::string_view::npos;
  if (!decimal.known && comma && table::read_number(text, ',')) return {};
  return table::read_number(text, decimal.mark);
}

bool looks_like_data(const Table& record) {
  bool some = false;
  bool counted = true;
  for (std::size_t i = 0; i < record.size(); ++i) {
    const std::string_view cell = io::trimmed(record.text(i));
    if (cell.empty()) continue;
    const auto number = io::number_of(cell);
    if (!number) return false;
    some = true;
    const auto position = static_cast<double>(i);
    counted =
        counted && (*number == position || *number == position + 1 || *number == position - 1);
  }
  return some && !counted;
}

Decimal decimal_of(Table& table, std::span<const std::size_t> columns) {
  bool commas = false;
  try {
    for (int i = 0; i < kSampledRecords && table.next(); ++i) {
      for (const std::size_t column : columns) {
        const std::string_view cell = table.text(column);
        if (cell.find_first_of(".,") == std::string_view::npos) continue;
        if (cell.find('.') != std::string_view::npos && io::number_of(cell)) return {'.'};
        const bool by_point = amount_of(cell, {'.'}).has_value();
        const bool by_comma = amount_of(cell, {','}).has_value();
        if (by_point && !by_comma) return {'.'};
        commas = commas || (by_comma && !by_point);
      }
    }
  } catch (const FormatError&) {  // the error is reported when that record is read
  }
  if (commas) return {','};
  return {'.', table.delimiter() == ','};
}

void refuse_number(const Table& table, std::size_t cell, Decimal decimal) {
  const std::string_view got = table.text(cell);
  const auto by_point = amount_of(got, {'.'});
  const auto by_comma = amount_of(got, {','});
  const std::string_view way_out = "from_table also reads text, missing values and dates";
  std::string expected = "a finite decimal number";
  if (by_point && by_comma) {
    expected += text(" (decimal=\".\" reads ", *by_point, ", decimal=\",\" reads ", *by_comma, ")");
  } else if (const auto other = decimal.mark == '.' ? by_comma : by_point) {
    expected += text(" (decimal=\"", decimal.mark == '.' ? ',' : '.', "\" reads ", *other, ")");
  } else if (!io::number_of(got, decimal.mark)) {
    expected += text(" (", way_out, ")");
  }
  table.refuse(text("'", shown(got), "'"), expected, cell);
}

}  // namespace spiraltorch::io
