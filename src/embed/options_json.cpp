#include "embed/options_json.hpp"

#include "base/json_fields.hpp"
#include "embed/goal.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/embed/detail.hpp"

namespace spiraltorch {
namespace {

Json options_without(const EmbeddingOptions& options, unsigned traits) {
  Json out = Json::object();
  detail::for_each_embedding_option([&](const auto& field) {
    if ((field.traits & traits) == 0) FieldWriter<>{out}(field.name, options.*field.member);
  });
  return out;
}

}  // namespace

Json all_options_json(const EmbeddingOptions& options) { return options_without(options, 0); }

Json options_json(EmbeddingOptions options) {
  if (!constructs(options)) {
    options.method = EmbeddingMethod::train;
    if (options.mode == "auto") options.mode = word_of(mode_of(options));
  }
  return options_without(options, detail::kNotInFiles);
}

std::string stored_mode(const std::string& word) { return word == "hogwild" ? "pools" : word; }

EmbeddingOptions parse_options(const Json& json) {
  EmbeddingOptions out{.mode = "batch"};  // the mode of files that do not name one
  detail::for_each_embedding_option([&](const auto& field) {
    if ((field.traits & detail::kNotInFiles) != 0) return;
    if ((field.traits & detail::kInEveryFile) != 0 || json.contains(field.name)) {
      FieldReader<>{json}(field.name, out.*field.member);
    }
  });
  out.mode = stored_mode(out.mode);

  // Replace "tiles" with "auto" if equivalent, since "auto" is valid with all other options.
  if (out.mode == "tiles") {
    out.mode = "auto";
    if (mode_of(out) != TrainingMode::tiles) out.mode = "tiles";
  }
  return out;
}

}  // namespace spiraltorch
