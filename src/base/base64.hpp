// Base64 encoding and decoding.

// Base64 (RFC 4648), for arrays of numbers in JSON. It is a third longer than the bytes, where
// decimal digits would take three times as much.
#pragma once

#include <string>
#include <string_view>

namespace spiraltorch {

[[nodiscard]] std::string encode_base64(std::string_view bytes);
/// Decodes Base64. Throws `JsonError` for a character outside the alphabet.
[[nodiscard]] std::string decode_base64(std::string_view text);

}  // namespace spiraltorch
