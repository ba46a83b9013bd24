#include <algorithm>

#include "base/index.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/table_head.hpp"
#include "serve/route.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/version.hpp"

// The Reconciliation Service API 0.2 of the W3C Entity Reconciliation Community Group.
namespace spiraltorch::serve {
namespace {

constexpr int kMostCandidates = 100, kSuggestions = 10;
constexpr double kMatchConfidence = 0.95;  // with a calibrated classifier, at most 5% are wrong

Json entity_types() { return Json::array({{{"id", "node"}, {"name", "Node"}}}); }

// OpenRefine shows only the name, so ambiguous names get their parent: "Accessories (Phones)".
std::string entity_name(const Hierarchy& h, std::int32_t node) {
  const LabelIndex& index = labels_of(h);
  const auto is_unique = [&](std::int32_t one) {
    return index.nodes.size(index.label_of[at(one)]) == 1;
  };
  if (is_unique(node)) return std::string(short_label(h, node));
  const std::int32_t up = graph_of(h)[node].up;
  std::string where = up < 0          ? "top level"
                      : is_unique(up) ? std::string(short_label(h, up))
                                      : listed_path(h, up);
  if (index.has_twin[at(node)]) where += ", " + h.nodes()[at(node)];
  return text(short_label(h, node), " (", where, ')');
}

Json entity(const Hierarchy& h, std::int32_t node) {
  return {{"id", h.nodes()[at(node)]},
          {"name", entity_name(h, node)},
          {"description", listed_path(h, node)}};
}

Json manifest(const Call& c) {
  const char* scheme = c.request.header("X-Forwarded-Proto") == "https" ? "https://" : "http://";
  const std::string base = scheme + c.request.header("Host");
  const Json out{
      {"versions", Json::array({"0.2"})},
      {"name", c.model.taxonomy->title},
      {"serviceVersion", version()},
      {"identifierSpace", base + "/#node="},
      {"schemaSpace", "http://www.w3.org/2004/02/skos/core#Concept"},
      {"defaultTypes", entity_types()},
      {"batchSize", std::min<std::int64_t>(c.options.max_batch, 50)},
      {"view", {{"url", base + "/#node={{id}}"}}},
      {"suggest", {{"entity", {{"service_url", base}, {"service_path", "/reconcile/suggest"}}}}}};
  return c.options.token ? with(out, "authentication", typed("basic")) : out;
}

// Lists exact name matches first, then the classifier's predictions or else the most similar nodes.
Json candidates(const Call& c, const std::string& query, std::int64_t limit) {
  Json out = Json::array();
  NodeIds listed;
  const auto add = [&](std::int32_t node, double score, bool match) {
    if (node < 0 || std::ssize(listed) == limit || std::ranges::count(listed, node) > 0) return;
    Json one = with(entity(c.hierarchy, node), "type", entity_types());
    out.push_back(
        with(with(std::move(one), "score", 100 * score), "match", match && listed.empty()));
    listed.push_back(node);
  };
  if (query.empty()) return out;
  const NodeIds exact = c.model.taxonomy->nodes_named(query);
  for (const std::int32_t node : exact) add(node, 1, exact.size() == 1);
  for (const NodeMatch& synonym : c.model.taxonomy->hierarchy.resolve(query))
    add(synonym.node, 1, false);
  if (c.model.classifier) {
    for (const PathAnswer& one : c.model.classifier->top(c.model.cells(query), limit)) {
      add(c.model.node_of(one), one.confidence,
          one.calibrated && one.confidence >= kMatchConfidence);
    }
  } else if (const SemanticIndex* index = c.model.taxonomy->index(IndexUse::search)) {
    const std::vector<RankedNodes> found = index->search({query}, limit);
    for (const auto& [name, score] : found[0]) add(c.hierarchy.index(name), score, false);
  }
  return out;
}

Json reconcile(const Call& c) {
  if (!c.arguments.contains("queries")) return manifest(c);
  const Json queries = parse_object("queries", c["queries"]);
  check_value("queries", queries, with(typed("object"), "maxItems", c.options.max_batch));
  Json results = Json::object();
  for (const auto& [key, query] : queries.items()) {
    check_value("queries", query, typed("object"));
    const Json *words = query.find("query"), *limit = query.find("limit");
    if (words != nullptr) check_value("query", *words, typed("string"));
    if (limit != nullptr) check_value("limit", *limit, bounded("integer", 1, INT32_MAX));
    const auto count = std::min(static_cast<int>(query.value("limit", 5.0)), kMostCandidates);
    const std::string wanted(words == nullptr ? "" : io::stripped(words->string()));
    results.set(key, {{"result", candidates(c, wanted, count)}});
  }
  return results;
}

Json suggest_entities(const Call& c) {
  Json result = Json::array();
  if (io::stripped(c["prefix"]).empty()) return {{"result", result}};
  const auto found = c.hierarchy.find(c["prefix"], c.integer("cursor") + kSuggestions);
  for (auto i = at(c.integer("cursor")); i < found.size(); ++i) {
    result.push_back(entity(c.hierarchy, c.hierarchy.index(found[i])));
  }
  return {{"result", result}};
}

}  // namespace

std::vector<Route> reconciliation_routes() {
  const Parameter queries{"queries", "A batch of queries; without it the manifest is returned",
                          with(typed("string"), "contentMediaType", "application/json"), false};
  const Parameter prefix{"prefix", "What the user has typed", typed("string")};
  const Parameter cursor{"cursor", "The suggestions to skip",
                         with(bounded("integer", 0, 1000), "default", 0)};
  const Json suggestions =
      array_of(object_of({{"id", typed("string")}, {"name", typed("string")}}));
  return {{"/reconcile",
           "Reconciliation Service API 0.2",
           kGet | kPost | kReconciliation,
           {queries, language_parameter()},
           typed("object"),
           reconcile},
          {"/reconcile/suggest",
           "Complete a node's name",
           kGet | kReconciliation,
           {prefix, cursor, language_parameter()},
           object_of({{"result", suggestions}}),
           suggest_entities}};
}

}  // namespace spiraltorch::serve
