#pragma once

// A sentence encoder as indexes and classifiers use it, and its record in their files.

#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/safetensors.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"

namespace spiraltorch::semantic {

/// Gives unit vectors on one scale. Some models give unrelated texts a cosine of 0.7 or more;
/// subtracting a part of their common direction brings that to 0.2.
class CentredEncoder {
 public:
  /// It applies the model's prompt for queries, or else that for documents.
  CentredEncoder(SentenceEncoder encoder, bool for_queries);
  [[nodiscard]] Tensor encode(List<std::string> texts) const;

 private:
  SentenceEncoder encoder_;
  Tensor (SentenceEncoder::*encode_)(List<std::string>) const;
  std::vector<float> common_;
};

void record_encoder(const SentenceEncoder& encoder, SafetensorsMetadata& metadata);
/// The encoder that a file records, if any. It is `given` if that matches, and is loaded if none is
/// given. Throws `invalid_value` for a mismatch.
[[nodiscard]] std::optional<SentenceEncoder> recorded_encoder(const std::string& path,
                                                              SafetensorsMetadata metadata,
                                                              std::optional<SentenceEncoder> given);

}  // namespace spiraltorch::semantic
