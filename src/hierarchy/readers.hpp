#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/lines.hpp"
#include "io/table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// The readers of hierarchies, from any source of bytes.
namespace spiraltorch {

/// Where child, parent and weight stand, as a caller says: taken as they are.
struct GivenColumns {
  ArrowEdgeColumn child;
  ArrowEdgeColumn parent;
  std::optional<ArrowEdgeColumn> weight{};
  std::optional<bool> header{};
  bool every_key = false;  ///< a record without one of these names is an error, not a root
};

/// What messages say of a table.
struct TableOrigin {
  const char* op;  ///< a literal
  std::string path{};
  Errc code = Errc::invalid_value;  ///< of FormatErrors
};

/// Reads a table whose columns are looked for.
[[nodiscard]] Hierarchy read_table(const TableOrigin& origin, io::Table& table,
                                   const ReadOptions& options = {});
[[nodiscard]] Hierarchy read_table(const TableOrigin& origin, io::Table& table,
                                   const GivenColumns& columns);
/// Whether `columns` or `parents` is given.
[[nodiscard]] bool names_columns(const ReadOptions& options);
/// The options as Python's keyword arguments: "layout='codes', columns=['code']".
[[nodiscard]] std::string python_arguments(const ReadOptions& options);
/// The parts of `Hierarchy::summary`, with the options as `spell` prints them.
[[nodiscard]] std::vector<std::string> summary_parts(const Hierarchy& h,
                                                     std::string (*spell)(const ReadOptions&));

/// WordNet's data.noun and index.noun.
[[nodiscard]] Hierarchy read_wordnet(io::LineReader data, io::LineReader index);

}  // namespace spiraltorch
