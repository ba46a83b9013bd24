// Reads JSON graphs with lists of nodes and edges: NetworkX, d3, Cytoscape, Neo4j and OBO Graphs.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/json_detection.hpp"
#include "io/graph/json_tree_dialect.hpp"
#include "io/json_tokenizer.hpp"
#include "io/number.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

/// The strings, numbers and booleans of one object, by their key paths: "id", "data/id",
/// "meta/synonyms//val".
class JsonItem {
 public:
  struct Value {
    std::string way;
    std::string text;
    bool number = false;
    std::string key{};  ///< the key's original spelling, if it is a direct member of the object
  };

  /// Reads the object or list that has just begun, to its end.
  void read(JsonTokenizer& json) {
    using Kind = JsonTokenizer::Kind;
    const std::size_t outside = json.depth() - 1;
    size_ = 0;
    std::string way;
    std::vector<std::size_t> lengths;  // the key path's length at each open level
    while (json.next() != Kind::end || json.depth() > outside) {
      if (json.kind() == Kind::end) {
        way.resize(lengths.back());
        lengths.pop_back();
      } else if (json.kind() == Kind::object || json.kind() == Kind::list) {
        lengths.push_back(way.size());
        way.append(json_key(json.name())).push_back('/');
      } else if (json.kind() != Kind::other || json.text() == "true" || json.text() == "false") {
        if (size_ == values_.size()) values_.emplace_back();
        Value& value = values_[size_++];
        value.way.assign(way).append(json_key(json.name()));
        value.key = way.empty() ? json.name() : "";
        value.text = json.text();
        value.number = json.kind() == Kind::number;
      }
    }
  }

  /// Returns the value of the first key in the space-separated list `keys` that is present. The
  /// object's own keys take precedence over keys nested in "data", "attributes", "metadata" and
  /// "properties".
  [[nodiscard]] const Value* find(std::string_view keys) const {
    const Value* found = nullptr;
    std::size_t best = std::string_view::npos;
    for (const std::string_view within : {"", "data/", "attributes/", "metadata/", "properties/"}) {
      for (std::size_t i = 0; i < size_; ++i) {
        std::string_view way = values_[i].way;
        if (!way.starts_with(within)) continue;
        way.remove_prefix(within.size());
        if (const std::size_t rank = find_word(keys, way); rank < best) {
          best = rank;
          found = &values_[i];
        }
      }
      if (found != nullptr) break;
    }
    return found;
  }

  /// Returns the text of `find(keys)`, or an empty string if there is none.
  [[nodiscard]] std::string_view text(std::string_view keys) const {
    const Value* value = find(keys);
    return value == nullptr ? std::string_view{} : std::string_view(value->text);
  }

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] const Value& operator[](std::size_t i) const noexcept { return values_[i]; }

 private:
  std::vector<Value> values_;  // a reused buffer
  std::size_t size_ = 0;
};

/// Reads each node's neighbours: {"animal": ["mammal", "bird"], "mammal": {"dog": {"weight": 2}}}.
class JsonNeighbours final : public DrawnTable {
 public:
  explicit JsonNeighbours(Opening o)
      : DrawnTable(o),
        json_(o.op, o.path, std::move(o.bytes), o.options.longest_object, o.options.code) {}
  [[nodiscard]] bool is_mapping() const noexcept override { return true; }

 private:
  bool parse_next() override {
    using Kind = JsonTokenizer::Kind;
    const Kind kind = json_.next();
    set_line(json_.line());
    if (kind == Kind::finish) return false;
    if (kind == Kind::end) return true;
    const bool begins = kind == Kind::object || kind == Kind::list;
    const std::size_t level = json_.depth() - (begins ? 1 : 0);
    if (level == 1) {
      node_ = json_.name();
      add_node(node_);
    } else if (level == 2) {
      const std::string other = json_.name().empty() ? json_.text() : json_.name();
      if (begins) item_.read(json_);
      if (kind == Kind::list && item_.size() > 0) {
        refuse(
            spiraltorch::text("a list below '", shown(other), "', which is taken for a neighbour"),
            "only an edge's data, or format='jsontree' (--format) for a tree of names");
      }
      draw_edge(other, node_, true, {}, begins ? item_.text("weight") : std::string_view{});
    }
    return true;
  }

  JsonTokenizer json_;
  JsonItem item_;
  std::string node_;
};

constexpr std::string_view kJsonNodes = "nodes vertices nodedataarray";
constexpr std::string_view kJsonEdges = "edges links relationships linkdataarray";
constexpr std::string_view kJsonIds = "id key";
constexpr std::string_view kJsonLabels = "lbl label name title text caption displayname";
constexpr std::string_view kJsonParents = "parent parentid parentnode parentkey";
constexpr std::string_view kJsonFroms =
    "source from subject start source/id source/name startnode start/id";
constexpr std::string_view kJsonTos = "target to object end target/id target/name endnode end/id";
constexpr std::string_view kJsonRelations =
    "pred predicate relation relationship interaction label";

class JsonGraphTable final : public DrawnTable {
 public:
  explicit JsonGraphTable(Opening o)
      : DrawnTable(o),
        json_(o.op, o.path, std::move(o.bytes), o.options.longest_object, o.options.code) {}

  [[nodiscard]] Ends ends() const noexcept override {
    return ontology_ ? Ends::known : DrawnTable::ends();
  }

 private:
  using Kind = JsonTokenizer::Kind;
  // What an open object or list contains. `way` is a container on the path to the graph, and `row`
  // lists one node's neighbours.
  enum class Holds : std::uint8_t { way, nodes, edges, elements, rows, row };
  // An edge between numbers, which are ids or indices into the list of nodes.
  struct Numbered {
    std::int64_t from;
    std::int64_t to;
    std::string relation;
    std::string weight;
  };

  bool parse_next() override {
    for (std::size_t i = 0; i < kBatchRecords; ++i) {
      const Kind kind = json_.next();
      if (kind == Kind::finish) return add_numbered();
      set_line(json_.line());
      if (kind == Kind::end) {
        open_.pop_back();
      } else if (kind == Kind::object || kind == Kind::list) {
        begin_part();
      } else {
        take_value();
      }
    }
    return true;
  }

  void begin_part() {
    const Holds around = open_.empty() ? Holds::way : open_.back();
    if (around == Holds::way) {
      if (json_key(json_.name()) == "hyperedges") refuse("hyperedges", "edges between two nodes");
      open_.push_back(held_by_way());
      graphs_ += open_.back() == Holds::nodes ? 1 : 0;
      return;
    }
    if (around == Holds::rows) {
      if (row_ == ids_.size())
        refuse("neighbours of a node that was not listed", "its nodes first");
      if (row_ > 0 && !directed_) rows_.insert(ids_[row_ - 1]);
      ++row_;
      open_.push_back(Holds::row);
      return;
    }
    const std::string key = json_.name();  // the node's id, in an object of nodes
    item_.read(json_);
    if (around == Holds::row) {
      take_neighbour(item_.text(kJsonIds), item_.text("weight"));
    } else if (around == Holds::nodes ||
               (around == Holds::elements && item_.find(kJsonFroms) == nullptr)) {
      take_node(key);
    } else {
      take_edge();
    }
  }

  [[nodiscard]] Holds held_by_way() const {
    const std::string key = json_key(json_.name());
    if (is_listed(kJsonNodes, key)) return Holds::nodes;
    if (json_.kind() == Kind::object) return Holds::way;
    if (is_listed(kJsonEdges, key)) return Holds::edges;
    if (key == "adjacency") return Holds::rows;
    return key == "elements" || open_.empty() ? Holds::elements : Holds::way;
  }

  void take_value() {
    const Holds around = open_.empty() ? Holds::way : open_.back();
    if (around == Holds::way) {
      if (json_key(json_.name()) == "directed") directed_ = json_.text() != "false";
    } else if (around == Holds::row) {
      take_neighbour(json_.text(), {});
    } else if (around == Holds::nodes) {
      ids_.push_back(json_.name().empty() ? json_.text() : json_.name());
      add_node(ids_.back());
    } else {
      refuse(spiraltorch::text("'", json_.text(), "' among edges"),
             "objects with source and target");
    }
  }

  void take_node(std::string_view key) {
    const std::string_view label = item_.text(kJsonLabels);
    if (key.empty()) key = item_.text(kJsonIds);
    if (key.empty()) key = label;
    if (key.empty()) refuse("a node without an id", "one with 'id'");
    if (item_.text("type") == "PROPERTY") {
      if (!label.empty()) relations_.emplace(key, label);
      return leave_out("properties");
    }
    ids_.emplace_back(key);
    add_node(key, label);
    if (const auto parent = item_.text(kJsonParents); !parent.empty()) nest_node(key, parent);
    add_definition(key, item_.text("meta/definition/val"));
    if (item_.text("meta/deprecated") == "true") {
      take_replacements(key);
      leave_out("obsolete terms");
      return remove_node(key);
    }
    for (std::size_t i = 0; i < item_.size(); ++i) {
      if (item_[i].way == "meta/synonyms//val") add_synonym(key, item_[i].text);
      if (is_text_key(item_[i].key)) add_cell(key, item_[i].key, item_[i].text);
    }
  }

  // As in OBO, the id of an obsolete term becomes a synonym of its replacement ("term replaced
  // by").
  void take_replacements(std::string_view key) {
    constexpr std::string_view kObo = "http://purl.obolibrary.org/obo/";
    for (std::size_t i = 0; i + 1 < item_.size(); ++i) {
      if (item_[i].way != "meta/basicpropertyvalues//pred") continue;
      if (!item_[i].text.ends_with("0100001") || !item_[i + 1].way.ends_with("//val")) continue;
      std::string other = item_[i + 1].text;
      if (key.starts_with(kObo) && other.find('/') == std::string::npos) {
        std::ranges::replace(other, ':', '_');
        other.insert(0, kObo);
      }
      add_synonym(other, key, Record::replaces);
    }
  }

  void take_edge() {
    const JsonItem::Value *from = item_.find(kJsonFroms), *to = item_.find(kJsonTos);
    if (from == nullptr && item_.find("sub") != nullptr) {
      ontology_ = true;
      from = item_.find("sub");
      to = item_.find("obj");
    } else if (from == nullptr && item_.size() > 1 && item_[0].way.empty()) {
      from = &item_[0];  // ["dog", "mammal"]
      to = &item_[1];
    }
    if (from == nullptr || to == nullptr) refuse("an edge without two ends", "source and target");
    std::string_view relation = item_.text(kJsonRelations);
    if (relation.empty() && from->way.starts_with("start")) relation = item_.text("type");  // Neo4j
    const auto named = relations_.find(std::string(relation));
    if (named != relations_.end()) relation = named->second;
    if (number_edge(*from, *to, relation)) return;
    const std::string_view directed = item_.text("directed");
    draw_edge(from->text, to->text, directed.empty() ? directed_ : directed != "false", relation,
              item_.text("weight"));
  }

  // Adds the edge to a neighbour. An undirected edge is listed under both of its nodes, but added
  // once.
  void take_neighbour(std::string_view id, std::string_view weight) {
    if (id.empty()) refuse("a neighbour without an id", "one with 'id'");
    if (!rows_.contains(std::string(id))) draw_edge(ids_[row_ - 1], id, directed_, {}, weight);
  }

  // Defers an edge between two numbers until all nodes are known.
  [[nodiscard]] bool number_edge(const JsonItem::Value& from, const JsonItem::Value& to,
                                 std::string_view relation) {
    if (!from.number || !to.number) return false;
    const auto tail = integer_of<std::int64_t>(from.text), head = integer_of<std::int64_t>(to.text);
    if (!tail || !head) return false;
    numbered_.push_back({*tail, *head, std::string(relation), std::string(item_.text("weight"))});
    return true;
  }

  void find_places() {
    const std::unordered_set<std::string_view> ids(ids_.begin(), ids_.end());
    const auto all = [this](auto&& known) {
      return std::all_of(numbered_.begin(), numbered_.end(),
                         [&](const Numbered& e) { return known(e.from) && known(e.to); });
    };
    places_ =
        !ids.empty() && !all([&](std::int64_t n) { return ids.contains(spiraltorch::text(n)); });
    if (!*places_) return;
    if (graphs_ > 1) refuse("several graphs whose edges name nodes by position", "one graph");
    if (!all([&](std::int64_t n) { return n >= 0 && std::cmp_less(n, ids_.size()); })) {
      refuse("edges between numbers that are no ids of nodes",
             "ids, or positions in the list of nodes");
    }
  }

  bool add_numbered() {
    if (!places_) find_places();
    const auto name = [this](std::int64_t n) {
      return *places_ ? ids_[static_cast<std::size_t>(n)] : spiraltorch::text(n);
    };
    for (std::size_t i = 0; i < kBatchRecords && next_ < numbered_.size(); ++i, ++next_) {
      const Numbered& edge = numbered_[next_];
      draw_edge(name(edge.from), name(edge.to), directed_, edge.relation, edge.weight);
    }
    return next_ < numbered_.size();
  }

  JsonTokenizer json_;
  JsonItem item_;
  std::vector<Holds> open_;
  std::vector<std::string> ids_;  // the nodes' ids
  std::vector<Numbered> numbered_;
  std::size_t next_ = 0;        // the next numbered edge to yield
  std::optional<bool> places_;  // whether the numbered edges refer to nodes by index
  std::unordered_map<std::string, std::string> relations_;  // the label of each relation id
  std::unordered_set<std::string> rows_;                    // the nodes whose rows have been read
  std::size_t row_ = 0;                                     // one past the current row
  std::int64_t graphs_ = 0;
  bool directed_ = true;
  bool ontology_ = false;  // whether edges state which end is the parent
};

// Returns whether a list holds Cytoscape elements. Each element has a "data" object, and that of an
// edge has "source" and "target".
bool holds_json_elements(const Json& list) {
  return std::any_of(list.begin(), list.end(), [](const Json& item) {
    const Json* data = json_member(item, "data");
    return data != nullptr && json_member(*data, "source") != nullptr &&
           json_member(*data, "target") != nullptr;
  });
}

// Whether a value looks like a graph with nodes and edges. A list of nodes may be enough, since the
// edges may lie beyond the sampled beginning of the file.
bool holds_json_graph(const Json& value) {
  if (value.is_array()) return holds_json_elements(value);
  if (!value.is_object()) return false;
  const Json *nodes = json_member(value, kJsonNodes), *edges = json_member(value, kJsonEdges);
  if (edges == nullptr) edges = json_member(value, "adjacency hyperedges");
  if (nodes != nullptr && edges != nullptr && edges->is_array()) return true;
  nodes = json_member(value, "nodes");
  if (nodes != nullptr && nodes->is_array() && !nodes->empty() && nodes->at(0).is_object()) {
    return true;
  }
  return std::any_of(value.items().begin(), value.items().end(), [](const JsonMember& m) {
    if (m.value.is_object()) return holds_json_graph(m.value);
    const std::string key = json_key(m.name);
    return m.value.is_array() && !m.value.empty() &&
           ((key == "graphs" && holds_json_graph(m.value.at(0))) ||
            (key == "elements" && holds_json_elements(m.value)));
  });
}

}  // namespace

bool is_json_graph(std::string_view head) {
  if (!begins_json(head)) return false;
  const Json beginning = json_beginning(head);
  return holds_json_graph(beginning) || json_name_keys(beginning) == JsonNameKeys::graph;
}

std::unique_ptr<Table> open_json_graph(Opening o) {
  auto bytes = std::make_unique<Lookahead>(std::move(o.bytes));
  const Json beginning = json_beginning(bytes->ahead(kHead).substr(0, kHead));
  o.bytes = std::move(bytes);
  if (!holds_json_graph(beginning) && json_name_keys(beginning) == JsonNameKeys::graph) {
    return std::make_unique<JsonNeighbours>(std::move(o));
  }
  return std::make_unique<JsonGraphTable>(std::move(o));
}

}  // namespace spiraltorch::io
