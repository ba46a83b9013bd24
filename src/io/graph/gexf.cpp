// Reads GEXF, Gephi's graph format.
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/json_detection.hpp"
#include "io/word_list.hpp"
#include "io/xml.hpp"

namespace spiraltorch::io {
namespace {

class GexfTable final : public DrawnTable, private XmlEvents {
 public:
  explicit GexfTable(Opening o)
      : DrawnTable(o), reader_(o.op, o.path, std::move(o.bytes), o.options, *this) {}

 private:
  bool parse_next() override { return reader_.next(); }

  void begin(XmlName name, const XmlAttributes& attributes) override {
    constexpr std::string_view kRelations = "relation relationship predicate interaction";
    set_line(reader_.line());
    const std::string_view element = name.local;
    if (element == "graph") {
      directed_ = attributes.value("defaultedgetype") == "directed";
    } else if (element == "attributes") {
      of_edges_ = attributes.value("class") == "edge";
    } else if (element == "attribute") {
      if (of_edges_ && is_listed(kRelations, json_key(attributes.value("title")))) {
        relations_.emplace(attributes.value("id"));
      }
    } else if (element == "node") {
      begin_node(attributes);
    } else if (element == "parent" && !nodes_.empty()) {
      nest_node(nodes_.back(), attributes.value("for"));
    } else if (element == "edge") {
      begin_edge(attributes);
    } else if (element == "attvalue" && !edges_.empty()) {
      if (relations_.contains(std::string(attributes.value("for")))) {
        edges_.back().relation = attributes.value("value");
      }
    }
  }

  void end(XmlName name) override {
    if (name.local == "node") {
      nodes_.pop_back();
    } else if (name.local == "edge") {
      const OpenEdge& edge = edges_.back();
      draw_edge(edge.from, edge.to, edge.directed, edge.relation, edge.weight);
      edges_.pop_back();
    }
  }

  void text(std::string_view) override {}

  void begin_node(const XmlAttributes& attributes) {
    const std::string_view id = attributes.value("id");
    if (id.empty()) refuse("a node without an id", "one with id=");
    add_node(id, attributes.value("label"));
    const std::string_view parent = attributes.value("pid");
    if (!parent.empty()) {
      nest_node(id, parent);
    } else if (!nodes_.empty()) {
      nest_node(id, nodes_.back());
    }
    nodes_.emplace_back(id);
  }

  void begin_edge(const XmlAttributes& attributes) {
    const auto text = [&](std::string_view name) { return std::string(attributes.value(name)); };
    OpenEdge edge{text("source"), text("target"), text("kind"), text("weight")};
    if (edge.relation.empty()) edge.relation = text("label");
    if (edge.from.empty() || edge.to.empty())
      refuse("an edge without two ends", "source and target");
    const auto type = attributes.find("type");
    edge.directed = type ? *type == "directed" : directed_;
    edges_.push_back(std::move(edge));
  }

  XmlReader reader_;
  bool of_edges_ = false;                      // whether edge attributes are being declared
  std::unordered_set<std::string> relations_;  // ids of attributes that name an edge's relation
  bool directed_ = false;
  std::vector<std::string> nodes_;  // the open node elements
  std::vector<OpenEdge> edges_;     // the open edge element
};

}  // namespace

bool is_gexf(std::string_view head) { return XmlName(xml_root(head)).local == "gexf"; }

std::unique_ptr<Table> open_gexf(Opening o) { return std::make_unique<GexfTable>(std::move(o)); }

}  // namespace spiraltorch::io
