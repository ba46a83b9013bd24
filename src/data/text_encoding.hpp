// The encoding by which a `from_text` loader turns a text into rows. It can be stored in a model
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
#include "spiraltorch/data/sources.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch::data {

/// What turns a text into the rows of a sample.
struct TextForm {
  std::shared_ptr<const TextEncoder> encoder;
  std::int64_t width;
  std::optional<dataset::TextFrames> frames{};

  /// Throws `invalid_value` if the members do not fit each other.
  void check(const char* op) const;
  /// Returns the texts' rows on the host. With frames, the batch has their lengths. Its target is
  /// the input.
  [[nodiscard]] Batch encode(List<std::string> texts) const;
};

class TextEncoding {
 public:
  /// Returns a source of a loader's texts that encodes them in this form.
  using MakeSource = std::function<SourcePtr(const TextForm&)>;

  explicit TextEncoding(TextForm form, MakeSource make_source = {})
      : form_(std::move(form)), make_source_(std::move(make_source)) {}
  /// Throws `Unsupported` if the encoder was not stored, and `FormatError` for a malformed text.
  [[nodiscard]] static std::shared_ptr<const TextEncoding> from_json(std::string_view json);
  /// Returns a loader of the texts that `make_source` gives. Derived loaders inherit the encoding.
  [[nodiscard]] static DataLoader loader(TextForm form, MakeSource make_source);
  /// Returns a loader with the same texts, order and batches in another encoding, or nothing if
  /// `loader` has only encoded rows. Both share their epoch counter.
  [[nodiscard]] static std::optional<DataLoader> reencoded(
      const DataLoader& loader, std::shared_ptr<const TextEncoding> encoding);

  [[nodiscard]] const TextForm& form() const noexcept { return form_; }
  [[nodiscard]] const std::string& to_json() const;
  /// Returns whether a module's stored encoding is this one, as far as it tells.
  [[nodiscard]] bool is_stored_as(const std::string& json) const;
  [[nodiscard]] std::int64_t width() const noexcept { return form_.width; }
  /// Returns whether the encodings differ at most in their width and their counts of n-grams.
  [[nodiscard]] bool has_settings_of(const TextEncoding& other) const;

 private:
  TextForm form_;
  MakeSource make_source_;
  mutable Lazy<std::string> json_;
};

/// Returns the loader's text encoding, or null unless the loader comes from `from_text` and has no
/// `map`.
[[nodiscard]] const TextEncoding* text_encoding_of(const DataLoader& loader);

}  // namespace spiraltorch::data
