// Streaming decompression of gzip, zstd and xz.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "io/bytes.hpp"

namespace spiraltorch::io {

/// Decompresses a stream if it begins with the magic bytes of gzip, zstd or xz, with a window of at
/// most 128 MiB. Concatenated members are joined. FormatError for damaged or truncated data, and
/// for an uncompressed file whose `path` ends in .gz, .zst or .xz.
[[nodiscard]] std::unique_ptr<ByteSource> unpacked(const char* op, const std::string& path,
                                                   std::unique_ptr<ByteSource> from);

/// Opens a file and decompresses it.
[[nodiscard]] std::unique_ptr<ByteSource> open_bytes(const char* op, const std::string& path);

/// Whether `unpacked` would decompress a file with this beginning, or reject it for its suffix.
[[nodiscard]] bool is_packed(const std::string& path, std::string_view head);

/// The path without the .gz, .zst or .xz at its end.
[[nodiscard]] std::string_view without_packing(std::string_view path);

}  // namespace spiraltorch::io
