#include "zspace/stored_encoder.hpp"

#include "base/shown.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"

namespace spiraltorch::zspace {

// Rows do not depend on the prompts for queries and documents.
EncoderRecord record_of(const TextEncoder& encoder) {
  const auto* model = find_type<const SentenceEncoder>(&encoder);
  if (model == nullptr) return {};
  return {{"name", model->name()},
          {"revision", model->revision()},
          {"fingerprint", model->without_prompts().fingerprint()}};
}

std::shared_ptr<const TextEncoder> encoder_of(const EncoderRecord& record, double curvature) {
  const std::string &name = record.at("name"), &revision = record.at("revision");
  SentenceEncoderOptions options{.curvature = curvature};
  if (!revision.empty()) options.revision = revision;
  const SentenceEncoder model(name, options);
  if (model.without_prompts().fingerprint() != record.at("fingerprint")) {
    fail(Errc::invalid_value, "predict",
         text("the sentence encoder '", shown(name), "' has changed since the module was trained. ",
              "Restore its files, or train the module again"));
  }
  return model.clone();
}

}  // namespace spiraltorch::zspace
