// The hook through which Parquet and Feather files are read and written.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/arrow_abi.hpp"

namespace spiraltorch {

/// A table that is to be written as Parquet or Feather.
struct ColumnarTable {
  std::string_view format;             ///< "parquet" or "feather"
  std::string_view csv;                ///< the table as CSV with a header; an empty cell is null
  std::vector<std::size_t> numbers{};  ///< the columns of floating-point numbers
  /// The Parquet or Feather file that supplied the table's first columns. Those columns keep their
  /// original types.
  std::string source{};
  std::vector<std::size_t> integers{}, booleans{};  ///< the integer and the Boolean columns
};

/// Reads and writes Parquet and Feather, for which the library has no code of its own. The Python
/// package installs a codec that calls pyarrow or Polars; a C++ program may install one based on
/// Arrow C++. Both functions throw std::runtime_error with a message for the user.
struct ColumnarCodec {
  /// Opens a file, or reads `bytes` if the path is empty, as the stream `out`. Returns the indices
  /// of the list and struct columns, whose cells the stream holds as JSON text.
  std::vector<std::size_t> (*read)(const std::string& path, std::string_view bytes,
                                   ArrowArrayStream* out);
  /// Encodes a table, and returns the bytes of the file.
  std::string (*encode)(const ColumnarTable& table);
};

/// Installs the codec for all table readers and writers. It must stay alive; null removes it.
SPIRALTORCH_API void set_columnar_codec(const ColumnarCodec* codec) noexcept;

}  // namespace spiraltorch
