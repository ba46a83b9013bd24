// Reads trees of nested JSON objects.
#include <algorithm>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/json_detection.hpp"
#include "io/graph/json_tree_dialect.hpp"
#include "io/graph/nested_table.hpp"
#include "io/json_tokenizer.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// A precedence rank that is greater than the ranks of all known keys.
constexpr std::size_t kFurther = kIdKeys.size() + kNameKeys.size();

TableOptions::Keys normalised(TableOptions::Keys keys) {
  for (std::string& key : keys.children) key = json_key(key);
  return keys;
}

class JsonTreeTable final : public NestedTable {
 public:
  JsonTreeTable(const Opening& opening, std::unique_ptr<ByteSource> bytes, JsonTreeDialect dialect)
      : NestedTable(opening),
        json_(opening.op, opening.path, std::move(bytes), opening.options.longest_object,
              opening.options.code),
        dialect_(std::move(dialect)),
        given_(normalised(opening.options.keys)),
        unseen_(given_.label) {
    unseen_.insert(unseen_.end(), given_.children.begin(), given_.children.end());
    needs_ids_ = !given_.id.empty();
    if (needs_ids_) unseen_.push_back(given_.id);
  }

 private:
  using Kind = JsonTokenizer::Kind;
  // What an open object or list holds.
  struct Open {
    // `maybe` is an object that counts as a node only if it has a list of children.
    enum class Holds : std::uint8_t { way, nodes, node, maybe, names, keys } holds;
    std::int32_t node;      // the node that this object represents, or else the enclosing node
    std::size_t place = 0;  // length of the prefix of place_ that leads here
  };

  void read_nodes() override {
    while (json_.next() != Kind::finish) {
      set_line(json_.line());
      if (json_.kind() == Kind::end) {
        if (open_.back().holds == Open::Holds::maybe) drop_node();
        if (open_.back().holds == Open::Holds::node) label_parts_.erase(open_.back().node);
        place_.resize(open_.back().place);
        open_.pop_back();
      } else if (open_.empty() ? dialect_.children.empty()
                               : open_.back().holds == Open::Holds::keys) {
        take_name_key();
      } else if (json_.kind() == Kind::object || json_.kind() == Kind::list) {
        begin_part();
      } else {
        take_value();
      }
    }
    if (!unseen_.empty())
      fail_file(spiraltorch::text("no node has the key '", shown(unseen_[0]), "'"));
  }

  // Returns whether the current value is a sibling of the root, as in {"roots": {"bar":
  // {"children": []}, "other": {"children": []}}}. `outside` is the length of the path to the
  // object that contains both.
  [[nodiscard]] bool is_beside_root(std::size_t outside) const {
    return outside > 0 && dialect_.place.rfind('/') == outside &&
           dialect_.place.size() > outside + 1 &&
           place_.compare(0, outside, dialect_.place, 0, outside) == 0;
  }

  void begin_part() {
    using Holds = Open::Holds;
    const bool object = json_.kind() == Kind::object;
    const auto [holds, node, before] = open_.empty() ? Open{Holds::way, kNoNode} : open_.back();
    const std::size_t place = place_.size();
    const std::string key = json_key(json_.name());
    const bool is_node = holds == Holds::node || holds == Holds::maybe;
    if (holds == Holds::way) {
      place_.append("/").append(json_.name());
      Holds now = Holds::way;
      if (object && is_beside_root(place)) now = dialect_.keyed ? Holds::node : Holds::maybe;
      if (object && place_ == dialect_.place) now = Holds::node;
      if (!object && key == dialect_.children) leave_out("lists of children elsewhere");
      open_.push_back({now, now == Holds::way ? kNoNode : begin_node(kNoNode), place});
      if (dialect_.keyed && now == Holds::node) set_id(open_.back().node, json_.name(), 0);
    } else if (holds == Holds::nodes) {
      begin_in_nodes(node, object);
    } else if (is_node && holds_children(key)) {
      open_.back().holds = Holds::node;
      child_keys_.insert(json_.name());
      open_.push_back({Holds::nodes, node, place});
    } else if (is_node && object && key == kNamesWithin) {
      open_.push_back({Holds::names, node, place});
    } else {
      skip_part();
    }
  }

  void begin_in_nodes(std::int32_t parent, bool object) {
    const std::size_t place = place_.size();
    if (object) {
      open_.push_back({Open::Holds::node, begin_node(parent), place});
      set_id(open_.back().node, json_.name(), 2 * kFurther);
    } else if (json_.name() == kAttachedJson) {
      open_.push_back({Open::Holds::nodes, parent, place});
    } else if (json_.name().empty()) {
      refuse("a list in a list of nodes", "objects");
    } else {
      skip_part();
    }
  }

  // Skips a value that is not under a children key. It is an attribute of the node, even if it
  // looks like a child.
  void skip_part() {
    const std::size_t outside = json_.depth() - 1;
    const std::string list = json_.name();
    const bool has_objects = json_.kind() == Kind::list && json_.next() == Kind::object;
    if (has_objects) leave_out("lists of objects that are no children");
    bool is_named = false;
    while (json_.depth() > outside) {
      (void)json_.next();
      if (!has_objects || json_.depth() != outside + 2 || is_named) continue;
      const std::string key = json_key(json_.name());
      is_named = is_listed("id code label title", key) || key.ends_with("name");
    }
    if (is_named && open_.back().holds == Open::Holds::node) note_record(open_.back().node, list);
  }

  [[nodiscard]] bool holds_children(const std::string& key) {
    if (given_.children.empty()) return key == dialect_.children || key == "children";
    std::erase(unseen_, key);
    return std::ranges::count(given_.children, key) > 0;
  }

  void take_value() {
    if (open_.empty() || (json_.kind() != Kind::text && json_.kind() != Kind::number)) return;
    const auto [holds, node, place] = open_.back();
    if (holds == Open::Holds::nodes) {
      if (json_.name().empty()) return refer(node, json_.text());
      refuse(spiraltorch::text("a text as '", shown(json_.name()), "' among children"), "objects");
    }
    if (holds == Open::Holds::way) return;
    take_given_key(node);
    if (holds == Open::Holds::node || holds == Open::Holds::maybe)
      set_cell(node, json_.name(), json_.text());
    const std::string key = json_key(json_.name());
    const std::size_t further = holds == Open::Holds::names ? kFurther : 0;
    const auto offer_id = [&, node = node](std::size_t rank) {
      if (!given_.id.empty()) return;
      set_id(node, json_.text(), rank);
      if (rank < id_rank_) id_key_ = json_.name();
      id_rank_ = std::min(rank, id_rank_);
    };
    const auto offer_name = [&, node = node](std::size_t rank) {
      if (given_.label.empty()) set_name(node, json_.text(), rank);
    };
    if (const std::size_t rank = find_word(kIdKeys, key); rank != std::string::npos) {
      offer_id(rank + further);
    } else if (const auto other = find_word(kNameKeys, key); other != std::string::npos) {
      offer_name(other + further);
    }
    if (key.empty()) return;
    if (key == dialect_.id) offer_id(kFurther);
    if (key == dialect_.name) offer_name(find_word(kNameKeys, "description"));
    // If each level has its own children key, it may have its own name key too, such as
    // "ward_name".
    if (given_.children.size() > 1 && key.ends_with("name")) offer_name(2 * kFurther);
  }

  void take_given_key(std::int32_t node) {
    const auto part = std::ranges::find(given_.label, json_.name());
    const bool is_id = !given_.id.empty() && json_.name() == given_.id;
    if (is_id) set_id(node, json_.text(), 0);
    if (is_id || part != given_.label.end()) std::erase(unseen_, json_.name());
    if (part == given_.label.end()) return;
    std::vector<std::string>& parts = label_parts_[node];
    parts.resize(given_.label.size());
    parts[static_cast<std::size_t>(part - given_.label.begin())] = json_.text();
    std::vector<std::string> known = parts;
    const std::size_t missing = std::erase(known, "");
    set_name(node, join(known, " "), missing);  // prefer the name with the most parts
  }

  void take_name_key() {
    const Kind kind = json_.kind();
    const bool holds = kind == Kind::object || kind == Kind::list;
    std::int32_t node = open_.empty() ? kNoNode : open_.back().node;
    const bool is_wrapper = dialect_.wrapped && open_.size() % 3 == 2;  // list, object, wrapper
    if (is_wrapper && json_.name() != "children") {
      if (holds) json_.skip();
      return;
    }
    if (dialect_.has_records && kind == Kind::object && json_.name().empty() && node != kNoNode) {
      return begin_in_nodes(node, true);
    }
    if (!json_.name().empty() && !is_wrapper) {
      node = begin_node(node);
      set_name(node, json_.name(), 0);
      if (kind == Kind::text) {
        refuse(spiraltorch::text("a text as the value of '", shown(json_.name()), "'"),
               "an object or a list of what is below it, or null");
      }
    } else if (!holds) {
      const bool is_missing = kind == Kind::other && is_listed("null NaN", json_.text());
      set_name(begin_node(node), is_missing ? "" : json_.text(), 0);
    }
    if (holds) open_.push_back({Open::Holds::keys, node, 0});
  }

  JsonTokenizer json_;
  JsonTreeDialect dialect_;
  TableOptions::Keys given_;
  std::vector<std::string> unseen_;  // keys from the options that no node has had so far
  // The label parts of each open node.
  std::unordered_map<std::int32_t, std::vector<std::string>> label_parts_;
  std::vector<Open> open_;
  std::string place_;
  std::size_t id_rank_ = std::string::npos;  // the precedence rank of `id_key_`
};

}  // namespace

bool is_json_tree(std::string_view head) { return json_tree_dialect(head).has_value(); }

std::unique_ptr<Table> open_json_tree(Opening o) {
  auto bytes = std::make_unique<Lookahead>(std::move(o.bytes));
  const std::string_view head = bytes->ahead(kHead);
  const std::vector<std::string> children = normalised(o.options.keys).children;
  auto dialect = json_tree_dialect(head.substr(0, kHead), children);
  if (!dialect && children.empty()) dialect = json_names_dialect(head.substr(0, kHead));
  if (!dialect) dialect = JsonTreeDialect{"children", "/"};
  return std::make_unique<JsonTreeTable>(o, std::move(bytes), *std::move(dialect));
}

std::unique_ptr<Table> open_json_names(Opening o) {
  return std::make_unique<JsonTreeTable>(o, std::move(o.bytes), JsonTreeDialect{});
}

}  // namespace spiraltorch::io
