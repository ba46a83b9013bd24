#pragma once

// The route table. Argument validation and /openapi.json are both derived from its JSON Schemas.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/json.hpp"
#include "serve/http.hpp"
#include "serve/model.hpp"

namespace spiraltorch::serve {

struct Parameter {
  const char *name, *description;
  Json schema;
  bool required = !schema.contains("default");
};

/// The input of a handler. The arguments are validated, with defaults filled in.
struct Call {
  const Model& model;
  const Hierarchy& hierarchy;  ///< in the language that the request selects
  const ServerOptions& options;
  const Request& request;
  Json arguments;

  [[nodiscard]] const std::string& operator[](const char* name) const {
    return arguments[name].string();
  }
  [[nodiscard]] std::int64_t integer(const char* name) const {
    return static_cast<std::int64_t>(arguments[name].get<double>());
  }
};

enum Trait : unsigned {
  kGet = 1,
  kPost = 2,
  kReconciliation = 4,  ///< takes forms, ignores unknown parameters, and allows loopback origins
  kClassifier = 8,      ///< requires a model with a classifier
  kEmbedding = 16
};

struct Route {
  std::string_view path, summary;
  unsigned traits;
  std::vector<Parameter> parameters;
  Json result;  ///< the schema of what `answer` returns
  std::function<Json(const Call&)> answer;

  [[nodiscard]] bool has(Trait trait) const { return (traits & trait) != 0; }
  /// What the model lacks for this route, such as "a classifier"; null if nothing.
  [[nodiscard]] const char* missing(const Model& model) const;
  /// Parses the query string or the body. Throws HttpError if it does not match `parameters`.
  [[nodiscard]] Json arguments(const Request& request) const;
};

/// The parameter of the routes that return labels.
[[nodiscard]] Parameter language_parameter();
[[nodiscard]] std::vector<Route> api_routes(const ServerOptions& options);
[[nodiscard]] std::vector<Route> reconciliation_routes();
/// Returns the OpenAPI 3.1 description of the routes that the model supports.
[[nodiscard]] Json openapi(const std::vector<Route>& routes, const Model& model, bool has_token);

/// Validates a value against a schema built by the functions below: 400 if it is invalid, 413 for
/// too many items.
void check_value(std::string_view name, const Json& value, const Json& schema);
/// Parses a JSON object. Throws HttpError 400 for anything else.
[[nodiscard]] Json parse_object(std::string_view name, std::string_view json);

[[nodiscard]] inline Json typed(const char* type) { return {{"type", type}}; }
[[nodiscard]] inline Json nullable(const char* type) {
  return {{"type", Json::array({type, "null"})}};
}
[[nodiscard]] inline Json array_of(Json items) {
  return {{"type", "array"}, {"items", std::move(items)}};
}
[[nodiscard]] inline Json bounded(const char* type, int least, int most) {
  return {{"type", type}, {"minimum", least}, {"maximum", most}};
}
/// The schema of an object in which all these properties are required.
[[nodiscard]] Json object_of(const Json& properties);
/// The object with one more member.
[[nodiscard]] inline Json with(Json object, std::string_view name, Json value) {
  object.set(name, std::move(value));
  return object;
}

}  // namespace spiraltorch::serve
