// A SemanticIndex as safetensors: the packed hierarchy, "texts" (JSON as U8: the nodes' names, and
// the texts with their nodes) and, with an encoder, "vectors" (F32, one row per text). The refined
// rankers (F32) are optional.
#include <algorithm>
#include <array>
#include <cmath>

#include "base/json.hpp"
#include "base/stored_arrays.hpp"
#include "hierarchy/packed_hierarchy.hpp"
#include "io/bytes.hpp"
#include "semantic/index_state.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kIndexFormat = "spiraltorch.semantic/1";
constexpr std::array kStoredRankers{"ranker", "ranker_with_definitions"};

void check_texts(const semantic::NodeTexts& texts, std::int64_t nodes) {
  bool fit = texts.texts.size() == texts.nodes.size() && std::ssize(texts.nodes) >= nodes;
  for (std::int64_t i = 0; fit && i < std::ssize(texts.nodes); ++i) {
    const std::int32_t node = texts.nodes[at(i)];
    fit = i < nodes ? node == i : node >= 0 && node < nodes;
  }
  if (!fit) throw JsonError("texts that do not fit the nodes");
}

Tensor stored_vectors(const StoredArrays& stored, std::int64_t rows, std::int64_t cols) {
  const SafetensorsEntry& entry = stored.entry<float>("vectors", cols, rows);
  Tensor out = from_array({entry.bytes.data(), NumberType::float32, rows, cols}, kOnHost);
  if (!std::ranges::all_of(out.span(), [](float x) { return std::abs(x) <= 1.001F; })) {
    throw JsonError("vectors that are not of length 1");
  }
  return out;
}

}  // namespace

template <class Write>
auto SemanticIndex::store(const Write& write) const {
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
    entries.push_back(entry_of("vectors", dense.span(), dense.cols()));
    semantic::record_encoder(*s.encoder, metadata);
  }
  std::array<std::vector<float>, 2> rankers;
  for (std::size_t i = 0; i < (s.names < s.vectors.size() ? 2U : 1U); ++i) {
    rankers[i] = s.ranker(i == 1).parameters();
    entries.push_back(entry_of(kStoredRankers[i], rankers[i]));
  }
  return write(entries, metadata);
}

void SemanticIndex::save(const std::string& path) const {
  store([&](const auto&... contents) { write_safetensors("save", path, contents...); });
}

std::vector<std::byte> SemanticIndex::to_bytes() const {
  return store([](const auto&... contents) { return pack_safetensors("to_bytes", contents...); });
}

bool SemanticIndex::is_saved(const std::string& path) { return io::has_format(path, "semantic"); }

SemanticIndex SemanticIndex::load(const std::string& path, std::optional<SentenceEncoder> encoder) {
  return read("load", path, read_safetensors("load", path), std::move(encoder));
}

SemanticIndex SemanticIndex::from_bytes(std::span<const std::byte> bytes,
                                        std::optional<SentenceEncoder> encoder) {
  SafetensorsFile file = parse_safetensors("from_bytes", "(bytes)", {bytes.begin(), bytes.end()});
  return read("from_bytes", "(bytes)", std::move(file), std::move(encoder));
}

SemanticIndex SemanticIndex::read(const char* op, const std::string& path, SafetensorsFile file,
                                  std::optional<SentenceEncoder> encoder) {
  if (file.metadata["format"] != kIndexFormat) {
    throw FormatError(op, text("'", path, "' is not a SemanticIndex, or one of a later release"));
  }
  encoder = semantic::recorded_encoder(path, file.metadata, std::move(encoder));
  const StoredArrays stored{op, path, "a SemanticIndex that is not damaged", file};
  try {
    const auto bytes = stored.view<char>("texts");
    const Json json = Json::parse({bytes.data(), bytes.size()});
    Hierarchy hierarchy =
        unpack_hierarchy(file, json.at("names").get<std::vector<std::string>>(), {});
    semantic::NodeTexts texts;
    json.at("texts").get_to(texts.texts);
    json.at("nodes").get_to(texts.nodes);
    check_texts(texts, hierarchy.size());
    Tensor vectors;
    if (encoder) {
      vectors = stored_vectors(stored, std::ssize(texts.texts), encoder->dim().value_or(0));
    }
    const auto shipped = semantic::Ranker::pretrained(encoder.has_value());
    const auto state = std::make_shared<const State>(std::move(hierarchy), std::move(encoder),
                                                     std::move(texts), vectors);
    for (std::size_t i = 0; i < kStoredRankers.size(); ++i) {
      if (find_entry(file, kStoredRankers[i]) == nullptr) continue;
      std::vector<float> values;
      stored.copy(kStoredRankers[i], shipped.parameters().size(), values);
      (void)state->rankers[i].get([&] { return shipped.with_parameters(values); });
    }
    return SemanticIndex(state);
  } catch (const JsonError& error) {
    stored.refuse(error.what());
  }
}

}  // namespace spiraltorch
