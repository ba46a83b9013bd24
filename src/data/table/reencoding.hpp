// Giving the rows of a table's loader in another encoding, such as that of a trained model.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/data/table_encoding.hpp"

namespace spiraltorch::table {

/// Whether the targets are encoded too, or only the inputs.
enum class Targets : std::uint8_t { encoded, unchanged };

struct Reencoding {
  std::optional<DataLoader> loader{};  ///< nothing if there is an obstacle
  std::string obstacle{};              ///< such as "the class 'x', which the encoding lacks"
};

/// Returns the encoding in which a loader reads its table, also behind a `map`.
[[nodiscard]] std::optional<dataset::TableEncoding> encoding_of_rows(const DataLoader& loader);

/// Returns whether the loader's table has the target and the columns of this encoding, and was not
/// read with options that ask for other inputs or targets. The loader must have an encoding.
[[nodiscard]] bool has_same_task(const DataLoader& loader, const dataset::TableEncoding& encoding);

/// Returns the first encoding with the target of the second.
[[nodiscard]] dataset::TableEncoding with_target_of(const dataset::TableEncoding& inputs,
                                                    const dataset::TableEncoding& other);

/// Returns a loader of the same rows, order and batches in this encoding. It counts its epochs
/// together with the given one. It warns of unknown values as `TableEncoding::encode` does.
[[nodiscard]] Reencoding reencoded(const DataLoader& loader, const dataset::TableEncoding& encoding,
                                   Targets targets);

}  // namespace spiraltorch::table
