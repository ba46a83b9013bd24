#include <string>

#include "formats.hpp"

using formats::Edges;
using formats::Hierarchy;
using formats::ReadOptions;

namespace {

const Edges kBeasts{{"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}};

}  // namespace

TEST_CASE("JSON: nodes and links of networkx, from the root down and from the leaves up") {
  const std::string nodes =
      R"({"directed": true, "multigraph": false, "graph": {"name": "x"}, "nodes": [{"id": "animal"},
          {"id": "mammal"}, {"id": "bird"}, {"id": "dog"}], )";
  const std::string down = R"([{"source": "animal", "target": "mammal"},
      {"source": "animal", "target": "bird"}, {"source": "mammal", "target": "dog"}]})";
  const std::string up = R"([{"source": "mammal", "target": "animal"},
      {"source": "bird", "target": "animal"}, {"source": "dog", "target": "mammal", "key": 0}]})";
  for (const std::string& edges : {down, up}) {
    CHECK(formats::edges(nodes + "\"links\": " + edges) == kBeasts);
    CHECK(formats::edges(nodes + "\"edges\": " + edges) == kBeasts);
  }
  std::string undirected = nodes + "\"links\": " + down;
  undirected.replace(undirected.find("true"), 4, "false");
  CHECK(formats::edges(undirected) == kBeasts);
}

TEST_CASE("JSON: links between numbers are ids, or places in the list of nodes") {
  const std::string links = R"("links":[{"source":1,"target":2},{"source":1,"target":0}])";
  CHECK(formats::edges(R"({"nodes":[{"id":2},{"id":1},{"id":0}],)" + links + "}") ==
        Edges{{"2", "1"}, {"0", "1"}});
  CHECK(formats::edges(R"({"nodes":[{"name":"a"},{"name":"b"},{"name":"c"}],)" + links + "}") ==
        Edges{{"c", "b"}, {"a", "b"}});
  CHECK(formats::edges("{" + links + R"(,"nodes":[{"id":10},{"id":11},{"id":12}]})") ==
        Edges{{"12", "11"}, {"10", "11"}});
  CHECK(formats::failure(R"({"nodes":[{"id":7},{"id":8}],)" + links + "}")
            .find("got edges between numbers that are no ids") != std::string::npos);
}

TEST_CASE("JSON: neighbours of each node") {
  CHECK(formats::edges(R"({"directed": false, "multigraph": false, "graph": [],
      "nodes": [{"id": "animal"}, {"id": "mammal"}, {"id": "bird"}, {"id": "dog"}],
      "adjacency": [[{"id": "mammal"}, {"id": "bird"}], [{"id": "animal"}, {"id": "dog"}],
                    [{"id": "animal"}], [{"id": "mammal"}]]})") == kBeasts);
  CHECK(formats::edges(
            R"({"animal": ["mammal", "bird"], "mammal": ["dog"], "bird": [], "dog": []})") ==
        kBeasts);
  CHECK(formats::edges(R"({"animal": {"mammal": {}, "bird": {"weight": 2}}, "mammal": {"dog": {}},
                         "bird": {}, "dog": {}})") == kBeasts);
}

TEST_CASE("JSON: Cytoscape's elements") {
  const std::string edges =
      R"([{"data": {"source": "1", "target": "2", "interaction": "has child"}},
                                {"data": {"source": "1", "target": "3"}}])";
  const Edges expected{{"2", "1"}, {"3", "1"}};
  const Hierarchy h = Hierarchy::read_text(
      R"({"data": [], "directed": true, "elements": {"nodes": [{"data": {"id": "1", "name": "animal"}},
          {"data": {"id": "2"}}, {"data": {"id": "3"}}], "edges": [{"data": {"source": "1",
          "target": "2", "weight": 0.5}}, {"data": {"source": "1", "target": "3"}}]}})");
  CHECK(formats::edges(h) == expected);
  CHECK(h.label(h.index("1")) == "animal");
  CHECK(h.edges()[0].weight == 0.5);
  CHECK(formats::edges(R"([{"data":{"id":"1"}},{"data":{"id":"2"}},{"data":{"id":"3"}},
                         {"data":{"id":"e","source":"1","target":"2"}},
                         {"data":{"id":"f","source":"1","target":"3"}}])") == expected);
}

TEST_CASE("JSON: the JSON Graph Format") {
  const Hierarchy h = Hierarchy::read_text(
      R"({"graph": {"directed": true, "nodes": {"A": {"label": "animal"}, "B": {"label": "bird"},
          "C": {}}, "edges": [{"source": "B", "target": "A", "relation": "is a"},
          {"source": "C", "target": "A", "relation": "is a"},
          {"source": "C", "target": "B", "relation": "eats"}]}})");
  CHECK(formats::edges(h) == Edges{{"B", "A"}, {"C", "A"}});
  CHECK(h.label(h.index("B")) == "bird");
  CHECK(
      formats::failure(R"({"graph": {"nodes": {"A": {}}, "hyperedges": [{"nodes": ["A", "B"]}]}})")
          .find("got hyperedges") != std::string::npos);
}

TEST_CASE("JSON: ontologies as obographs") {
  const std::string text = R"({"graphs": [{"id": "x", "nodes": [
      {"id": "X:1", "lbl": "animal", "type": "CLASS"},
      {"id": "X:2", "lbl": "mammal", "type": "CLASS",
       "meta": {"synonyms": [{"pred": "hasExactSynonym", "val": "Mammalia"}]}},
      {"id": "X:3", "lbl": "fur", "type": "CLASS"},
      {"id": "X:4", "lbl": "beast", "type": "CLASS", "meta": {"deprecated": true}},
      {"id": "http://purl.obolibrary.org/obo/BFO_0000050", "lbl": "part of", "type": "PROPERTY"}],
    "edges": [{"sub": "X:2", "pred": "is_a", "obj": "X:1"},
              {"sub": "X:3", "pred": "http://purl.obolibrary.org/obo/BFO_0000050", "obj": "X:2"}]}]})";
  const Hierarchy h = Hierarchy::read_text(text);
  CHECK(formats::edges(h) == Edges{{"X:2", "X:1"}});
  CHECK(h.len() == 3);
  CHECK(h.label(h.index("X:2")) == "mammal");
  CHECK(h.index("Mammalia") == h.index("X:2"));
  ReadOptions parts;
  parts.relations = {"part of"};
  CHECK(formats::edges(text, parts) == Edges{{"X:3", "X:2"}});
}

TEST_CASE("JSON: nodes that name the one around them, and Neo4j's relationships") {
  for (const char* key : {"parent", "parentId", "parent_id", "parentNode"}) {
    INFO(key);
    CHECK(formats::edges(std::string(R"({"nodes":[{"id":"a"},{"id":"b",")") + key +
                         R"(":"a"}],"edges":[]})") == Edges{{"b", "a"}});
  }
  const Hierarchy h = Hierarchy::read_text(
      R"({"nodes":[{"id":"0","labels":["Kind"],"properties":{"name":"animal"}},
                   {"id":"1","labels":["Kind"],"properties":{"name":"dog"}}],
          "relationships":[{"id":"7","type":"IS_A","startNode":"1","endNode":"0"},
                           {"id":"8","type":"EATS","startNode":"0","endNode":"1"}]})");
  CHECK(formats::edges(h) == Edges{{"1", "0"}});
  CHECK(h.label(h.index("1")) == "dog");
}

TEST_CASE("JSON: graphs that are wrong") {
  const auto refused = [](const char* text, const char* message) {
    INFO(formats::failure(text));
    CHECK(formats::failure(text).find(message) != std::string::npos);
  };
  refused("{\"nodes\":[{\"id\":\"a\"}],\n\"links\":[{\"source\":\"a\"}]}",
          "line 2: got an edge without two ends");
  refused("{\"nodes\":[{\"id\":\"a\"},\n{\"size\":1}],\"links\":[]}",
          "line 2: got a node without an id");
  refused("{\"nodes\":[{\"id\":\"a\"}],\"links\":[\"a\"]}", "got 'a' among edges");
}
