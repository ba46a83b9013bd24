#include "io/graph/json_tree_dialect.hpp"

#include <algorithm>

#include "io/graph/json_detection.hpp"
#include "io/word_list.hpp"

namespace spiraltorch::io {
namespace {

// Keys that hold an object's children, normalised by `json_key`.
constexpr std::string_view kJsonChildren =
    "children childs child kids childnodes childitems subcategories subcategory subclasses "
    "subclass subtypes subtopics subitems subids subgroups subsections subterms subs submenu "
    "submenus "
    "subtree subtrees subfolders branches descendants narrower hyponyms reports directreports";
constexpr std::string_view kGraphKeys = "edges links adjacency";

// Returns whether a key holds children, as "children" and "child_ids" do.
bool is_children_key(std::string_view key) {
  return is_listed(kJsonChildren, key) ||
         (key.ends_with("ids") && is_listed(kJsonChildren, key.substr(0, key.size() - 3)));
}

bool names_json(const Json& value) { return value.is_string() || value.is_number_integer(); }

bool has_json_name(const Json& object) {
  if (!object.is_object()) return false;
  return std::any_of(object.items().begin(), object.items().end(), [](const JsonMember& m) {
    const std::string key = json_key(m.name);
    if (key == kNamesWithin && has_json_name(m.value)) return true;
    return names_json(m.value) && (is_listed(kIdKeys, key) || is_listed(kNameKeys, key));
  });
}

// Returns the first key that ends in one of `words` and has a string or number value.
std::string key_ending_in(const Json& object, std::initializer_list<std::string_view> words) {
  if (!object.is_object()) return {};
  for (const JsonMember& m : object.items()) {
    std::string key = json_key(m.name);
    const bool fits = std::ranges::any_of(words, [&](auto word) { return key.ends_with(word); });
    if (fits && names_json(m.value) && key.find("parent") == std::string::npos) return key;
  }
  return {};
}

// Finds file-specific keys for a node's id and name, such as "deptName".
void find_own_keys(const Json& node, JsonTreeDialect& dialect) {
  dialect.name = key_ending_in(node, {"name", "label", "title"});
  if (has_json_name(node)) return;
  dialect.id = key_ending_in(node, {"id", "code"});
  if (dialect.name.empty() && dialect.id.empty()) dialect.name = key_ending_in(node, {""});
}

// Returns whether a value is a treelib node: a name, or an object with the name as its only key.
bool is_wrapped_node(const Json& node) {
  if (!node.is_object()) return names_json(node);
  if (node.size() != 1 || !node.items()[0].value.is_object()) return false;
  return std::ranges::all_of(node.items()[0].value.items(), [](const JsonMember& m) {
    if (m.name != "children") return m.name == "data";
    return m.value.is_array() && std::all_of(m.value.begin(), m.value.end(), is_wrapped_node);
  });
}

// Whether an object names its parent, or holds the nodes and edges of a graph.
bool is_no_json_tree(const Json& object) {
  constexpr std::string_view kNoParent = "null none nan root # 0 -1";
  if (!object.is_object()) return false;
  const bool nodes = json_member(object, "nodes") != nullptr;
  return std::any_of(object.items().begin(), object.items().end(), [&](const JsonMember& m) {
    const std::string key = json_key(m.name);
    if (nodes && is_listed(kGraphKeys, key)) return true;
    if (key.find("parent") == std::string::npos || !names_json(m.value)) return false;
    const std::string parent = json_key(m.value.is_string() ? m.value.string() : m.value.dump());
    return !parent.empty() && !is_listed(kNoParent, parent);
  });
}

// Finds the outermost lists of child objects. A list qualifies if its key is a known children key,
// or if its objects have the same key again.
class JsonChildFinder {
 public:
  explicit JsonChildFinder(const std::vector<std::string>& given) : given_(given) {}

  /// `around` is the object that contains `value`.
  void look(const Json& value, const std::string& place, const Json* around = nullptr) {
    if (value.is_array()) return look_at_each(value, place + "/");
    if (!value.is_object() || (given_.empty() && is_no_json_tree(value))) return;
    const bool has_name = has_json_name(value);
    for (const JsonMember& m : value.items()) {
      const std::string key = json_key(m.name);
      const bool names = names_children(value, key, m.value);
      const bool keyed = names && around != nullptr && has_members(*around, m.value);
      Rank rank = Rank::none;
      if (!given_.empty()) {
        if (!m.value.empty() && std::ranges::count(given_, key) > 0) rank = Rank::usual;
      } else if (names && (keyed || has_name)) {
        rank = Rank::usual;
      } else if (m.value.is_array()) {
        rank = rank_of(key, m.value);
      } else if (m.value.is_object() && has_name) {
        rank = rank_of_object(key, m.value);
      }
      if (rank < rank_) {
        rank_ = rank;
        found_ = {key, place, keyed};
        if (m.value.is_array()) find_own_keys(m.value.at(0), found_);
      }
    }
    for (const JsonMember& m : value.items()) look(m.value, place + "/" + m.name, &value);
  }
  void look_at_each(const Json& list, const std::string& place) {
    if (given_.empty() && std::any_of(list.begin(), list.end(), is_no_json_tree)) return;
    for (const Json& item : list) look(item, place);
  }
  [[nodiscard]] std::optional<JsonTreeDialect> found() const {
    return rank_ == Rank::none ? std::nullopt : std::optional(found_);
  }

 private:
  enum class Rank : std::uint8_t { usual, again, none };

  static bool has_members(const Json& object, const Json& names) {
    return names.is_array() && std::any_of(names.begin(), names.end(), [&](const Json& name) {
             return names_json(name) &&
                    object.contains(name.is_string() ? name.string() : name.dump());
           });
  }

  // Returns whether a list refers to children by name, as in {"id": "a", "children": ["b", "c"]}.
  // If the objects also name their parents, the parents take precedence.
  static bool names_children(const Json& object, const std::string& key, const Json& list) {
    if (!list.is_array() || list.empty() || !is_children_key(key)) return false;
    return std::ranges::all_of(list, names_json) &&
           std::ranges::none_of(object.items(), [](const JsonMember& m) {
             return json_key(m.name).find("parent") != std::string::npos;
           });
  }

  // Ranks an object as a container of children. This covers XMind's topics, and trees such as
  // {"name": "app", "dependencies": {"left": {"dependencies": {"pad": {}}}}}.
  static Rank rank_of_object(const std::string& key, const Json& children) {
    if (const Json* list = children.find(kAttachedJson)) return rank_of("children", *list);
    const auto& members = children.items();
    const bool objects = std::ranges::all_of(members, &Json::is_object, &JsonMember::value);
    if (members.empty() || !objects) return Rank::none;
    if (is_listed(kJsonChildren, key)) return Rank::usual;
    const bool again = std::any_of(members.begin(), members.end(), [&](const JsonMember& m) {
      const Json* inner = json_member(m.value, key);
      return inner != nullptr && inner->is_object();
    });
    return again ? Rank::again : Rank::none;
  }

  static Rank rank_of(const std::string& key, const Json& list) {
    const bool is_usual = is_listed(kJsonChildren, key);
    const auto is_named = [is_usual](const Json& item) {
      return has_json_name(item) || !key_ending_in(item, {is_usual ? "" : "name"}).empty();
    };
    if (!list.is_array() || std::none_of(list.begin(), list.end(), is_named)) return Rank::none;
    if (is_usual) return Rank::usual;
    const bool again = std::any_of(list.begin(), list.end(), [&](const Json& item) {
      const Json* inner = json_member(item, key);
      return inner != nullptr && (inner->is_array() || inner->is_null());
    });
    return again ? Rank::again : Rank::none;
  }

  const std::vector<std::string>& given_;
  Rank rank_ = Rank::none;
  JsonTreeDialect found_;
};

class JsonNameFinder {
 public:
  static JsonNameKeys dialect_of(const Json& value) {
    JsonNameFinder keys;
    if (value.is_array()) {
      const auto one = [](const Json& item) { return item.is_object() && item.size() == 1; };
      if (!std::all_of(value.begin(), value.end(), one)) return JsonNameKeys::none;
    } else if (!value.is_object()) {
      return JsonNameKeys::none;
    }
    if (!keys.take(value, 1) || !keys.nested_) return JsonNameKeys::none;
    if (keys.linked()) return value.is_object() ? JsonNameKeys::graph : JsonNameKeys::none;
    return value.is_object() && is_frame(value) ? JsonNameKeys::none : JsonNameKeys::tree;
  }

 private:
  // Returns whether an object is a data frame stored by column, such as {"child": ["dog", "cat"],
  // "parent": ["mammal", "mammal"]}, or one without rows in pandas' orientation "split".
  static bool is_frame(const Json& value) {
    const auto has_list = [&](auto key) { return value.contains(key) && value[key].is_array(); };
    const std::vector<JsonMember>& columns = value.items();
    const bool is_split = columns.size() == (has_list("index") ? 3U : 2U) && has_list("columns");
    if (is_split && has_list("data") && value["data"].empty()) return true;
    return columns.size() > 1 && std::all_of(columns.begin(), columns.end(), [&](const auto& c) {
             return c.value.is_array() && c.value.size() == columns[0].value.size();
           });
  }

  bool take(const Json& value, int level) {
    constexpr int kLeavesHaveValues = 3;  // shallower objects of numbers are a table
    if (value.is_array()) {
      return std::all_of(value.begin(), value.end(), [&](const Json& item) {
        if (item.is_object()) return take(item, level);
        if (!names_json(item) || level == 1) return false;
        add_name(item.is_string() ? item.string() : item.dump(), level);
        return true;
      });
    }
    return std::all_of(value.items().begin(), value.items().end(), [&](const JsonMember& m) {
      const std::string key = json_key(m.name);
      if (key.find("parent") != std::string::npos || is_listed(kJsonChildren, key) ||
          is_listed(kGraphKeys, key) || key == "nodes") {
        return false;
      }
      add_name(m.name, level);
      if (m.value.is_object() || m.value.is_array()) {
        nested_ = nested_ || !m.value.empty();
        return take(m.value, level + 1);
      }
      return !m.value.is_string() && (m.value.is_null() || level >= kLeavesHaveValues);
    });
  }

  void add_name(const std::string& name, int level) {
    if (level < 3) (level > 1 ? below_ : top_).push_back(name);
    is_deep_ = is_deep_ || (level > 2 && name != "weight");
  }

  // Whether the lists refer to the top-level keys, as adjacency lists do. Anything deeper is an
  // edge's data only if every neighbour is a key, as networkx writes it.
  bool linked() {
    std::sort(top_.begin(), top_.end());
    const auto keys = std::ranges::count_if(
        below_, [&](const std::string& name) { return std::ranges::binary_search(top_, name); });
    return top_.size() > 1 && keys > 0 && (!is_deep_ || keys == std::ssize(below_));
  }

  std::vector<std::string> top_, below_;
  bool nested_ = false, is_deep_ = false;
};

// Whether a value has only names, as keys or in lists, and perhaps records in lists.
bool holds_names(const Json& value, JsonTreeDialect& dialect) {
  if (value.is_object()) {
    return std::ranges::all_of(value.items(),
                               [&](const JsonMember& m) { return holds_names(m.value, dialect); });
  }
  return value.is_null() || (value.is_array() && std::ranges::all_of(value, [&](const Json& item) {
                               if (!has_json_name(item))
                                 return names_json(item) ||
                                        (item.is_object() && holds_names(item, dialect));
                               dialect.has_records = true;
                               return !is_no_json_tree(item);
                             }));
}

// Returns the objects of a JSON Lines text, or an empty value for any other text.
Json json_lines(std::string_view head) {
  Json out = Json::array();
  while (!head.empty()) {
    const std::size_t end = std::min(head.find('\n'), head.size());
    const std::string_view line = head.substr(0, head.find_last_not_of(" \t\r\n", end) + 1);
    head.remove_prefix(std::min(end + 1, head.size()));
    if (line.empty()) continue;
    if (line.front() != '{') return Json::array();
    if (line.back() != '}') return head.empty() ? out : Json::array();
    out.push_back(json_beginning(line));
  }
  return out;
}

}  // namespace

std::optional<JsonTreeDialect> json_names_dialect(std::string_view head) {
  const Json beginning = json_beginning(head);
  JsonTreeDialect out;
  if (!beginning.is_object() || beginning.empty() || !holds_names(beginning, out)) return {};
  return out;
}

JsonNameKeys json_name_keys(const Json& value) { return JsonNameFinder::dialect_of(value); }

std::optional<JsonTreeDialect> json_tree_dialect(std::string_view head,
                                                 const std::vector<std::string>& children) {
  if (!begins_json(head)) return {};
  const Json beginning = json_beginning(head);
  if (beginning.is_object() && is_wrapped_node(beginning) &&
      beginning.items()[0].value.contains("children")) {
    return JsonTreeDialect{.children = "", .place = "", .wrapped = true};
  }
  JsonChildFinder finder(children);
  if (const Json lines = json_lines(head); !lines.empty()) {
    finder.look_at_each(lines, "/");
  } else {
    finder.look(beginning, "/");
  }
  if (finder.found() || !children.empty()) return finder.found();
  return json_name_keys(beginning) == JsonNameKeys::tree ? std::optional(JsonTreeDialect{})
                                                         : std::nullopt;
}

}  // namespace spiraltorch::io
