// A pretrained sentence encoder that runs on the library's own layers.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch {

inline constexpr const char* kDefaultSentenceEncoder = "sentence-transformers/all-MiniLM-L6-v2";

/// Settings of `SentenceEncoder`.
struct SentenceEncoderOptions {
  DeviceId device = default_device();  ///< where the model runs
  /// The model's commit, tag or branch. The default is "main", except that the default model and
  /// the multilingual model are pinned to a fixed commit.
  std::optional<std::string> revision{};
  double curvature = -1.0;  ///< the curvature that `encode_z_space` uses
};

/// A pretrained sentence-transformers model (Reimers & Gurevych 2019): BERT or DistilBERT with a
/// WordPiece or Unigram tokenizer and mean or first-token pooling. Copies share the weights.
///
/// @code
///   const SentenceEncoder encoder;
///   Tensor vectors = encoder.encode({"laptop", "notebook computer"});   // (2, 384)
/// @endcode
class SPIRALTORCH_API SentenceEncoder final : public TextEncoder {
 public:
  /// Opens a folder, or the model of that name in Hugging Face's cache; "multilingual" is short for
  /// paraphrase-multilingual-MiniLM-L12-v2. Throws `FileNotFound`, with download instructions, if
  /// the model is missing, `Unsupported` if it has another architecture or tokenizer, and
  /// `FormatError` if a file is malformed.
  explicit SentenceEncoder(const std::string& name_or_folder = kDefaultSentenceEncoder,
                           const SentenceEncoderOptions& options = {});

  /// Returns one row per text, on the host. Rows have unit norm if the model normalises them. Texts
  /// are truncated to `max_length` tokens. Throws `InvalidArgument` if the input is empty or not
  /// UTF-8.
  [[nodiscard]] Tensor encode(List<std::string> texts) const;
  /// Encodes with the model's prompt for queries, such as E5's "query: ", if it has one.
  [[nodiscard]] Tensor encode_query(List<std::string> texts) const;
  /// Encodes with the model's prompt for documents, if it has one.
  [[nodiscard]] Tensor encode_document(List<std::string> texts) const;
  /// Returns a copy that ignores the query and document prompts, as version 0.2.0 did. It may have
  /// another fingerprint.
  [[nodiscard]] SentenceEncoder without_prompts() const;
  /// Returns a copy with other prompts for queries and documents. Indexes and classifiers store
  /// them.
  [[nodiscard]] SentenceEncoder with_prompts(std::string query, std::string document) const;
  /// Returns a copy whose prompts give it the `wanted` fingerprint, or nullopt if there is none. It
  /// tries the model's current prompts and those of earlier releases.
  [[nodiscard]] std::optional<SentenceEncoder> with_fingerprint(const std::string& wanted) const;
  /// Returns what `encode_query` puts before a text.
  [[nodiscard]] const std::string& query_prompt() const noexcept SPIRALTORCH_BOUND {
    return query_prompt_;
  }
  /// Returns what `encode_document` puts before a text.
  [[nodiscard]] const std::string& document_prompt() const noexcept SPIRALTORCH_BOUND {
    return document_prompt_;
  }
  /// Returns the ids of a text's tokens, including the first and last special token.
  [[nodiscard]] std::vector<std::int64_t> tokenize(std::string_view text) const;

  /// Encodes a text as a unit vector, which is first truncated or padded to `dim`, and returns its
  /// exponential map at the origin.
  [[nodiscard]] Tensor encode_z_space(std::string_view text,
                                      std::optional<std::int64_t> dim = {}) const override;
  [[nodiscard]] Tensor encode_rows(List<std::string> texts,
                                   std::optional<std::int64_t> dim = {}) const override;

  [[nodiscard]] std::optional<std::int64_t> dim() const noexcept override;
  [[nodiscard]] std::int64_t max_length() const noexcept;
  [[nodiscard]] DeviceId device() const noexcept;
  /// Returns the model's name, or the absolute path of its folder.
  [[nodiscard]] const std::string& name() const noexcept SPIRALTORCH_BOUND;
  /// Returns the commit of a named model; empty for a folder.
  [[nodiscard]] const std::string& revision() const noexcept SPIRALTORCH_BOUND;
  /// Returns a checksum of weights, vocabulary and settings, by which files recognise their
  /// encoder.
  [[nodiscard]] const std::string& fingerprint() const noexcept SPIRALTORCH_BOUND;
  [[nodiscard]] std::shared_ptr<const TextEncoder> clone() const override;
  [[nodiscard]] std::string repr() const override;

 private:
  struct Model;
  std::shared_ptr<const Model> model_;
  std::string query_prompt_, document_prompt_, fingerprint_;
};

/// Downloads the files of a model that match the patterns, and returns their folder.
using ModelDownloader = std::string (*)(const std::string& name, const std::string& revision,
                                        const std::vector<std::string>& patterns);
/// Sets the function that downloads a named model that is not in the cache. The library has no
/// network code; the Python package sets one that uses `huggingface_hub`.
SPIRALTORCH_API void set_model_downloader(ModelDownloader downloader) noexcept;

}  // namespace spiraltorch
