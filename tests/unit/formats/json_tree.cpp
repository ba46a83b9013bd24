#include <algorithm>
#include <string>

#include "formats.hpp"

using formats::Edges;
using formats::Hierarchy;

namespace {

const Edges kAnimals{{"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}};

std::string label_of(const Hierarchy& h, const std::string& name) {
  const auto& nodes = h.nodes();
  const auto found = std::find(nodes.begin(), nodes.end(), name);
  REQUIRE(found != nodes.end());
  return std::string(h.label(static_cast<std::int32_t>(found - nodes.begin())));
}

}  // namespace

TEST_CASE("JSON: objects with lists of children, under the usual keys") {
  const std::string tree =
      R"({"name": "animal", "size": 3, "children": [
           {"name": "mammal", "children": [{"name": "dog", "value": 1, "children": []}]},
           {"name": "bird", "children": null}]})";
  CHECK(formats::edges(tree) == kAnimals);
  for (const std::string key : {"_children", "childNodes", "subcategories", "nodes", "items",
                                "contents", "Unterbegriffe"}) {
    std::string other = tree;
    for (std::size_t at = 0; (at = other.find("children", at)) != std::string::npos;) {
      other.replace(at, 8, key);
      at += key.size();
    }
    INFO(key);
    CHECK(formats::edges(other) == kAnimals);
  }
  for (const std::string key : {"label", "title", "text", "id"}) {
    std::string other = tree;
    for (std::size_t at = 0; (at = other.find("\"name\"", at)) != std::string::npos;) {
      other.replace(at + 1, 4, key);
    }
    INFO(key);
    CHECK(formats::edges(other) == kAnimals);
  }
}

TEST_CASE("JSON: the children may come before the name, the roots in a list or within an answer") {
  CHECK(
      formats::edges(R"({"children":[{"children":[{"name":"dog"}],"name":"mammal"},{"name":"bird"}],
                         "name":"animal"})") == kAnimals);
  const Edges two{{"dog", "mammal"}, {"oak", "tree"}};
  const std::string roots =
      R"([{"name":"stone"},{"name":"mammal","children":[{"name":"dog"}]},
          {"name":"tree","children":["oak"]}])";
  CHECK(formats::edges(roots) == two);
  CHECK(formats::edges(R"({"status":{"name":"ok"},"data":)" + roots + "}") == two);
  CHECK(formats::edges(R"({"name":"mammal","children":[{"name":"dog"}]}
                        {"name":"tree","children":[{"name":"oak"}]})") == two);
}

TEST_CASE("JSON: ids are the keys where every object has its own, with labels beside") {
  const Hierarchy h = Hierarchy::read_text(
      R"({"id":1,"text":"Root","children":[{"id":2,"text":"Leaf"},{"id":3,"text":"Leaf"}]})");
  CHECK(formats::edges(h) == Edges{{"2", "1"}, {"3", "1"}});
  CHECK(label_of(h, "1") == "Root");
  CHECK(label_of(h, "3") == "Leaf");
  CHECK(formats::edges(
            R"({"id":0,"name":"a","children":[{"id":1,"name":"b"},{"id":1,"name":"c"}]})") ==
        Edges{{"b", "a"}, {"c", "a"}});
}

TEST_CASE("JSON: objects that are defined once, and referenced by id") {
  CHECK(formats::edges(R"([{"id":"a","name":"A","children":[{"id":"b"}]},
                         {"id":"b","name":"B","children":[{"id":"c","name":"C"}]}])") ==
        Edges{{"b", "a"}, {"c", "b"}});
}

TEST_CASE("JSON: lists of children that are named, by ids or by names") {
  const Edges tree{{"b", "a"}, {"c", "a"}, {"d", "b"}, {"d", "c"}};
  for (
      const char* text :
      {R"([{"id":"a","children":["b","c"]},{"id":"b","children":["d"]},{"id":"c","children":["d"]}])",
       "{\"id\":\"d\",\"children\":[]}\n{\"id\":\"b\",\"children\":[\"d\"]}\n"
       "{\"id\":\"a\",\"children\":[\"b\",\"c\"]}\n{\"id\":\"c\",\"children\":[\"d\"]}\n",
       R"([{"name":"a","children":["b","c"]},{"name":"b","children":["d"]},{"name":"c","children":["d"]}])",
       R"([{"id":1,"name":"a","children":["b","c"]},{"id":2,"name":"b","children":["d"]},
            {"id":3,"name":"c","children":["d"]},{"id":4,"name":"d","children":[]}])",
       R"({"a":{"children":["b","c"]},"b":{"children":["d"]},"c":{"children":["d"]},"d":{}})",
       R"({"nodes":[{"id":"a","children":["b","c"]},{"id":"b","children":["d"]},
                     {"id":"c","children":["d"]},{"id":"d"}]})"}) {
    INFO(text);
    CHECK(formats::edges(text) == tree);
  }
  const Hierarchy h =
      Hierarchy::read_text(R"({"1":{"name":"A","children":[2]},"2":{"name":"B","children":[]}})");
  CHECK(formats::edges(h) == Edges{{"2", "1"}});
  CHECK(label_of(h, "2") == "B");
  CHECK(formats::edges(R"([{"name":"New York","children":["New York"]},
                         {"name":"Texas","children":["Austin"]}])") ==
        Edges{{"New York/New York", "New York"}, {"Austin", "Texas"}});
  CHECK(formats::failure(R"([{"name":"a","children":["b"]},{"name":"b","children":["c"]},
                           {"name":"b","children":["d"]}])")
            .find("got lists that name children of which some") != std::string::npos);
}

TEST_CASE("JSON: several roots as members of one object, as browsers keep bookmarks") {
  CHECK(formats::edges(R"({"roots": {"about": {"name": "me"},
      "bar": {"children": [{"name": "a"}], "name": "Bar"},
      "other": {"children": [{"name": "b"}], "name": "Other"}}, "version": 1})") ==
        Edges{{"a", "Bar"}, {"b", "Other"}});
}

TEST_CASE("JSON: children as members of an object, as npm, XMind and MindMup write them") {
  CHECK(formats::edges(R"({"version":"1","name":"app","dependencies":{
      "left":{"version":"2","dependencies":{"pad":{"version":"3"}}},"right":{"version":"4"}}})") ==
        Edges{{"left", "app"}, {"right", "app"}, {"pad", "left"}});
  CHECK(formats::edges(
            R"({"name":"a","children":{"x":{"name":"b","children":{"y":{"name":"c"}}}}})") ==
        Edges{{"b", "a"}, {"c", "b"}});
  CHECK(formats::edges(R"([{"id":"s","title":"Sheet","rootTopic":{"id":"r","title":"R","children":{
      "attached":[{"id":"a","title":"A"}],"summary":[{"id":"z","title":"Z"}]}}}])") ==
        Edges{{"a", "r"}});
  CHECK(formats::failure(R"({"name":"a","children":{"x":{}}}
                          {"name":"b","children":{"name":"c"}})")
            .find("line 2: got a text as 'name' among children") != std::string::npos);
}

TEST_CASE("JSON: equal names under several parents are several nodes") {
  CHECK(formats::edges(R"({"name":"Shop","children":[{"name":"Hats","children":[{"name":"Women"}]},
                         {"name":"Shirts","children":[{"name":"Women"}]}]})") ==
        Edges{{"Hats", "Shop"},
              {"Shirts", "Shop"},
              {"Hats/Women", "Hats"},
              {"Shirts/Women", "Shirts"}});
}

TEST_CASE("JSON: names as keys") {
  const Edges animals{{"Mammals", "Animals"}, {"Birds", "Animals"}, {"Dog", "Mammals"},
                      {"Cat", "Mammals"},     {"Owl", "Birds"},     {"Eagle", "Birds"}};
  CHECK(formats::edges(R"({"Animals": {"Mammals": {"Dog": {}, "Cat": null},
                                     "Birds": ["Owl", "Eagle"]}})") == animals);
  CHECK(formats::edges(
            R"([{"Animals": [{"Mammals": ["Dog", "Cat"]}, {"Birds": ["Owl", "Eagle"]}]}])") ==
        animals);
  CHECK(formats::failure(R"({"Animals": {"Mammals": {"Dog": {}}, "Birds": []},
                           "Plants": {"Oak": {}}}
                          {"Stones": "none"})")
            .find("got a text as the value of 'Stones'") != std::string::npos);
}

TEST_CASE("JSON: tables stay tables") {
  const Edges chain{{"dog", "mammal"}, {"mammal", "animal"}};
  for (const char* table :
       {R"({"parent":{"dog":"mammal","mammal":"animal"}})",
        R"({"columns":["parent"],"index":["dog","mammal"],"data":[["mammal"],["animal"]]})",
        R"({"dog":{"size":1,"parent":"mammal"},"mammal":{"size":1,"parent":"animal"}})",
        R"({"class":"TreeModel","nodeDataArray":[{"key":"animal"},{"key":"dog","parent":"mammal"},
            {"key":"mammal","parent":"animal"}]})",
        R"({"child":{"0":"dog","1":"mammal"},"parent":{"0":"mammal","1":"animal"}})",
        R"({"child":["dog","mammal"],"parent":["mammal","animal"]})",
        R"({"columns":["child","parent"],"data":[["dog","mammal"],["mammal","animal"]]})",
        R"({"dog":"mammal","mammal":"animal"})",
        R"({"data":[{"child":"dog","parent":"mammal"},{"child":"mammal","parent":"animal"}]})",
        R"([{"name":"dog","parent":"mammal","sizes":[{"id":1}]},
            {"name":"mammal","parent":"animal","sizes":[]},{"name":"animal","parent":null}])"}) {
    INFO(table);
    CHECK(formats::edges(table) == chain);
  }
}

TEST_CASE("JSON: a tree of many levels") {
  constexpr int kLevels = 5000;
  std::string text;
  for (int i = 0; i < kLevels; ++i) {
    text += "{\"name\":\"" + std::to_string(i) + "\",\n\"children\":[";
  }
  text += "{\"name\":\"leaf\"}";
  for (int i = 0; i < kLevels; ++i) text += "]}";
  CHECK(Hierarchy::read_text(text).edges().size() == kLevels);
}

TEST_CASE("JSON: what is wrong is refused with its line") {
  const auto refused = [](const char* text, const char* message) {
    INFO(text);
    CHECK_MESSAGE(formats::failure(text).find(message) != std::string::npos,
                  formats::failure(text));
  };
  refused("{\"name\":\"a\",\n\"children\":[{\"name\":\"b\"}\n{\"name\":\"c\"}]}",
          "line 3: got '{', expected ','");
  refused("{\"name\":\"a\",\"children\":[{\"name\":\"b\"}]", "got the end, expected ','");
  refused("{\"name\":\"a\",\"children\":[{\"name\":\"b\"},\n{\"children\":[{\"name\":\"c\"}]}]}",
          "line 2: got a node without a name that holds others");
  refused("{\"name\":\"a\",\"children\":[{\"name\":\"b\"},\n{\"name\":\"\\uD800\"}]}",
          "line 2: got a text with");
  refused("{\"name\":\"a\",\"children\":[{\"name\":\"b\"},\n{\"name\":\"x\\u0000\"}]}", "NUL");
}
