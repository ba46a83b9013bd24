// Spells `ReadOptions` for Python, the command and C++, so that users can paste them.
#include <algorithm>
#include <string>
#include <vector>

#include "base/json.hpp"
#include "base/shell_word.hpp"
#include "base/shown.hpp"
#include "base/strings.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"
#include "io/graph/graph_table.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kLongestAdvice = 3000;  // bytes; names from a file can have any length

std::string python_literal(const Json& value) {
  if (value.is_boolean()) return value.get<bool>() ? "True" : "False";
  if (value.is_array()) {
    std::vector<std::string> items;
    for (const Json& item : value) items.push_back(python_literal(item));
    return text('[', join(items, ", "), ']');
  }
  const std::string json = printable(value.dump());
  const bool is_plain = value.is_string() && json.find_first_of("'\\") == std::string::npos;
  return is_plain ? text('\'', value.string(), '\'') : json;
}

// Formats a value for a flag, joining a list with commas. `half` selects one element of each pair.
std::string flag_value(const Json& value, std::size_t half = 0) {
  if (!value.is_array()) return value.is_string() ? value.string() : value.dump();
  std::vector<std::string> items;
  for (const Json& item : value) {
    items.push_back(item.is_array() ? flag_value(item.at(half))
                    : half == 0     ? flag_value(item)
                                    : "");
  }
  return join(items, ",");
}

// Formats the items of a list for C++. `half` selects one element of each pair.
std::string cpp_list(const Json& value, std::size_t half = 0) {
  std::vector<std::string> items;
  for (const Json& item : value.is_array() ? value : Json::array({value})) {
    items.push_back(item.is_array() ? item.at(half).dump()
                    : half == 0     ? item.dump()
                                    : "std::nullopt");
  }
  return text('{', join(items, ", "), '}');
}

// Spells the options that select a reading. The designators must follow the order of the members.
std::string cpp_initialiser(const ReadOptions& options) {
  const Json json = Json::parse(options.json());
  std::vector<std::string> out;
  for (const char* name : {"columns", "header", "reverse", "format", "layout", "level_labels", "id",
                           "label", "definition", "children", "parents", "synonyms"}) {
    const bool is_half = name == std::string_view("level_labels");
    const Json* value = json.find(is_half ? "columns" : name);
    if (value == nullptr || (is_half && std::ranges::none_of(*value, &Json::is_array))) continue;
    const bool is_list = io::is_listed("columns level_labels label children parents", name);
    const std::string literal = is_list ? cpp_list(*value, is_half ? 1 : 0) : value->dump();
    out.push_back(literal == "{}" ? ".no_label = true"
                                  : text('.', name, " = ", printable(literal)));
  }
  return text('{', join(out, ", "), '}');
}

}  // namespace

std::string python_arguments(const ReadOptions& options) {
  std::vector<std::string> out;
  const Json json = Json::parse(options.json());
  for (const auto& [name, value] : json.items()) out.push_back(name + '=' + python_literal(value));
  return join(out, ", ");
}

std::string reading_flags(const ReadOptions& options) {
  std::vector<std::string> out;
  const auto add = [&out](const std::string& flag, const std::string& value) {
    out.push_back(text("--", flag, value.starts_with('-') ? '=' : ' ',
                       shell_word(value == "\t" ? "tab" : value)));
  };
  const Json json = Json::parse(options.json());
  for (const auto& [name, value] : json.items()) {
    if (value.is_boolean() || (value.is_array() && value.empty())) {
      out.push_back((value.dump() == "true" ? "--" : "--no-") + name);
      std::ranges::replace(out.back(), '_', '-');
      continue;
    }
    const bool is_role = name == "id" || name == "label" || name == "definition";
    add(is_role             ? name + "-column"
        : name == "parents" ? "parent-columns"
                            : name,
        flag_value(value));
    if (value.is_array() && std::ranges::any_of(value, &Json::is_array))
      add("level-labels", flag_value(value, 1));
  }
  return join(out, " ");
}

std::string pasteable(ReadOptions options) {
  // Advice adds to the caller's options, so it leaves out those that no reading changes.
  options.delimiter.reset();
  options.quotechar.reset();
  options.encoding.reset();
  options.part.reset();
  options.language.reset();
  options.relations.clear();
  options.lengths = false;
  options.guard_formulas = true;
  std::string spellings = text(python_arguments(options), " (command: ", reading_flags(options),
                               "; C++: ", cpp_initialiser(options), ')');
  if (spellings.size() <= kLongestAdvice) return spellings;

  std::vector<std::string> names;
  const Json json = Json::parse(options.json());
  for (const auto& [name, value] : json.items()) names.push_back(name + '=');
  return join(names, ", ") + " with names that are too long to show";
}

void refuse_readings(const io::Table& table, std::string_view cause,
                     const std::vector<PlausibleReading>& readings) {
  std::string message(cause);
  for (const auto& [purpose, options] : readings) {
    message += text(". To ", purpose, ", pass ", pasteable(options));
  }
  // Lines that were taken for paths or an outline may be a table too.
  const auto* graph = dynamic_cast<const io::GraphTable*>(&table);
  if (graph == nullptr || graph->node_names() == io::GraphTable::Names::paths) {
    message += read::kOtherLayout;
  }
  table.fail_file(message);
}

}  // namespace spiraltorch
