#include "serve/route.hpp"

#include <algorithm>
#include <cmath>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/version.hpp"

namespace spiraltorch::serve {
namespace {

constexpr const char *kJsonType = "application/json",
                     *kFormType = "application/x-www-form-urlencoded";

[[noreturn]] void reject(std::string_view name, std::string_view got, std::string_view expected) {
  throw HttpError(400, text(shown(name), ": got ", shown(got), ", expected ", expected));
}

// Converts a value of a query string or form, where numbers also arrive as strings.
Json value_of(const std::string& given, const Parameter* parameter) {
  if (parameter == nullptr || parameter->schema["type"] == "string") return given;
  try {
    return Json::parse(given);
  } catch (const JsonError&) {
    return given;
  }
}

const Parameter* find_parameter(const Route& route, std::string_view name) {
  const auto found = std::ranges::find(route.parameters, name, &Parameter::name);
  return found == route.parameters.end() ? nullptr : &*found;
}

Json given_arguments(const Route& route, const Request& request) {
  Fields fields = request.query;
  if (request.method == "POST") {
    const std::string type = small_letters(request.header("Content-Type"));
    const char* expected = route.has(kReconciliation) ? kFormType : kJsonType;
    if (type.substr(0, type.find_first_of("; ")) != expected) {
      throw HttpError(415, text("Content-Type: got '", shown(type), "', expected ", expected));
    }
    if (route.has(kReconciliation)) {
      std::ranges::move(parse_form(request.read_body()), std::back_inserter(fields));
    } else {
      if (!fields.empty()) reject(fields[0].first, "it in the URL", "it in the body of a POST");
      return parse_object("body", request.read_body());
    }
  }
  Json out = Json::object();
  for (const auto& [name, value] : fields) {
    const Parameter* parameter = find_parameter(route, name);
    if (parameter == nullptr && route.has(kReconciliation)) continue;
    if (out.contains(name)) reject(name, "several values", "one");
    if (find_invalid_utf8(value)) reject(name, "other bytes", "UTF-8");
    out.set(name, value_of(value, parameter));
  }
  return out;
}

Json content(const char* description, const char* type, const Json& schema) {
  return {{"description", description}, {"content", {{type, {{"schema", schema}}}}}};
}

Json operation(const Route& route, const std::string& method) {
  Json query = Json::array(), properties = Json::object(), required = Json::array();
  for (const Parameter& p : route.parameters) {
    query.push_back({{"name", p.name},
                     {"in", "query"},
                     {"description", p.description},
                     {"required", p.required},
                     {"schema", p.schema}});
    properties.set(p.name, with(p.schema, "description", p.description));
    if (p.required) required.push_back(p.name);
  }
  std::string id = text(method, route.path);
  std::ranges::replace_if(id, [](char c) { return c == '/' || c == '-'; }, '_');
  const Json error = content("What is wrong", kJsonType, object_of({{"error", typed("string")}}));
  const Json out{
      {"operationId", id},
      {"summary", route.summary},
      {"responses",
       {{"200", content("The result", kJsonType, route.result)}, {"4XX", error}, {"503", error}}}};
  if (method == "get") return with(out, "parameters", query);
  const Json body{{"type", "object"},
                  {"properties", properties},
                  {"required", required},
                  {"additionalProperties", route.has(kReconciliation)}};
  const char* type = route.has(kReconciliation) ? kFormType : kJsonType;
  return with(out, "requestBody", with(content("The arguments", type, body), "required", true));
}

}  // namespace

Parameter language_parameter() {
  return {"language", "The language tag of the labels, such as de", typed("string"), false};
}

Json object_of(const Json& properties) {
  Json required = Json::array();
  for (const JsonMember& member : properties.items()) required.push_back(member.name);
  return {{"type", "object"}, {"properties", properties}, {"required", required}};
}

Json parse_object(std::string_view name, std::string_view json) {
  try {
    Json out = Json::parse(json, JsonNames::unique);
    if (!out.is_object()) reject(name, out.type_name(), "a JSON object");
    return out;
  } catch (const JsonError& error) {
    reject(name, error.what(), "a JSON object");
  }
}

void check_value(std::string_view name, const Json& value, const Json& schema) {
  const std::string& type = schema["type"].string();
  const bool fits = type == "integer" ? value.is_number() &&
                                            std::trunc(value.get<double>()) == value.get<double>()
                                      : type == value.type_name();
  if (!fits) reject(name, value.dump(), text("a value of type ", type));
  if (const Json* words = schema.find("enum"); words && std::ranges::count(*words, value) == 0) {
    reject(name, value.dump(), text("one of ", words->dump()));
  }
  if (value.is_number() && (value.get<double>() < schema["minimum"].get<double>() ||
                            value.get<double>() > schema["maximum"].get<double>())) {
    reject(name, value.dump(), text(schema["minimum"].dump(), " to ", schema["maximum"].dump()));
  }
  if (const std::size_t most = schema.value("maxItems", value.size()); value.size() > most) {
    throw HttpError(413, text(name, ": got ", value.size(), " items, expected at most ", most));
  }
  for (std::size_t i = 0; value.is_array() && i < value.size(); ++i) {
    check_value(text(name, '[', i, ']'), value[i], schema["items"]);
  }
}

const char* Route::missing(const Model& model) const {
  if (has(kClassifier) && !model.classifier) return "a classifier";
  return has(kEmbedding) && !model.taxonomy->embedding ? "an embedding" : nullptr;
}

Json Route::arguments(const Request& request) const {
  Json out = given_arguments(*this, request);
  for (const auto& [name, value] : out.items()) {
    if (const Parameter* parameter = find_parameter(*this, name)) {
      check_value(name, value, parameter->schema);
      continue;
    }
    std::vector<std::string> known;
    known.reserve(parameters.size());
    for (const Parameter& parameter : parameters) known.emplace_back(parameter.name);
    reject(name, "an unknown parameter", known.empty() ? "none" : shown_names(known));
  }
  for (const Parameter& parameter : parameters) {
    if (out.contains(parameter.name)) continue;
    if (parameter.required) reject(parameter.name, "nothing", "a value");
    if (const Json* value = parameter.schema.find("default")) out.set(parameter.name, *value);
  }
  return out;
}

Json openapi(const std::vector<Route>& routes, const Model& model, bool has_token) {
  Json paths = Json::object();
  for (const Route& route : routes) {
    Json methods = Json::object();
    if (route.has(kGet)) methods.set("get", operation(route, "get"));
    if (route.has(kPost)) methods.set("post", operation(route, "post"));
    if (route.missing(model) == nullptr) paths.set(route.path, std::move(methods));
  }
  Json out{{"openapi", "3.1.0"},
           {"info", {{"title", model.taxonomy->title}, {"version", version()}}},
           {"paths", paths}};
  if (!has_token) return out;
  out.set("components",
          {{"securitySchemes", {{"token", with(typed("http"), "scheme", "bearer")}}}});
  return with(out, "security", Json::array({{{"token", Json::array()}}}));
}

}  // namespace spiraltorch::serve
