#include <algorithm>

#include "base/index.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/table_head.hpp"
#include "serve/route.hpp"

// The JSON API. Its routes have the names of the commands.
namespace spiraltorch::serve {
namespace {

using Names = std::vector<std::string>;

constexpr int kMostResults = 100, kMostListed = 10000;

Parameter node_parameter(const char* name = "node") {
  return {name, "A node's name, unique label or path", typed("string")};
}

Parameter k_parameter(int usual, int most = kMostResults) {
  return {"k", "The number of results", with(bounded("integer", 1, most), "default", usual)};
}

Json node_fields() {
  return {{"name", typed("string")}, {"label", typed("string")}, {"path", typed("string")}};
}

Json nodes_schema(const Json& fields) {
  return object_of({{"nodes", array_of(object_of(fields))}});
}

// The empty name means the top level. A node that is only in the embedding has a one-node path.
Json node_json(const Hierarchy& h, const std::string& name) {
  if (name.empty() || !h.contains(name)) return {{"name", name}, {"label", name}, {"path", name}};
  const std::int32_t node = h.index(name);
  return {{"name", name}, {"label", short_label(h, node)}, {"path", listed_path(h, node)}};
}

Json nodes_json(const Hierarchy& h, std::span<const std::string> names) {
  Json nodes = Json::array();
  for (const std::string& name : names) nodes.push_back(node_json(h, name));
  return {{"nodes", std::move(nodes)}};
}

Json ranking_json(const Hierarchy& h, const RankedNodes& ranking, const char* score) {
  Json nodes = Json::array();
  for (const auto& [name, value] : ranking) nodes.push_back(with(node_json(h, name), score, value));
  return {{"nodes", std::move(nodes)}};
}

Json look_up(const Call& c) {
  const std::string& name = c.hierarchy.nodes()[at(c.hierarchy.index(c["node"]))];
  return with(node_json(c.hierarchy, name), "definition", c.hierarchy.definition(name));
}

Json health(const Call&) { return {{"status", "ok"}}; }

Json distance(const Call& c) {
  const auto edges = c.hierarchy.distance(c["a"], c["b"]);
  return edges ? Json(*edges) : Json();
}

Json most_similar(const Call& c) {
  const auto nodes = c.hierarchy.most_similar(c["node"], c.integer("k"), {.method = c["method"]});
  return ranking_json(c.hierarchy, nodes, "score");
}

Json nearest(const Call& c) {
  const Hierarchy& h = c.hierarchy;  // may have labels and paths that the embedding lacks
  const std::string& name = h.contains(c["node"]) ? h.nodes()[at(h.index(c["node"]))] : c["node"];
  const auto nodes = c.model.taxonomy->embedding->nearest(name, c.integer("k"));
  return ranking_json(h, nodes, "distance");
}

Json find(const Call& c) {
  if (io::stripped(c["text"]).empty()) return nodes_json(c.hierarchy, {});
  return nodes_json(c.hierarchy, c.hierarchy.find(c["text"], c.integer("k")));
}

// Builds a route that returns a paginated list of nodes.
Route list_route(const char* path, const char* summary, std::vector<Parameter> parameters,
                 const std::function<Names(const Call&)>& list) {
  parameters.push_back({"limit", "The most nodes to return",
                        with(bounded("integer", 1, kMostListed), "default", 1000)});
  parameters.push_back(
      {"offset", "The nodes to skip", with(bounded("integer", 0, INT32_MAX), "default", 0)});
  const auto answer = [list](const Call& c) {
    const Names all = list(c);
    const auto rest = std::span(all).subspan(std::min(at(c.integer("offset")), all.size()));
    const auto page = rest.first(std::min(at(c.integer("limit")), rest.size()));
    return with(nodes_json(c.hierarchy, page), "total", all.size());
  };
  const Json result =
      object_of({{"nodes", array_of(object_of(node_fields()))}, {"total", typed("integer")}});
  return {path, summary, kGet, std::move(parameters), result, answer};
}

Route relatives(const char* path, const char* summary,
                Names (Hierarchy::*query)(std::string_view) const) {
  return list_route(path, summary, {node_parameter()},
                    [query](const Call& c) { return (c.hierarchy.*query)(c["node"]); });
}

// Builds a route that returns one value for a pair of nodes.
Route pair_route(const char* path, const char* summary, const char* key, const Json& schema,
                 const std::function<Json(const Call&)>& value) {
  return {path,
          summary,
          kGet,
          {node_parameter("a"), node_parameter("b")},
          object_of({{key, schema}}),
          [key, value](const Call& c) { return Json{{key, value(c)}}; }};
}

std::vector<Route> hierarchy_routes() {
  const Json methods = Json::array({"wu_palmer", "path", "jaccard", "lin", "resnik"});
  const Parameter method{"method",
                         "The measure of similarity",
                         {{"type", "string"}, {"enum", methods}, {"default", methods[0]}}};
  Route similarity =
      pair_route("/similarity", "The similarity of two nodes", "similarity", typed("number"),
                 [](const Call& c) { return c.hierarchy.similarity(c["a"], c["b"], c["method"]); });
  similarity.parameters.push_back(method);
  return {
      {"/node",
       "Look up a node",
       kGet,
       {node_parameter()},
       object_of(with(node_fields(), "definition", typed("string"))),
       look_up},
      list_route("/roots", "The nodes without parents", {},
                 [](const Call& c) { return c.hierarchy.roots(); }),
      relatives("/parents", "A node's parents", &Hierarchy::parents),
      relatives("/children", "A node's children", &Hierarchy::children),
      relatives("/ancestors", "A node's ancestors, nearest first", &Hierarchy::ancestors),
      relatives("/descendants", "A node's descendants, nearest first", &Hierarchy::descendants),
      relatives("/siblings", "A node's siblings", &Hierarchy::siblings),
      relatives("/path", "The path from the root to a node", &Hierarchy::path),
      list_route("/common", "The lowest common ancestors",
                 {node_parameter("a"), node_parameter("b")},
                 [](const Call& c) { return c.hierarchy.lowest_common_ancestors(c["a"], c["b"]); }),
      pair_route("/is-ancestor", "Whether a is an ancestor of b", "is_ancestor", typed("boolean"),
                 [](const Call& c) { return c.hierarchy.is_ancestor(c["a"], c["b"]); }),
      pair_route("/distance", "The edges between two nodes", "distance", nullable("integer"),
                 distance),
      similarity,
      {"/similar",
       "The most similar nodes",
       kGet,
       {node_parameter(), k_parameter(10), method},
       nodes_schema(with(node_fields(), "score", typed("number"))),
       most_similar},
      {"/nearest",
       "The nearest nodes in the embedding",
       kGet | kEmbedding,
       {node_parameter(), k_parameter(10)},
       nodes_schema(with(node_fields(), "distance", typed("number"))),
       nearest},
      {"/find",
       "Search labels and synonyms, tolerating typos",
       kGet,
       {{"text", "A label or a part of one", typed("string")}, k_parameter(10)},
       nodes_schema(node_fields()),
       find}};
}

Json prediction_json(const Model& model, const PathAnswer& one) {
  const std::int32_t node = model.node_of(one);
  return {{"node", node < 0 ? Json() : Json(model.taxonomy->hierarchy.nodes()[at(node)])},
          {"path", one.path},
          {"labels", one.labels},
          {"confidence", one.confidence},
          {"confidences", one.confidences},
          {"complete", one.complete},
          {"calibrated", one.calibrated}};
}

std::vector<std::vector<PathAnswer>> predict(const Call& c, const Names& texts) {
  const PathClassifier& classifier = *c.model.classifier;
  PathQuestion question;
  if (const Json* given = c.arguments.find("threshold")) question.threshold = given->get<double>();
  std::vector<Names> rows;
  for (const std::string& text : texts) rows.push_back(c.model.cells(text));
  std::vector<std::vector<PathAnswer>> out;
  if (c.arguments.contains("k")) {
    for (const Names& row : rows) {
      std::erase_if(out.emplace_back(classifier.top(row, c.integer("k"))),
                    [&](const PathAnswer& one) { return one.confidence < question.threshold; });
    }
    return out;
  }
  if (classifier.threshold()) return classifier.predict_labels(rows, question);
  const PathAnswers all = classifier.predict_many(rows, question);
  for (std::int64_t row = 0; row < all.size(); ++row) out.emplace_back().push_back(all[row]);
  return out;
}

std::vector<Json> classify(const Call& c, const Names& texts) {
  std::vector<Json> results;
  for (const std::vector<PathAnswer>& answers : predict(c, texts)) {
    Json predictions = Json::array();
    for (const PathAnswer& one : answers) predictions.push_back(prediction_json(c.model, one));
    results.push_back({{"predictions", std::move(predictions)}});
  }
  return results;
}

// A blank text has no results, so that an empty cell does not fail its batch.
template <IndexUse use>
std::vector<Json> rank_texts(const Call& c, const Names& texts) {
  const auto is_filled = [](const std::string& text) { return !io::stripped(text).empty(); };
  Names given = c.arguments.value("definitions", Names(texts.size())), filled, definitions;
  if (c.arguments.contains("definition")) given = {c["definition"]};
  if (given.size() != texts.size()) throw HttpError(400, "definitions: expected one for each text");
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (!is_filled(texts[i])) continue;
    filled.push_back(texts[i]);
    definitions.push_back(given[i]);
  }
  const SemanticIndex* index = c.model.taxonomy->index(use);
  if (index == nullptr)
    throw HttpError(404, "this route needs a hierarchy whose names have letters");
  const auto rankings = use == IndexUse::search
                            ? index->search(filled, c.integer("k"))
                            : index->suggest_parents(filled, c.integer("k"), definitions);
  std::vector<Json> results;
  std::size_t next = 0;
  for (const std::string& text : texts) {
    results.push_back(
        ranking_json(c.hierarchy, is_filled(text) ? rankings[next++] : RankedNodes(), "score"));
  }
  return results;
}

}  // namespace

std::vector<Route> api_routes(const ServerOptions& options) {
  std::vector<Route> routes = hierarchy_routes();
  // Adds a route for one text, and the corresponding batch route.
  const auto add = [&](Route one, const char* batch_path, auto answer) {
    const auto many = [answer](const Call& c) {
      return Json{{"results", answer(c, c.arguments["texts"].get<Names>())}};
    };
    Route batch{batch_path,
                one.summary,
                one.traits,
                one.parameters,
                object_of({{"results", array_of(one.result)}}),
                many};
    batch.parameters.push_back(
        {"texts", "The texts", with(array_of(typed("string")), "maxItems", options.max_batch)});
    one.parameters.push_back({"text", "The text", typed("string")});
    one.traits |= kGet;
    one.answer = [answer](const Call& c) { return std::move(answer(c, {c["text"]})[0]); };
    routes.insert(routes.end(), {one, batch});
  };
  const Json ranking = nodes_schema(with(node_fields(), "score", typed("number")));
  add({"/search", "Search nodes by meaning", kPost, {k_parameter(10)}, ranking, {}},
      "/search/batch", rank_texts<IndexUse::search>);
  add({"/suggest", "Suggest parents for a new node", kPost, {k_parameter(5, 64)}, ranking, {}},
      "/suggest/batch", rank_texts<IndexUse::parents>);
  routes[routes.size() - 2].parameters.push_back(
      {"definition", "What the text means", typed("string"), false});
  routes.back().parameters.push_back(
      {"definitions", "One for each text; an empty string for none",
       with(array_of(typed("string")), "maxItems", options.max_batch), false});
  for (Route& route : routes) {
    const Json& fields = route.result["properties"];
    if (fields.contains("nodes") || fields.contains("results") || fields.contains("label"))
      route.parameters.push_back(language_parameter());
  }

  const Json prediction = object_of({{"node", nullable("string")},
                                     {"path", array_of(typed("string"))},
                                     {"labels", array_of(typed("string"))},
                                     {"confidence", typed("number")},
                                     {"confidences", array_of(typed("number"))},
                                     {"complete", typed("boolean")},
                                     {"calibrated", typed("boolean")}});
  const Parameter top{"k", "Return the k most likely classes", bounded("integer", 1, kMostResults),
                      false};
  const Parameter threshold{"threshold", "The least confidence", bounded("number", 0, 1), false};
  add({"/classify",
       "Classify text",
       kPost | kClassifier,
       {top, threshold},
       object_of({{"predictions", array_of(prediction)}}),
       {}},
      "/classify/batch", classify);
  routes.push_back({"/healthz",
                    "Whether the server is up",
                    kGet,
                    {},
                    object_of({{"status", typed("string")}}),
                    health});
  return routes;
}

}  // namespace spiraltorch::serve
