#include "io/table.hpp"

#include "base/shown.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

Table::~Table() = default;

std::string Table::where(std::optional<std::size_t> cell) const {
  std::string out = spiraltorch::text(path_, path_.empty() ? "" : ", ", "line ", place().line);
  if (!cell) return record().empty() ? out : spiraltorch::text(out, ", '", shown(record()), "'");
  if (*cell < names_.size()) return spiraltorch::text(out, ", column '", shown(names_[*cell]), "'");
  return spiraltorch::text(out, ", column ", *cell + 1);
}

void Table::refuse(std::string_view got, std::string_view expected,
                   std::optional<std::size_t> cell) const {
  refuse(code_, got, expected, cell);
}

void Table::refuse(Errc code, std::string_view got, std::string_view expected,
                   std::optional<std::size_t> cell) const {
  throw FormatError(op_, spiraltorch::text(where(cell), ": got ", got, ", expected ", expected),
                    code);
}

void Table::fail_file(std::string_view message) const {
  throw FormatError(op_, spiraltorch::text(path_, path_.empty() ? "" : ": ", message), code_);
}

}  // namespace spiraltorch::io
