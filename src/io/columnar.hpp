#pragma once

#include <memory>
#include <string>

#include "io/opening.hpp"
#include "spiraltorch/base/columnar.hpp"

/// Reads and writes Parquet and Feather files through the installed `ColumnarCodec`. Without a
/// codec, these functions throw an error that suggests an alternative.
namespace spiraltorch::io {

[[nodiscard]] std::unique_ptr<Table> open_columnar(Opening);
/// Throws if there is no codec, so that a command fails before it computes what it cannot write.
void require_columnar_codec(const char* op);
[[nodiscard]] std::string encode_columnar(const char* op, const ColumnarTable& table);

}  // namespace spiraltorch::io
