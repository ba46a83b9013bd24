#pragma once

// A pretrained model's files, in a folder or in Hugging Face's cache, and its tokenizer.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.hpp"
#include "base/safetensors.hpp"

namespace spiraltorch::semantic {

inline constexpr const char* kEncoderOp = "SentenceEncoder";

/// Returns a member of `settings`, or `otherwise` if it is absent or null.
template <class T>
[[nodiscard]] T setting_or(const Json& settings, std::string_view key, T otherwise) {
  const Json* found = settings.find(key);
  return found == nullptr || found->is_null() ? otherwise : found->get<T>();
}

/// Whether the last part of a name or path is that of an E5 model, such as "multilingual-e5-base".
[[nodiscard]] bool names_e5(std::string_view name);

class ModelFolder {
 public:
  /// Downloads the configuration and vocabulary of a named model that is not wholly cached, and
  /// throws `FileNotFound` if that is impossible.
  ModelFolder(const std::string& name_or_folder, const std::optional<std::string>& revision);

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const std::string& revision() const noexcept { return revision_; }
  [[nodiscard]] bool has(const std::string& file) const;
  [[nodiscard]] std::string read(const std::string& file) const;
  /// Parses a JSON file of the model. Returns an empty object if the file is absent.
  [[nodiscard]] Json json(const std::string& file) const;
  /// Whether the hub name, config.json or the model card marks an E5 model. The path is not used.
  [[nodiscard]] bool is_e5() const;
  /// The weights are downloaded only now, so that an unsupported model is rejected first.
  [[nodiscard]] SafetensorsFile weights() const;

  /// Throws `unsupported`, naming the setting and its value, unless `is_supported`.
  void require_supported(bool is_supported, std::string_view setting, std::string_view value,
                         std::string_view supported) const;
  /// Throws `unsupported` unless a member of `settings` is absent, null or the supported value.
  void expect(const Json& settings, const char* key, const Json& supported) const;

 private:
  [[nodiscard]] bool is_known_absent(const std::string& file) const;
  /// Returns a file of settings that the cache lacks, although the model may have it, or "".
  [[nodiscard]] std::string missing_file() const;

  std::string name_, revision_, path_;
};

class Tokenizer {
 public:
  using Ids = std::vector<std::int64_t>;
  virtual ~Tokenizer() = default;

  /// At most `max_length` (>= 2) ids, of which the first and the last are special tokens.
  [[nodiscard]] virtual Ids tokenize(std::string_view text, std::size_t max_length) const = 0;
  [[nodiscard]] virtual std::int64_t largest_id() const = 0;
  [[nodiscard]] virtual std::uint64_t checksum() const = 0;
};

/// WordPiece or Unigram. `json` is the folder's tokenizer.json, or an empty object.
[[nodiscard]] std::unique_ptr<Tokenizer> read_tokenizer(const ModelFolder& folder,
                                                        const Json& json);

}  // namespace spiraltorch::semantic
