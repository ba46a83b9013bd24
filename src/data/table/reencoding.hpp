// Re-encodes the rows of a table's loader, for example with the encoding of a trained model.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/preprocessing.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Whether the targets are encoded too, or only the inputs.
enum class Targets : std::uint8_t { encoded, unchanged };

struct Reencoding {
  std::optional<DataLoader> loader{};  ///< empty if the rows cannot be re-encoded
  /// why re-encoding failed, such as "the class 'x', which the encoding lacks"
  std::string obstacle{};
  /// the columns in which most rows lie outside what the encoding was fitted to
  std::vector<std::string> out_of_range{};
};

/// Returns the encoding of a table in an entry of a model's metadata, or null if it has no valid
/// one.
[[nodiscard]] const dataset::TableEncoding* stored_encoding(
    const detail::Preprocessing::Entry& entry);

/// Returns the rows, marked with their encoding so that a model can compare it with its own.
[[nodiscard]] Tensor as_rows_of(const std::shared_ptr<const dataset::TableEncoding>& encoding,
                                const Tensor& rows);

/// Returns the encoding that a loader applies to its table, even if the loader has a `map`.
[[nodiscard]] std::optional<dataset::TableEncoding> encoding_of_rows(const DataLoader& loader);

/// Returns whether the loader's table has the target and the columns of this encoding, and was not
/// read with options that ask for other inputs or targets. The loader must have an encoding.
[[nodiscard]] bool has_same_task(const DataLoader& loader, const dataset::TableEncoding& encoding);

/// Returns the encoding `inputs`, with its target replaced by that of the second argument.
[[nodiscard]] dataset::TableEncoding with_target_of(const dataset::TableEncoding& inputs,
                                                    const dataset::TableEncoding& other);

/// Returns a loader with the same rows, order and batches in the given encoding. It shares its
/// epoch counter with `loader`, and checks unknown values as `TableEncoding::encode` does.
[[nodiscard]] Reencoding reencoded(const DataLoader& loader, const dataset::TableEncoding& encoding,
                                   Targets targets);

}  // namespace spiraltorch::table
