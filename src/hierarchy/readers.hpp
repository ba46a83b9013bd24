#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/lines.hpp"
#include "io/table.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

/// The readers of hierarchies, from any source of bytes.
namespace spiraltorch {

/// The columns of child, parent and weight that a caller specifies. They are used without
/// detection.
struct GivenColumns {
  ArrowEdgeColumn child;
  ArrowEdgeColumn parent;
  std::optional<ArrowEdgeColumn> weight{};
  std::optional<bool> header{};
  bool every_key = false;  ///< a record without one of these keys is an error, not a root
};

/// Which warnings a reading adds to its report.
enum class WarningKinds : std::uint8_t {
  all,
  /// Only those about the table, for one of several. The general warnings about names and shape are
  /// added once, to the joined hierarchy.
  of_table
};

/// The roots that have a row in one of several tables. Whether a parent lacks its row is decided
/// once these are joined.
struct ListedRoots {
  std::set<std::string> names{};
  bool has_parents_by_name = false;  ///< whether a table may name parents that have no row
};

/// How messages describe a table's source.
struct TableOrigin {
  const char* op;  ///< the operation's name, a string literal
  std::string path{};
  Errc code = Errc::invalid_value;  ///< the code of FormatErrors
  WarningKinds warnings = WarningKinds::all;
  ListedRoots* listed_roots = nullptr;  ///< if set, it collects them for a later check
};

/// Reads a table, and detects its columns.
[[nodiscard]] Hierarchy read_table(const TableOrigin& origin, io::Table& table,
                                   const ReadOptions& options = {});
[[nodiscard]] Hierarchy read_table(const TableOrigin& origin, io::Table& table,
                                   const GivenColumns& columns);
/// Whether `columns` or `parents` is given.
[[nodiscard]] bool names_columns(const ReadOptions& options);
/// The options as Python's keyword arguments: "layout='codes', columns=['code']".
[[nodiscard]] std::string python_arguments(const ReadOptions& options);
/// The options as flags of a command: "--layout codes --columns code".
[[nodiscard]] std::string reading_flags(const ReadOptions& options);
/// The options that select a reading, spelled for Python, for the command and for C++.
[[nodiscard]] std::string pasteable(ReadOptions options);

/// A way to read an input that is refused without options.
struct PlausibleReading {
  std::string purpose;  ///< continues "To …": "include it"
  ReadOptions options;
};
/// Throws a FormatError that gives the cause, and then the options of each reading.
[[noreturn]] void refuse_readings(const io::Table& table, std::string_view cause,
                                  const std::vector<PlausibleReading>& readings);

/// The parts of `Hierarchy::summary`, with the options as `spell` prints them.
[[nodiscard]] std::vector<std::string> summary_parts(const Hierarchy& h,
                                                     std::string (*spell)(const ReadOptions&));

/// Reads WordNet's data.noun and index.noun.
[[nodiscard]] Hierarchy read_wordnet(io::LineReader data, io::LineReader index);

}  // namespace spiraltorch
