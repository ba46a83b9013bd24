#include <algorithm>
#include <cmath>

#include "base/json.hpp"
#include "hierarchy/packed_hierarchy.hpp"
#include "io/file_head.hpp"
#include "semantic/index_state.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/exchange.hpp"

// A SemanticIndex as safetensors: the packed hierarchy, "texts" (JSON as U8: the nodes' names, and
// the texts with their nodes) and, with an encoder, "vectors" (F32, one row per text).
namespace spiraltorch {
namespace {

constexpr const char* kIndexFormat = "spiraltorch.semantic/1";

const SafetensorsEntry& entry_named(const SafetensorsFile& file, const char* name) {
  const auto found = std::ranges::find(file.entries, name, &SafetensorsEntry::name);
  if (found == file.entries.end()) throw JsonError(text("no '", name, "'"));
  return *found;
}

void check_texts(const semantic::NodeTexts& texts, std::int64_t nodes) {
  bool fit = texts.texts.size() == texts.nodes.size() && std::ssize(texts.nodes) >= nodes;
  for (std::int64_t i = 0; fit && i < std::ssize(texts.nodes); ++i) {
    const std::int32_t node = texts.nodes[at(i)];
    fit = i < nodes ? node == i : node >= 0 && node < nodes;
  }
  if (!fit) throw JsonError("texts that do not fit the nodes");
}

Tensor stored_vectors(const SafetensorsEntry& entry, std::int64_t rows, std::int64_t cols) {
  if (entry.dtype != "F32" || entry.shape != std::vector{rows, cols}) {
    throw JsonError("vectors of another shape or type");
  }
  Tensor out = from_array({entry.bytes.data(), NumberType::float32, rows, cols}, kOnHost);
  if (!std::ranges::all_of(out.span(), [](float x) { return std::abs(x) <= 1.001F; })) {
    throw JsonError("vectors that are not of length 1");
  }
  return out;
}

}  // namespace

void SemanticIndex::save(const std::string& path) const {
  const State& s = *state_;
  const std::string texts = Json{
      {"names", s.hierarchy.nodes()},
      {"texts", s.texts.texts},
      {"nodes", s.texts.nodes}}.dump();
  std::vector<SafetensorsEntry> entries{
      {"texts", "U8", {std::ssize(texts)}, std::as_bytes(std::span(texts))}};
  SafetensorsMetadata metadata{{"format", kIndexFormat}, {kSafetensorsChecksum, ""}};
  const PackedHierarchy packed(s.hierarchy, {}, true);
  packed.put(entries);
  if (s.encoder) {
    const Tensor& dense = s.vectors.dense;
    entries.push_back(
        {"vectors", "F32", {dense.rows(), dense.cols()}, std::as_bytes(dense.span())});
    semantic::record_encoder(*s.encoder, metadata);
  }
  write_safetensors("save", path, std::move(entries), metadata);
}

bool SemanticIndex::is_saved(const std::string& path) { return io::has_format(path, "semantic"); }

SemanticIndex SemanticIndex::load(const std::string& path, std::optional<SentenceEncoder> encoder) {
  SafetensorsFile file = read_safetensors("load", path);
  if (file.metadata["format"] != kIndexFormat) {
    throw FormatError("load",
                      text("'", path, "' is not a SemanticIndex, or one of a later release"));
  }
  encoder = semantic::recorded_encoder(path, file.metadata, std::move(encoder));
  try {
    const auto bytes = entry_named(file, "texts").bytes;
    const Json json = Json::parse({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
    Hierarchy hierarchy =
        unpack_hierarchy(file, json.at("names").get<std::vector<std::string>>(), {});
    semantic::NodeTexts texts;
    json.at("texts").get_to(texts.texts);
    json.at("nodes").get_to(texts.nodes);
    check_texts(texts, hierarchy.size());
    Tensor vectors;
    if (encoder) {
      vectors = stored_vectors(entry_named(file, "vectors"), std::ssize(texts.texts),
                               encoder->dim().value_or(0));
    }
    return SemanticIndex(std::make_shared<const State>(std::move(hierarchy), std::move(encoder),
                                                       std::move(texts), vectors));
  } catch (const JsonError& error) {
    throw FormatError("load", text("'", path, "' is damaged: it has ", error.what()));
  }
}

}  // namespace spiraltorch
