#pragma once

// The sentence encoder wrapper that indexes and classifiers use, and how their files record it.

#include <optional>
#include <string>
#include <vector>

#include "base/safetensors.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"

namespace spiraltorch::semantic {

/// Produces unit vectors with comparable cosines. Some models give unrelated texts a cosine of 0.7
/// or more; subtracting a part of their common direction lowers that to 0.2.
class CentredEncoder {
 public:
  /// Applies the model's query prompt if `for_queries`, and else its document prompt.
  CentredEncoder(SentenceEncoder encoder, bool for_queries);
  [[nodiscard]] Tensor encode(List<std::string> texts) const;

 private:
  SentenceEncoder encoder_;
  Tensor (SentenceEncoder::*encode_)(List<std::string>) const;
  std::vector<float> common_;
};

void record_encoder(const SentenceEncoder& encoder, SafetensorsMetadata& metadata);
/// Returns the encoder that a file records, if any: `given` if it matches, or a newly loaded one if
/// none is given. Throws `invalid_value` for a mismatch.
[[nodiscard]] std::optional<SentenceEncoder> recorded_encoder(const std::string& path,
                                                              SafetensorsMetadata metadata,
                                                              std::optional<SentenceEncoder> given);

}  // namespace spiraltorch::semantic
