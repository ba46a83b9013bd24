// Decoding of text streams to UTF-8, by the operating system's converter.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::io {

/// Returns the converter's name for an encoding that is spelled as in Python, such as "latin_1".
[[nodiscard]] std::string converter_name(std::string_view encoding);

/// Decodes a stream to UTF-8 without a byte order mark. The mark says what the encoding is, or else
/// `encoding` does. UTF-8, the default, passes unchanged, to be validated by the reader. Throws
/// `invalid_value` for an unknown encoding, and a FormatError with `code` for an invalid byte.
[[nodiscard]] std::unique_ptr<ByteSource> decoded(const char* op, const std::string& path,
                                                  std::unique_ptr<ByteSource> from,
                                                  const std::optional<std::string>& encoding,
                                                  Errc code = Errc::io);

/// Opens a file, which may be compressed, and decodes it.
[[nodiscard]] std::unique_ptr<ByteSource> open_text(
    const char* op, const std::string& path, const std::optional<std::string>& encoding = {});

/// If a text that begins with `head` is UTF-8, returns the number of bytes that `decoded` skips.
[[nodiscard]] std::optional<std::size_t> utf8_offset(std::string_view head,
                                                     const std::optional<std::string>& encoding);

}  // namespace spiraltorch::io
