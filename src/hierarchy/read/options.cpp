// Converts `ReadOptions` to and from JSON.

#include "base/json.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

using Column = ReadOptions::Column;

// The options that convert to and from JSON by their type alone.
template <class Options, class Visit>
void visit_plain_options(Options& o, const Visit& visit) {
  visit("parents", o.parents);
  visit("header", o.header);
  visit("id", o.id);
  visit("label", o.label);
  visit("definition", o.definition);
  visit("children", o.children);
  visit("language", o.language);
  visit("relation", o.relations);
  visit("delimiter", o.delimiter);
  visit("quotechar", o.quotechar);
  visit("encoding", o.encoding);
  visit("format", o.format);
  visit("part", o.part);
}

Json option_json(bool value) { return value; }
Json option_json(char value) { return std::string(1, value); }
Json option_json(const std::string& value) { return value; }
Json option_json(const Column& column) {
  return std::visit([](const auto& value) { return Json(value); }, column);
}
template <class T>
Json option_json(const std::optional<T>& value) {
  return value ? option_json(*value) : Json();
}
// A list of one item is written as that item.
template <class T>
Json option_json(const std::vector<T>& values) {
  if (values.size() < 2) return values.empty() ? Json() : option_json(values[0]);
  Json out = Json::array();
  for (const T& value : values) out.push_back(option_json(value));
  return out;
}

void get_option(const Json& json, bool& value) { json.get_to(value); }
void get_option(const Json& json, char& value) { value = json.string()[0]; }
void get_option(const Json& json, std::string& value) { json.get_to(value); }
void get_option(const Json& json, Column& column) {
  column = json.is_string() ? Column(json.string()) : Column(json.get<std::int64_t>());
}
template <class T>
void get_option(const Json& json, std::optional<T>& value) {
  get_option(json, value.emplace());
}
template <class T>
void get_option(const Json& json, std::vector<T>& values) {
  if (!json.is_array()) return get_option(json, values.emplace_back());
  for (const Json& item : json) get_option(item, values.emplace_back());
}

}  // namespace

std::string ReadOptions::json() const {
  Json out = Json::object(), listed = Json::array();
  if (layout) out.set("layout", *layout);
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const Json own = option_json(columns[i]);
    const bool is_pair = i < level_labels.size() && level_labels[i];
    listed.push_back(is_pair ? Json::array({own, option_json(level_labels[i])}) : own);
  }
  if (!columns.empty()) out.set("columns", listed);
  visit_plain_options(*this, [&out](const char* name, const auto& option) {
    if (const Json value = option_json(option); !value.is_null()) out.set(name, value);
  });
  if (no_label) out.set("label", Json::array());
  if (reverse) out.set("reverse", true);
  if (lengths) out.set("lengths", true);
  if (synonyms) out.set("synonyms", true);
  if (!guard_formulas) out.set("guard_formulas", false);
  return out.dump({.repair = true});
}

ReadOptions ReadOptions::from_json(std::string_view json) try {
  const Json given = Json::parse(json);
  ReadOptions out;
  const auto get = [&given](const char* name, auto& option) {
    if (const Json* value = given.find(name)) get_option(*value, option);
  };
  visit_plain_options(out, get);
  get("layout", out.layout);
  get("reverse", out.reverse);
  get("lengths", out.lengths);
  get("synonyms", out.synonyms);
  get("guard_formulas", out.guard_formulas);
  out.no_label = given.contains("label") && out.label.empty();
  const Json columns = given.contains("columns") ? given["columns"] : Json::array();
  for (const Json& column : columns) {
    get_option(column.is_array() ? column.at(0) : column, out.columns.emplace_back());
    if (!column.is_array()) continue;
    out.level_labels.resize(out.columns.size());
    get_option(column.at(1), out.level_labels.back());
  }
  return out;
} catch (const JsonError& e) {
  fail(Errc::invalid_value, "ReadOptions", text("got ", e.what(), ", expected reading options"));
}

bool names_columns(const ReadOptions& options) {
  return !options.columns.empty() || !options.parents.empty();
}

}  // namespace spiraltorch
