#include "semantic/tokenizer.hpp"

#include "semantic/resources.hpp"

namespace spiraltorch::semantic {

const Characters& characters() {
  static const Characters tables = [] {
    const Json json = Json::parse(resources::kCharacters);
    Characters out;
    json.at("controls").get_to(out.controls.boundaries);
    json.at("ideographs").get_to(out.ideographs.boundaries);
    json.at("marks").get_to(out.marks.boundaries);
    json.at("punctuation").get_to(out.punctuation.boundaries);
    json.at("extenders").get_to(out.extenders.boundaries);
    json.at("prefixes").get_to(out.prefixes.boundaries);
    json.at("breaks").get_to(out.breaks.boundaries);
    for (const Json& row : json.at("decompositions")) {
      const auto codes = row.get<std::vector<std::uint32_t>>();
      out.decompositions[codes[0]].assign(codes.begin() + 1, codes.end());
    }
    return out;
  }();
  return tables;
}

std::unique_ptr<Tokenizer> read_tokenizer(const ModelFolder& folder, const Json& json) {
  const bool is_unigram = json.contains("model") && json["model"].contains("unk_id");
  return is_unigram ? read_unigram(folder, json) : read_wordpiece(folder, json);
}

}  // namespace spiraltorch::semantic
