// Decoding of text streams to UTF-8, with built-in tables of single-byte encodings such as Latin-1.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::io {

/// The UTF-8 text of each byte; empty for an undefined byte.
using CodePage = std::array<std::string_view, 256>;

/// Looks up a code page by its name, ignoring case, '-', '_' and spaces.
[[nodiscard]] std::optional<CodePage> code_page(std::string_view encoding);

/// Decodes a stream to UTF-8. Without an `encoding`, UTF-16 is detected by its byte-order mark or
/// its NULs, and other bytes pass unchanged, to be validated by the line reader. Throws
/// `invalid_value` for an unknown encoding, and a FormatError with `code` for an invalid byte.
[[nodiscard]] std::unique_ptr<ByteSource> decoded(const char* op, const std::string& path,
                                                  std::unique_ptr<ByteSource> from,
                                                  const std::optional<std::string>& encoding,
                                                  Errc code = Errc::io);

/// Whether `decoded` would leave a text that begins with `head` unchanged.
[[nodiscard]] bool is_plain(std::string_view head, const std::optional<std::string>& encoding);

}  // namespace spiraltorch::io
