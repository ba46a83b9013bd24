#include "hierarchy/packed_hierarchy.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "base/json.hpp"
#include "base/stored_arrays.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/concept.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kEdgesEntry = "hierarchy.edges";
constexpr const char* kWeightsEntry = "hierarchy.weights";
constexpr const char* kTextsEntry = "hierarchy.texts";
// Older pickles store the raw bytes of the `Edge` array, and all texts.
constexpr const char* kRawEdgesEntry = "hierarchy_edges";
constexpr const char* kRawTextsEntry = "hierarchy_texts";
static_assert(sizeof(Edge) == 2 * sizeof(std::int32_t) + sizeof(double), "stored as it is");

template <class Number>
Json json_of_pairs(const std::vector<std::pair<std::string, Number>>& pairs) {
  Json out = Json::array();
  for (const auto& [name, number] : pairs) out.push_back(Json::array({name, number}));
  return out;
}

template <class Number>
void get_pairs(const Json& list, std::vector<std::pair<std::string, Number>>& into) {
  for (const Json& pair : list) into.emplace_back(pair.at(0).string(), pair.at(1).get<Number>());
}

std::vector<Edge> unpack_edges(const SafetensorsFile& file) {
  const SafetensorsEntry* raw = find_entry(file, kRawEdgesEntry);
  if (raw != nullptr && find_entry(file, kRawTextsEntry) != nullptr) {
    if (raw->bytes.size() % sizeof(Edge) != 0) throw JsonError("a part of an edge");
    return values_of<Edge>(*raw);
  }
  const SafetensorsEntry* edges = find_entry(file, kEdgesEntry);
  if (edges == nullptr || edges->dtype != "I32" || edges->shape.size() != 2 ||
      edges->shape[1] != 2) {
    throw JsonError(text("no tensor '", kEdgesEntry, "' of type I32 with 2 columns"));
  }
  const auto endpoints = values_of<std::int32_t>(*edges);
  std::vector<double> weights(endpoints.size() / 2, 1.0);
  if (const SafetensorsEntry* given = find_entry(file, kWeightsEntry)) {
    if (given->dtype != "F64" || given->shape != std::vector{edges->shape[0]}) {
      throw JsonError(text("no tensor '", kWeightsEntry, "' of type F64 with one weight an edge"));
    }
    weights = values_of<double>(*given);
  }
  std::vector<Edge> out(weights.size());
  for (std::size_t i = 0; i < out.size(); ++i)
    out[i] = {endpoints[2 * i], endpoints[2 * i + 1], weights[i]};
  return out;
}

void unpack_texts(const SafetensorsEntry& entry, HierarchyParts& parts) {
  const Json json =
      Json::parse({reinterpret_cast<const char*>(entry.bytes.data()), entry.bytes.size()});
  if (!json.is_object()) throw JsonError(text("no JSON object in '", entry.name, "'"));
  if (const Json* labels = json.find("labels")) labels->get_to(parts.labels);
  if (const Json* aliases = json.find("aliases")) get_pairs(*aliases, parts.aliases);
  if (const Json* texts = json.find("definitions")) get_pairs(*texts, parts.definitions);
  if (const Json* texts = json.find("related")) get_pairs(*texts, parts.related_synonyms);
  for (const char digit : json.value<std::string>("has_id", ""))
    parts.has_id.push_back(digit == '1');
  if (const Json* statements = json.find("statements"))
    parts.statements = statements_from_json(statements->string());
  if (!json.contains("read_as")) return;
  json.at("duplicate_edges").get_to(parts.report.duplicate_edges);
  json.at("self_edges").get_to(parts.report.self_edges);
  json.at("read_as").get_to(parts.report.read_as);
  get_pairs(json.at("skipped"), parts.report.skipped);
  json.at("warnings").get_to(parts.report.warnings);
  if (!json.contains("options")) return;
  parts.report.options = ReadOptions::from_json(json.at("options").string());
  json.at("unused_columns").get_to(parts.report.unused_columns);
  json.at("records_without_node").get_to(parts.report.records_without_node);
}

}  // namespace

PackedHierarchy::PackedHierarchy(const Hierarchy& hierarchy, const std::vector<std::string>& labels,
                                 bool with_report) {
  const HierarchyParts parts = hierarchy.parts();
  const bool weighted =
      std::ranges::any_of(parts.edges, [](const Edge& e) { return e.weight != 1.0; });
  endpoints_.reserve(2 * parts.edges.size());
  for (const Edge& e : parts.edges) {
    endpoints_.insert(endpoints_.end(), {e.child, e.parent});
    if (weighted) weights_.push_back(e.weight);
  }
  Json texts = Json::object();
  if (parts.labels != labels) texts.set("labels", parts.labels);
  if (!parts.aliases.empty()) texts.set("aliases", json_of_pairs(parts.aliases));
  std::string digits;
  for (const bool is_id : parts.has_id) digits += is_id ? '1' : '0';
  if (!digits.empty()) texts.set("has_id", digits);
  if (parts.statements) {
    const Statements& all = *parts.statements;
    texts.set("statements", with_report ? statements_json(all)
                                        : statements_json(all.up_to(TextRole::identifier)));
  }
  if (with_report) {
    if (!parts.definitions.empty()) texts.set("definitions", json_of_pairs(parts.definitions));
    if (!parts.related_synonyms.empty())
      texts.set("related", json_of_pairs(parts.related_synonyms));
    texts.set("duplicate_edges", parts.report.duplicate_edges);
    texts.set("self_edges", parts.report.self_edges);
    texts.set("read_as", parts.report.read_as);
    texts.set("skipped", json_of_pairs(parts.report.skipped));
    texts.set("warnings", parts.report.warnings);
    texts.set("options", parts.report.options.json());
    texts.set("unused_columns", parts.report.unused_columns);
    texts.set("records_without_node", parts.report.records_without_node);
  }
  // A warning may name a file, in any encoding.
  if (!texts.empty()) texts_ = texts.dump({.repair = true});
}

void PackedHierarchy::put(std::vector<SafetensorsEntry>& entries) const {
  const auto add_list = [&entries](const char* name, const char* dtype, const auto& list) {
    if (list.empty()) return;
    entries.push_back({name, dtype, {std::ssize(list)}, std::as_bytes(std::span(list))});
  };
  entries.push_back(entry_of(kEdgesEntry, endpoints_, 2));
  add_list(kWeightsEntry, "F64", weights_);
  add_list(kTextsEntry, "U8", texts_);
}

bool has_packed_hierarchy(const SafetensorsFile& file) {
  return std::ranges::any_of(
      std::array{kEdgesEntry, kWeightsEntry, kTextsEntry, kRawEdgesEntry, kRawTextsEntry},
      [&](const char* name) { return find_entry(file, name) != nullptr; });
}

Hierarchy unpack_hierarchy(const SafetensorsFile& file, std::vector<std::string> names,
                           std::vector<std::string> labels) {
  HierarchyParts parts{std::move(names), unpack_edges(file), std::move(labels)};
  for (const char* name : {kTextsEntry, kRawTextsEntry}) {
    if (const SafetensorsEntry* texts = find_entry(file, name)) unpack_texts(*texts, parts);
  }
  const std::size_t stored = parts.edges.size();
  Hierarchy out = Hierarchy::from_parts(std::move(parts));
  if (out.edges().size() != stored) throw JsonError("a repeated edge or a self-edge");
  return out;
}

}  // namespace spiraltorch
