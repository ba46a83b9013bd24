#include <string>

#include "formats.hpp"

using formats::Edges;
using formats::Hierarchy;

namespace {

std::string gexf(const std::string& graph) {
  return "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
         "<gexf xmlns=\"http://www.gexf.net/1.2draft\" version=\"1.2\">" +
         graph + "</gexf>";
}

}  // namespace

TEST_CASE("GEXF: labels, weights and directed edges") {
  const Hierarchy h = Hierarchy::read_text(gexf(R"(<graph defaultedgetype="directed" mode="static">
        <nodes><node id="0" label="animal"/><node id="1" label="dog"/><node id="2" label="cat"/></nodes>
        <edges><edge id="0" source="0" target="1" weight="2.5"/><edge id="1" source="0" target="2"/>
        </edges></graph>)"));
  CHECK(formats::edges(h) == Edges{{"1", "0"}, {"2", "0"}});
  CHECK(h.label(h.index("0")) == "animal");
  CHECK(h.edges()[0].weight == 2.5);
}

TEST_CASE("GEXF: relations of edges are attributes") {
  CHECK(formats::edges(gexf(R"(<graph defaultedgetype="directed">
        <attributes class="edge"><attribute id="7" title="relation" type="string"/></attributes>
        <nodes><node id="a"/><node id="b"/><node id="c"/></nodes>
        <edges>
          <edge source="b" target="a"><attvalues><attvalue for="7" value="is_a"/></attvalues></edge>
          <edge source="c" target="a"><attvalues><attvalue for="7" value="is_a"/></attvalues></edge>
          <edge source="b" target="c"><attvalues><attvalue for="7" value="eats"/></attvalues></edge>
        </edges></graph>)")) == Edges{{"b", "a"}, {"c", "a"}});
}

TEST_CASE("GEXF: relations of edges are their labels") {
  CHECK(formats::edges(gexf(R"(<graph defaultedgetype="directed"><nodes/><edges>
          <edge source="b" target="a" label="is_a"/><edge source="b" target="c" label="eats"/>
        </edges></graph>)")) == Edges{{"b", "a"}});
}

TEST_CASE("GEXF: edges without a direction, which are the usual ones") {
  CHECK(
      formats::edges(gexf("<graph><nodes><node id='r'/></nodes><edges><edge source='w' target='r'/>"
                          "<edge source='x' target='r'/><edge source='r' target='y'/>"
                          "<edge source='r' target='z'/></edges></graph>")) ==
      Edges{{"w", "r"}, {"x", "r"}, {"y", "r"}, {"z", "r"}});
}

TEST_CASE("GEXF: nodes inside others, where there are no edges") {
  const Edges expected{{"b", "a"}, {"c", "b"}};
  CHECK(formats::edges(gexf("<graph><nodes><node id='a'><nodes><node id='b'><nodes><node id='c'/>"
                            "</nodes></node></nodes></node></nodes></graph>")) == expected);
  CHECK(
      formats::edges(gexf("<graph><nodes><node id='c' pid='b'/><node id='b' pid='a'/><node id='a'/>"
                          "</nodes><edges/></graph>")) == expected);
}

TEST_CASE("GEXF: an edge needs two ends") {
  CHECK(formats::failure(gexf("<graph><edges>\n<edge source='a'/></edges></graph>"))
            .find("line 3: got an edge without two ends") != std::string::npos);
}
