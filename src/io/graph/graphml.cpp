// Reads GraphML, including nested graphs and yEd's labels.
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/json_detection.hpp"
#include "io/word_list.hpp"
#include "io/xml.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::string_view kGraphmlLabels = "label name title text caption description";
constexpr std::string_view kGraphmlRelations =
    "relation relationship predicate interaction label edgelabel";

class GraphmlTable final : public DrawnTable, private XmlEvents {
 public:
  explicit GraphmlTable(Opening o)
      : DrawnTable(o), reader_(o.op, o.path, std::move(o.bytes), o.options, *this) {}

 private:
  struct Node {
    std::string id;
    std::string label;
    std::size_t rank = std::string::npos;  // precedence of the attribute that gave the label
  };
  struct Edge : OpenEdge {
    std::size_t rank = std::string::npos;  // precedence of the attribute that gave the relation

    void take(std::string_view attribute, const std::string& text) {
      if (attribute == "weight") weight = text;
      const std::size_t position = find_word(kGraphmlRelations, attribute);
      if (position == std::string::npos || position > rank) return;
      rank = position;
      relation = text;
    }
  };

  bool parse_next() override { return reader_.next(); }

  void begin(XmlName name, const XmlAttributes& attributes) override {
    set_line(reader_.line());
    const std::string_view element = name.local;
    if (element == "key") {
      const std::string attribute = json_key(attributes.value("attr.name"));
      keys_[std::string(attributes.value("id"))] = attribute;
      if (is_text_key(attributes.value("attr.name")))
        text_keys_.emplace(attributes.value("id"), attributes.value("attr.name"));
      declared_ = attributes.value("for") == "node" ? std::string() : attribute;
    } else if (element == "graph") {
      directed_.push_back(attributes.value("edgedefault") != "undirected");
    } else if (element == "node") {
      begin_node(attributes);
    } else if (element == "edge") {
      begin_edge(attributes);
    } else if (element == "hyperedge") {
      refuse("a hyperedge", "edges between two nodes");
    } else if (element == "data") {
      const auto key = keys_.find(std::string(attributes.value("key")));
      attribute_ = key == keys_.end() ? std::string() : key->second;
      key_id_ = attributes.value("key");
    } else if (element == "default" || element == "NodeLabel" || element == "EdgeLabel") {
      attribute_ = element == "EdgeLabel" ? "relation" : "label";  // yEd's drawings
    } else if (edges_.empty() && (element == "Label" || element == "Label.Text")) {  // yFiles
      attribute_ = "label";
      text_ = attributes.value("Text");
      if (element == "Label") return take_attribute();
    } else {
      return;
    }
    text_.clear();
  }

  void end(XmlName name) override {
    const std::string_view element = name.local;
    if (is_listed("data NodeLabel EdgeLabel Label.Text", element)) {
      take_attribute();
    } else if (element == "default") {
      usual_.take(declared_, text_);
      attribute_.clear();
    } else if (element == "graph") {
      directed_.pop_back();
    } else if (element == "node") {
      if (!nodes_.back().label.empty()) add_label(nodes_.back().id, nodes_.back().label);
      nodes_.pop_back();
    } else if (element == "edge") {
      const Edge& edge = edges_.back();
      draw_edge(edge.from, edge.to, edge.directed, edge.relation, edge.weight);
      edges_.pop_back();
    }
  }

  void text(std::string_view piece) override {
    if (!attribute_.empty()) text_ += piece;
  }

  void begin_node(const XmlAttributes& attributes) {
    const std::string_view id = attributes.value("id");
    if (id.empty()) refuse("a node without an id", "one with id=");
    add_node(id);
    if (!nodes_.empty()) nest_node(id, nodes_.back().id);
    nodes_.push_back({std::string(id), {}});
  }

  void begin_edge(const XmlAttributes& attributes) {
    Edge edge = usual_;
    edge.from = attributes.value("source");
    edge.to = attributes.value("target");
    if (edge.from.empty() || edge.to.empty())
      refuse("an edge without two ends", "source and target");
    const auto directed = attributes.find("directed");
    edge.directed = directed ? *directed == "true" : directed_.empty() || directed_.back();
    edges_.push_back(std::move(edge));
  }

  // Stores the text of an attribute in the open edge or node.
  void take_attribute() {
    const std::string attribute = std::exchange(attribute_, {});
    const auto text_key = text_keys_.find(std::exchange(key_id_, {}));
    if (text_.find_first_not_of(" \t\r\n") == std::string::npos) return;
    if (!edges_.empty()) {
      edges_.back().take(attribute, text_);
    } else if (!nodes_.empty()) {
      if (text_key != text_keys_.end()) add_cell(nodes_.back().id, text_key->second, text_);
      const std::size_t rank = find_word(kGraphmlLabels, attribute);
      if (rank >= nodes_.back().rank) return;
      nodes_.back().rank = rank;
      nodes_.back().label = text_;
    }
  }

  XmlReader reader_;
  std::unordered_map<std::string, std::string> keys_;  // names of attributes by the ids of <key>
  // the selected attributes' names, in their original spelling
  std::unordered_map<std::string, std::string> text_keys_;
  std::string key_id_;          // the key id of the open <data>
  std::string declared_;        // the attribute of the last <key>, if it is for edges
  Edge usual_;                  // the default attributes of edges
  std::vector<bool> directed_;  // whether each open graph is directed
  std::vector<Node> nodes_;     // the open node elements
  std::vector<Edge> edges_;     // the open edge element
  std::string attribute_;       // the attribute whose text is being read
  std::string text_;
};

}  // namespace

bool is_graphml(std::string_view head) { return XmlName(xml_root(head)).local == "graphml"; }

std::unique_ptr<Table> open_graphml(Opening o) {
  return std::make_unique<GraphmlTable>(std::move(o));
}

}  // namespace spiraltorch::io
