#include "frames.hpp"

#include <spiraltorch/base/warning.hpp>
#include <utility>
#include <vector>

nb::object frames_function(const char* name) {
  return nb::module_::import_("spiraltorch._frames").attr(name);
}

void warn_of_integer_names(const char* op, const char* what, nb::handle table,
                           std::span<const NamedOrNumbered> columns) {
  std::vector<std::int64_t> positions;
  for (const NamedOrNumbered& column : columns) {
    if (const auto* position = std::get_if<std::int64_t>(&column)) positions.push_back(*position);
  }
  if (positions.empty()) return;
  const nb::object found = frames_function("other_column_named")(table, positions);
  if (found.is_none()) return;
  const auto [position, name] = nb::cast<std::pair<std::int64_t, std::string>>(found);
  st::warn_usage(st::text("[", op, "] ", what, ": got ", position,
                          ", which is read as a position, that of the column named ", name,
                          ". For the column named ", position, ", pass the text \"", position,
                          "\""));
}
