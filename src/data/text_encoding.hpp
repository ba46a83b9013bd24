// The encoding by which a `from_text` loader turns a text into a row. It can be stored in a model
// file.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/lazy.hpp"
#include "data/file_source.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch::data {

class TextEncoding {
 public:
  /// Returns a source of a loader's texts that encodes them with this encoder and width.
  using MakeSource = std::function<SourcePtr(std::shared_ptr<const TextEncoder>, std::int64_t)>;

  TextEncoding(std::shared_ptr<const TextEncoder> encoder, std::int64_t width,
               MakeSource make_source = {})
      : encoder_(std::move(encoder)), width_(width), make_source_(std::move(make_source)) {}
  /// Throws `Unsupported` if the encoder was not stored, and `FormatError` for a malformed text.
  [[nodiscard]] static std::shared_ptr<const TextEncoding> from_json(std::string_view json);
  /// Returns a loader of the texts that `make_source` gives. Derived loaders inherit the encoding.
  [[nodiscard]] static DataLoader loader(std::shared_ptr<const TextEncoder> encoder,
                                         std::int64_t width, MakeSource make_source);
  /// Returns a loader with the same texts, order and batches in another encoding, or nothing if
  /// `loader` has only encoded rows. Both share their epoch counter.
  [[nodiscard]] static std::optional<DataLoader> reencoded(
      const DataLoader& loader, std::shared_ptr<const TextEncoding> encoding);

  [[nodiscard]] Tensor encode(List<std::string> texts) const {
    const DeviceScope on_host(DeviceId{});
    return encoder_->encode_rows(texts, width_);
  }
  [[nodiscard]] const std::string& to_json() const;
  [[nodiscard]] std::int64_t width() const noexcept { return width_; }
  /// Returns whether the encodings differ at most in their width and their counts of n-grams.
  [[nodiscard]] bool has_settings_of(const TextEncoding& other) const;

 private:
  std::shared_ptr<const TextEncoder> encoder_;
  std::int64_t width_;
  MakeSource make_source_;
  mutable Lazy<std::string> json_;
};

/// Returns the loader's text encoding, or null unless the loader comes from `from_text` and has no
/// `map`.
[[nodiscard]] const TextEncoding* text_encoding_of(const DataLoader& loader);

}  // namespace spiraltorch::data
