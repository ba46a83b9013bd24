#include <string>

#include "formats.hpp"

using formats::Edges;
using formats::Hierarchy;

namespace {

std::string graphml(const std::string& content) {
  return "<?xml version='1.0' encoding='utf-8'?>\n"
         "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">" +
         content + "</graphml>";
}

}  // namespace

TEST_CASE("GraphML: labels, weights and relations by the names of their keys") {
  const Hierarchy h = Hierarchy::read_text(graphml(
      R"(<key id="d2" for="edge" attr.name="weight" attr.type="double"><default>2</default></key>
         <key id="d1" for="edge" attr.name="relation" attr.type="string"/>
         <key id="d0" for="node" attr.name="label" attr.type="string"/>
         <key id="d3" for="node" attr.name="colour" attr.type="string"/>
         <graph edgedefault="directed">
           <node id="a"><data key="d3">red</data><data key="d0">animal &amp; co</data></node>
           <node id="b"/><node id="c"><port name="n"/></node>
           <edge source="b" target="a"><data key="d1">is_a</data><data key="d2">0.5</data></edge>
           <edge source="c" target="a" sourceport="n"><data key="d1">is_a</data></edge>
           <edge source="c" target="b"><data key="d1">eats</data></edge>
         </graph>)"));
  CHECK(formats::edges(h) == Edges{{"b", "a"}, {"c", "a"}});
  CHECK(h.label(h.index("a")) == "animal & co");
  CHECK(h.label(h.index("b")) == "b");
  CHECK(h.edges()[0].weight == 0.5);
  CHECK(h.edges()[1].weight == 2);
}

TEST_CASE("GraphML: relations of edges are their labels, where nothing else names them") {
  CHECK(
      formats::edges(graphml(
          R"(<key id="r" for="edge" attr.name="relation"/><key id="l" for="edge" attr.name="label"/>
         <graph edgedefault="directed">
           <edge source="b" target="a"><data key="l">is_a</data></edge>
           <edge source="b" target="c"><data key="r">eats</data><data key="l">is_a</data></edge>
         </graph>)")) == Edges{{"b", "a"}});
}

TEST_CASE("GraphML: edges without a direction hang from the first node") {
  const Edges star{{"w", "r"}, {"x", "r"}, {"y", "r"}, {"z", "r"}};
  const auto graph = [](const std::string& usual, const std::string& edge) {
    return graphml("<graph edgedefault='" + usual + "'><node id='r'/>" + edge +
                   " source='w' target='r'/>" + edge + " source='x' target='r'/>" + edge +
                   " source='r' target='y'/>" + edge + " source='r' target='z'/></graph>");
  };
  CHECK(formats::edges(graph("undirected", "<edge")) == star);
  CHECK(formats::edges(graph("directed", "<edge directed='false'")) == star);
}

TEST_CASE("GraphML: yEd's labels, and its groups where nothing else tells of a hierarchy") {
  const auto node = [](const std::string& id, const std::string& label, const std::string& inner) {
    return "<node id='" + id + "'><data key='d6'><y:ShapeNode><y:Fill color='#F00'/><y:NodeLabel " +
           "visible='true'>" + label + "<y:LabelModel/></y:NodeLabel></y:ShapeNode></data>" +
           inner + "</node>";
  };
  const std::string begin =
      "<key for='node' id='d6' yfiles.type='nodegraphics'/>"
      "<graph edgedefault='directed' id='G' xmlns:y='http://www.yworks.com/xml/graphml'>";
  const std::string groups =
      node("n0", "Animals",
           "<graph edgedefault='directed' id='n0:'>" + node("n0::n0", "Dog", "") +
               node("n0::n1", "Cat", "") + "</graph>");
  const Hierarchy h = Hierarchy::read_text(graphml(begin + groups + "</graph>"));
  CHECK(formats::edges(h) == Edges{{"n0::n0", "n0"}, {"n0::n1", "n0"}});
  CHECK(h.label(h.index("n0")) == "Animals");
  CHECK(h.label(h.index("n0::n1")) == "Cat");
  const std::string edge = "<edge source='n0::n0' target='n0::n1'/>";
  CHECK(formats::edges(graphml(begin + groups + edge + "</graph>")) == Edges{{"n0::n0", "n0::n1"}});
}

TEST_CASE("GraphML: invalid documents are refused") {
  CHECK(formats::failure(
            graphml("<graph edgedefault='directed'><node id='a'/>\n<hyperedge/></graph>"))
            .find("line 3: got a hyperedge, expected edges between two nodes") !=
        std::string::npos);
  CHECK(formats::failure(graphml("<graph edgedefault='directed'><node/></graph>"))
            .find("got a node without an id") != std::string::npos);
  CHECK(formats::failure("<graphml><graph>").find("not well-formed") != std::string::npos);
}
