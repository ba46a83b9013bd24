// The state of a `dataset::Table`, and the sample source over its rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "data/table/encoding.hpp"
#include "spiraltorch/data/table.hpp"

namespace spiraltorch {

struct dataset::Table::State {
  TableChoices choices;
  std::string path;
  table::FoundTable found;
  std::vector<table::Field> inputs;
  table::Field target;
  std::optional<table::Field> weight;
  std::unique_ptr<const table::RecordStore> records;
  std::int64_t left_out = 0;
  std::size_t width = 0;                 // the number of columns in the file
  char delimiter = 0;                    // the file's delimiter, if it has one
  std::vector<std::string> classes{};    // the class names, by class index
  std::vector<std::int32_t> class_of{};  // the class index of each of the target's names
  std::vector<TableColumn> columns{};
  /// A second copy of input columns, with the cells' original text. A trained model may need to
  /// parse them differently: "more" may be one of its categories, but be read as a missing number
  /// in this table.
  std::vector<table::Field> as_names{};
};

namespace table {

using Rows = std::vector<std::int64_t>;

/// Returns a source of the encoded inputs and targets of `rows`, or of all rows if `rows` is null.
[[nodiscard]] std::shared_ptr<const SampleSource> source_of(
    std::shared_ptr<const dataset::Table::State> state,
    std::shared_ptr<const dataset::TableEncoding::State> encoding,
    std::shared_ptr<const Rows> rows);

/// The arguments of `source_of`.
struct EncodedRows {
  std::shared_ptr<const dataset::Table::State> table;
  std::shared_ptr<const dataset::TableEncoding::State> encoding;
  std::shared_ptr<const Rows> rows;
};
/// Returns the arguments from which `source_of` created a source, or nullopt for any other source.
[[nodiscard]] std::optional<EncodedRows> rows_in(const SampleSource& source);

/// Warns of rows without a target. `first` is the first non-empty marker of a missing target.
void warn_of_left_out(const dataset::Table::State& state, const std::string& first);
/// Warns of categories and classes with near-identical spellings, such as "Food" and "FOOD".
void warn_of_spellings(const dataset::Table::State& state);
/// Warns of options that had no effect on the table that was read from these rows.
void warn_of_unused_choices(const dataset::Table::State& state, const NamedRows& rows);

/// Implements `from_table` for any reader. `path` is for messages and may be empty.
[[nodiscard]] dataset::Table read_table(std::unique_ptr<io::Table> opened, const std::string& path,
                                        const dataset::Column& target,
                                        const dataset::TableChoices& choices);

}  // namespace table
}  // namespace spiraltorch
