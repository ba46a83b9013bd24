// The encoding by which a `from_text` loader turns a text into a row. It can be stored in a model
// file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/lazy.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch::data {

class TextEncoding {
 public:
  TextEncoding(std::shared_ptr<const TextEncoder> encoder, std::int64_t width)
      : encoder_(std::move(encoder)), width_(width) {}
  /// Throws `Unsupported` if the encoder was not stored, and `FormatError` for a malformed text.
  [[nodiscard]] static std::shared_ptr<const TextEncoding> from_json(std::string_view json);
  /// Returns the short prefix of an encoding's JSON that identifies the whole encoding.
  [[nodiscard]] static std::string_view identity_of(std::string_view json);

  [[nodiscard]] Tensor encode(List<std::string> texts) const {
    return encoder_->encode_rows(texts, width_);
  }
  [[nodiscard]] const std::string& to_json() const;

 private:
  std::shared_ptr<const TextEncoder> encoder_;
  std::int64_t width_;
  mutable Lazy<std::string> json_;
};

/// Returns the loader with a text encoding attached. Derived loaders inherit the encoding.
[[nodiscard]] DataLoader with_text_encoding(const DataLoader& loader,
                                            std::shared_ptr<const TextEncoding> encoding);
/// Returns the loader's text encoding, or null unless the loader comes from `from_text` and has no
/// `map`.
[[nodiscard]] const TextEncoding* text_encoding_of(const DataLoader& loader);

}  // namespace spiraltorch::data
