#include <yaml.h>

#include <algorithm>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/non_copyable.hpp"
#include "base/shown.hpp"
#include "io/formats.hpp"
#include "io/graph/formats.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// YAML, parsed by libyaml and rewritten as JSON with the same line numbers, for the JSON readers.
namespace spiraltorch::io {
namespace {

// Aliases may expand to this many bytes, or to ten times the file size if that is larger.
constexpr std::size_t kMostAliasBytes = std::size_t{1} << 26;

struct YamlEvent : yaml_event_t, NonCopyable {
  YamlEvent() : yaml_event_t{} {}
  ~YamlEvent() { yaml_event_delete(this); }

  [[nodiscard]] std::string_view scalar() const {
    return {reinterpret_cast<const char*>(data.scalar.value), data.scalar.length};
  }
  [[nodiscard]] bool is_plain() const {
    return type == YAML_SCALAR_EVENT && data.scalar.plain_implicit != 0;
  }
  [[nodiscard]] bool is_null() const {
    return is_plain() && (scalar().empty() || is_listed("~ null Null NULL", scalar()));
  }
};

class YamlConverter : NonCopyable {
 public:
  YamlConverter(const char* op, const std::string& path, Errc code, std::string_view yaml)
      : op_(op), path_(path), code_(code), budget_(std::max(kMostAliasBytes, 10 * yaml.size())) {
    if (yaml_parser_initialize(&parser_) == 0) throw std::bad_alloc();
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(yaml.data()),
                                 yaml.size());
  }
  ~YamlConverter() { yaml_parser_delete(&parser_); }

  /// Converts the YAML to JSON. Several documents become a list.
  std::string convert() {
    std::size_t documents = 0;
    for (YamlEvent event; next(event) != YAML_STREAM_END_EVENT;) {
      if (event.type != YAML_DOCUMENT_START_EVENT) continue;
      if (next(event) == YAML_SCALAR_EVENT) {
        if (event.is_null()) continue;
        refuse("a YAML document must be a mapping or a list, but this is one text");
      }
      if (documents++ > 0) json_ += ',';
      add_value(event, 0);
    }
    return documents == 1 ? std::move(json_) : '[' + json_ + ']';
  }

  [[nodiscard]] bool parses() {
    try {
      (void)convert();
      return true;
    } catch (const FormatError&) {
      return false;
    }
  }
  /// Returns whether parsing stopped only because the text was truncated.
  [[nodiscard]] bool is_cut() const {
    return parser_.error != YAML_NO_ERROR && parser_.eof != 0 && parser_.unread <= 1;
  }
  /// Whether some key has a scalar value, which shows that the keys are not just node names.
  [[nodiscard]] bool has_values() const { return has_values_; }
  /// Whether there are keys, and some list or mapping lies inside another.
  [[nodiscard]] bool is_nested() const { return keys_ > 0 && is_nested_; }
  /// Whether some scalar without quotes spans several lines.
  [[nodiscard]] bool joins_lines() const { return joins_lines_; }
  /// Whether the text looks like records: some key with a scalar value occurs more than once, or
  /// most keys have scalar values.
  [[nodiscard]] bool has_records() const {
    return fields_ > field_names_.size() || 2 * fields_ > keys_;
  }

 private:
  [[noreturn]] void refuse(std::string_view message) const {
    throw FormatError(op_, text(path_, path_.empty() ? "" : ", ", "line ", at_ + 1, ": ", message),
                      code_);
  }

  yaml_event_type_t next(YamlEvent& event) {
    check_interrupt();
    yaml_event_delete(&event);
    const bool is_valid = yaml_parser_parse(&parser_, &event) != 0;
    at_ = is_valid ? event.start_mark.line : std::max(at_, parser_.problem_mark.line);
    joins_lines_ = joins_lines_ || (is_valid && event.is_plain() && event.end_mark.line > at_);
    if (is_valid) return event.type;
    if (parser_.problem == nullptr) throw std::bad_alloc();
    refuse(text("invalid YAML: ", parser_.problem));
  }

  void spend(std::size_t bytes) {
    if (bytes > budget_) refuse("YAML aliases expand to more than 64 MiB and ten times the file");
    budget_ -= bytes;
  }

  void add_value(YamlEvent& event, int depth) {
    if (depth >= Json::kDepth) refuse(text("YAML has ", Json::kTooDeep));
    const bool is_scalar = event.type == YAML_SCALAR_EVENT;
    is_nested_ = is_nested_ || (depth > 0 && !is_scalar);
    // In libyaml's event union, the anchor is the first member for every kind of node.
    const auto* anchor = reinterpret_cast<const char*>(event.data.alias.anchor);
    const std::string name = anchor == nullptr ? "" : anchor;
    for (; line_ < at_ && !event.is_null(); ++line_) json_ += '\n';
    const std::size_t begin = json_.size();
    if (event.type == YAML_ALIAS_EVENT) {
      const auto known = anchors_.find(name);
      if (known == anchors_.end()) refuse(text("the alias *", shown(name), " has no anchor above"));
      spend(known->second.size());
      json_ += known->second;
      return;
    }
    if (is_scalar) {
      add_scalar(event);
    } else if (event.type == YAML_MAPPING_START_EVENT) {
      add_mapping(event, depth);
    } else {
      json_ += '[';
      for (bool is_first = true; next(event) != YAML_SEQUENCE_END_EVENT;) {
        if (!std::exchange(is_first, false)) json_ += ',';
        add_value(event, depth + 1);
      }
      json_ += ']';
    }
    if (name.empty()) return;
    spend(json_.size() - begin);
    std::erase(anchors_[name] = json_.substr(begin), '\n');
  }

  // Appends a scalar. Values such as "1.10", "010" and "no" remain strings.
  void add_scalar(const YamlEvent& event) {
    if (event.is_null()) {
      json_ += "null";
    } else if (event.is_plain() && is_listed("true false", event.scalar())) {
      json_ += event.scalar();
    } else {
      append_json(json_, event.scalar());
    }
  }

  void add_mapping(YamlEvent& event, int depth) {
    std::unordered_set<std::string> keys;
    std::vector<std::string> merged;
    const auto add_key = [&](const std::string& key) {
      if (keys.size() > 1) json_ += ',';
      for (; line_ < at_; ++line_) json_ += '\n';
      append_json(json_, key);
      json_ += ':';
    };
    json_ += '{';
    while (next(event) != YAML_MAPPING_END_EVENT) {
      if (event.type != YAML_SCALAR_EVENT) refuse("a YAML key must be a text");
      const std::string key(event.scalar());
      const bool merges = key == "<<" && event.is_plain();
      if (!merges && !keys.insert(key).second)
        refuse(text("the key '", shown(key), "' appears twice"));
      if (!merges) add_key(key);
      count_key(key, next(event) == YAML_SCALAR_EVENT && !event.is_null(), depth);
      const std::size_t begin = json_.size();
      add_value(event, depth + 1);
      if (!merges) continue;
      merged.push_back(json_.substr(begin));
      json_.resize(begin);
      line_ -= static_cast<std::size_t>(std::ranges::count(merged.back(), '\n'));
    }
    for (const std::string& value : merged) {
      for (const JsonMember& member : merged_members(value)) {
        if (!keys.insert(member.name).second) continue;
        add_key(member.name);
        json_ += member.value.dump();
      }
    }
    json_ += '}';
  }

  // The members that a merge key "<<" takes from a mapping, or from a list of mappings.
  std::vector<JsonMember> merged_members(const std::string& json) {
    spend(json.size());
    std::vector<JsonMember> out;
    try {
      const Json value = Json::parse(json);
      for (const Json& one : value.is_array() ? value : Json::array({value})) {
        out.insert(out.end(), one.items().begin(), one.items().end());
      }
    } catch (const JsonError&) {
      refuse("the merge key << needs mappings of at most 512 levels");
    }
    return out;
  }

  void count_key(const std::string& key, bool has_value, int depth) {
    constexpr std::size_t kMostCounted = 10'000;
    has_values_ = has_values_ || has_value;
    if (keys_ == kMostCounted) return;
    ++keys_;
    if (!has_value || depth == 0 || key.find(' ') != std::string::npos) return;
    ++fields_;
    field_names_.insert(key);
  }

  const char* op_;
  const std::string& path_;
  Errc code_;
  std::size_t budget_;  // bytes that aliases may still expand to
  yaml_parser_t parser_{};
  std::string json_;
  std::size_t at_ = 0, line_ = 0;  // the lines of the last event and of the end of json_
  std::unordered_map<std::string, std::string> anchors_;
  std::size_t keys_ = 0, fields_ = 0;
  std::unordered_set<std::string> field_names_;
  bool has_values_ = false, is_nested_ = false, joins_lines_ = false;
};

// Returns whether to read the text as an outline instead of YAML. This applies to indented names
// without values, whose lines YAML would join or whose tabs it would reject.
bool is_plain_outline(const Opening& o, std::string_view source) {
  if (o.options.format || !o.options.graphs || source.find(": ") != std::string_view::npos)
    return false;
  YamlConverter yaml(o.op, o.path, o.options.code, source);
  const bool has_tabs = !yaml.parses() && source.find("\n\t") != std::string_view::npos;
  return (has_tabs || yaml.joins_lines()) && is_outline(source.substr(0, 1 << 16));
}

}  // namespace

bool is_yaml(std::string_view head) {
  // Require a key, since the parser would otherwise read a whole table as one scalar.
  if (head.find(": ") == head.npos && head.find(":\n") == head.npos &&
      head.find(":\r") == head.npos)
    return false;
  const std::string no_path;
  YamlConverter yaml("read", no_path, Errc::io, head);
  return (yaml.parses() || yaml.is_cut()) && yaml.has_records();
}

NestedYaml find_nested_yaml(std::string_view head) {
  const std::string no_path;
  YamlConverter yaml("read", no_path, Errc::io, head);
  const bool is_valid = yaml.parses() || (head.size() >= kHead && yaml.is_cut());
  if (!is_valid || !yaml.is_nested() || yaml.joins_lines()) return NestedYaml::none;
  return yaml.has_values() ? NestedYaml::values : NestedYaml::names;
}

std::string yaml_as_json(const char* op, const std::string& path, std::string_view yaml) {
  return YamlConverter(op, path, Errc::io, yaml).convert();
}

std::unique_ptr<Table> open_yaml(Opening o) {
  std::string source = all_bytes(*o.bytes);
  if (is_plain_outline(o, source)) {
    o.bytes = std::make_unique<OwnedBytes>(std::move(source));
    o.title = "an outline";
    return open_outline(std::move(o));
  }
  YamlConverter yaml(o.op, o.path, o.options.code, source);
  std::string json = yaml.convert();
  const Format& format = json_format(o.op, json, o.options);
  const bool names_alone = o.options.graphs && !format.graph && !yaml.has_values();
  o.bytes = std::make_unique<OwnedBytes>(std::move(json));
  return (names_alone ? open_json_names : format.open)(std::move(o));
}

}  // namespace spiraltorch::io
