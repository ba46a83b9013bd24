#include "semantic/centred_encoder.hpp"

#include <algorithm>
#include <cmath>

#include "semantic/vectors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::semantic {

CentredEncoder::CentredEncoder(SentenceEncoder encoder, bool for_queries)
    : encoder_(std::move(encoder)),
      encode_(for_queries ? &SentenceEncoder::encode_query : &SentenceEncoder::encode_document) {
  Tensor unrelated =
      (encoder_.*encode_)({"garden tools", "quantum physics", "chocolate cake", "mortgage rates",
                           "violin", "kidney disease", "football", "ancient Rome",
                           "software testing", "winter coats", "volcano", "criminal law"});
  normalize_rows(unrelated);
  common_ = unrelated.mean(Axis::rows).data();
  const auto n = static_cast<float>(unrelated.rows());
  const float cosine = std::min((n * dot(common_, common_) - 1) / (n - 1), 0.99F);
  const float part = cosine > 0.4F ? 1 - std::sqrt(0.25F * (1 - cosine) / cosine) : 0;
  for (float& x : common_) x *= part;
}

Tensor CentredEncoder::encode(List<std::string> texts) const {
  Tensor out = (encoder_.*encode_)(texts);
  const Rows rows(out);
  for (std::int64_t i = 0; i < out.rows(); ++i) {
    normalize(rows[i]);
    add_scaled(rows[i], common_, -1);
    normalize(rows[i]);
  }
  return out;
}

void record_encoder(const SentenceEncoder& encoder, SafetensorsMetadata& metadata) {
  metadata.insert({{"encoder", encoder.name()},
                   {"encoder_revision", encoder.revision()},
                   {"encoder_fingerprint", encoder.fingerprint()}});
}

std::optional<SentenceEncoder> recorded_encoder(const std::string& path,
                                                SafetensorsMetadata metadata,
                                                std::optional<SentenceEncoder> given) {
  const std::string &name = metadata["encoder"], &revision = metadata["encoder_revision"];
  if (!given && !name.empty()) {
    given.emplace(name, SentenceEncoderOptions{
                            .revision = revision.empty() ? std::nullopt : std::optional(revision)});
  }
  if (given && given->fingerprint() != metadata["encoder_fingerprint"])
    given = given->without_prompts();  // as in files of 0.2.0
  if (!given || given->fingerprint() == metadata["encoder_fingerprint"]) return given;
  fail(Errc::invalid_value, "load",
       text("'", path, "' was built with ",
            name.empty() ? "n-grams alone" : text("another encoder ('", name, "')"),
            ": leave the encoder out, or build it again"));
}

}  // namespace spiraltorch::semantic
