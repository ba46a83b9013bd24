#pragma once

// The files of a pretrained model: in a folder of the user's, or in Hugging Face's cache.

#include <optional>
#include <string>
#include <string_view>

#include "base/json.hpp"
#include "spiraltorch/base/safetensors.hpp"

namespace spiraltorch::semantic {

inline constexpr const char* kEncoderOp = "SentenceEncoder";

/// A member of `settings`. Null means unset.
template <class T>
[[nodiscard]] T setting_or(const Json& settings, std::string_view key, T otherwise) {
  const Json* found = settings.find(key);
  return found == nullptr || found->is_null() ? otherwise : found->get<T>();
}

class ModelFolder {
 public:
  /// Downloads the configuration and vocabulary of a named model that is not cached.
  ModelFolder(const std::string& name_or_folder, const std::optional<std::string>& revision);

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const std::string& revision() const noexcept { return revision_; }
  [[nodiscard]] bool has(const std::string& file) const;
  [[nodiscard]] std::string read(const std::string& file) const;
  /// An empty object if the file is absent.
  [[nodiscard]] Json json(const std::string& file) const;
  /// The weights are downloaded only now, so that an unsupported model is rejected first.
  [[nodiscard]] SafetensorsFile weights() const;

  /// Throws `unsupported` for a setting that has another value than the supported ones.
  void require_supported(bool is_supported, std::string_view setting, std::string_view value,
                         std::string_view supported) const;
  /// The same for a member of `settings`, which may also be absent or null.
  void expect(const Json& settings, const char* key, const Json& supported) const;

 private:
  std::string name_, revision_, path_;
};

}  // namespace spiraltorch::semantic
