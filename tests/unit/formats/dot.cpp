#include <cstdint>

#include "formats.hpp"

namespace {

using formats::edges;
using formats::Edges;
using formats::failure;
using formats::Hierarchy;

const Edges kAnimals{
    {"dog", "mammal"}, {"cat", "mammal"}, {"mammal", "animal"}, {"bird", "animal"}};

std::int64_t left_out(const Hierarchy& h, std::string_view what) {
  for (const auto& [name, count] : h.report().skipped) {
    if (name == what) return count;
  }
  return 0;
}

double weight_of(const Hierarchy& h, std::string_view child) {
  for (const auto& e : h.edges()) {
    if (e.child == h.index(child)) return e.weight;
  }
  return 0;
}

}  // namespace

TEST_CASE("dot: edges lead down from the root, or up to it") {
  CHECK(edges("digraph { animal -> mammal; mammal -> dog; mammal -> cat; animal -> bird }") ==
        kAnimals);
  CHECK(edges("digraph G {\n  dog -> mammal -> animal\n  cat -> mammal\n  bird -> animal\n}\n") ==
        kAnimals);
  CHECK(edges("graph { animal -- mammal -- dog; mammal -- cat; animal -- bird }") == kAnimals);
  const Hierarchy h = Hierarchy::read_text("strict digraph \"my tree\" { a -> b; a -> c }");
  CHECK(h.roots() == std::vector<std::string>{"a"});
  CHECK(h.report().read_as.find("DOT") != std::string::npos);
}

TEST_CASE("dot: of a chain what is drawn above is the parent") {
  const Edges chain{{"dog", "mammal"}, {"mammal", "animal"}};
  CHECK(edges("digraph { animal -> mammal -> dog }") == chain);
  CHECK(edges("digraph { rankdir=BT; dog -> mammal -> animal }") == chain);
  CHECK(edges("digraph { graph [rankdir=\"BT\"]; dog -> mammal -> animal }") == chain);
  CHECK(edges("digraph { edge [dir=back]; animal -> mammal -> dog }") == chain);
  CHECK(edges("digraph { dog -> mammal -> animal [dir=back]; rankdir=BT }") == chain);
}

TEST_CASE("dot: undirected trees hang as they are written, else from their first node") {
  CHECK(edges("graph { dog -- mammal; cat -- mammal; mammal -- animal; bird -- animal }") ==
        kAnimals);
  CHECK(edges("graph { animal -- mammal; animal -- bird; dog -- mammal; cat -- mammal }") ==
        kAnimals);
  CHECK(edges("graph { animal -- mammal -- dog }") ==
        Edges{{"dog", "mammal"}, {"mammal", "animal"}});
  CHECK(edges("graph { b -- a; a -- b; c -- b }") == Edges{{"a", "b"}, {"c", "b"}});
}

TEST_CASE("dot: subgraphs stand for their nodes") {
  CHECK(
      edges(
          "digraph { animal -> {mammal bird}; mammal -> subgraph cluster_m { dog; cat; dog } }") ==
      kAnimals);
  CHECK(edges("digraph { r -> {a -> {b c}} }") ==
        Edges{{"a", "r"}, {"b", "r"}, {"c", "r"}, {"b", "a"}, {"c", "a"}});
  const Hierarchy h = Hierarchy::read_text(
      "digraph { subgraph cluster_0 { label=Pets; bgcolor=\"#ffffff\"; dog; cat }\n"
      "rankdir=BT; {rank=same; dog cat} animal -> dog; animal -> cat; animal -> {} }");
  CHECK(edges(h) == Edges{{"dog", "animal"}, {"cat", "animal"}});
  CHECK_FALSE(h.has_labels());
}

TEST_CASE("dot: names") {
  CHECK(edges("digraph { \"a \\\"b\\\"\" -> \"c\\\nd\"; \"a \\\"b\\\"\" -> \"e\" + /* */ \"f\";"
              "\"a \\\"b\\\"\" -> -1.5; \"a \\\"b\\\"\" -> \"C:\\new\":port:sw;"
              "\"a \\\"b\\\"\" -> \xC3\xA9t\xC3\xA9; \"a \\\"b\\\"\" -> <<b>x</b> y> }") ==
        Edges{{"cd", "a \"b\""},
              {"ef", "a \"b\""},
              {"-1.5", "a \"b\""},
              {"C:\\new", "a \"b\""},
              {"\xC3\xA9t\xC3\xA9", "a \"b\""},
              {"x y", "a \"b\""}});
}

TEST_CASE("dot: a colon begins a port, but for numbers of ontologies") {
  CHECK(edges("digraph { a:f1 -> b:0:n; \"a\" -> \"c:d\" }") == Edges{{"b", "a"}, {"c:d", "a"}});
  CHECK(edges("digraph { GO:0000002 -> GO:0000001; GO:0000003 -> GO:0000001 }") ==
        Edges{{"GO:0000002", "GO:0000001"}, {"GO:0000003", "GO:0000001"}});
  CHECK(failure("digraph { DOID:7 -> DOID:4 }").find("\"DOID:4\"") != std::string::npos);
}

TEST_CASE("dot: comments") {
  const Hierarchy h = Hierarchy::read_text(
      "# 1 \"file\"\n// x -> y\ndigraph { /* a -> b\n */ c -> d // c -> e\n# c -> f\nc -> g }\n#");
  CHECK(edges(h) == Edges{{"d", "c"}, {"g", "c"}});
  CHECK(left_out(h, "comments") == 6);
}

TEST_CASE("dot: labels of nodes stand beside their names") {
  const Hierarchy h = Hierarchy::read_text(
      "digraph { graph [label=\"Title\"]; node [label=\"\\N\", shape=box]; edge [color=red]\n"
      "1 [label=\"Big\\ndog\" color=blue]; 2 [shape=record][label=\"{a|b}\"]; 3 [label=\"no. "
      "\\N\"];\n"
      "4 [label=<<table><tr><td>R&amp;D</td><td><b>l</b>ab</td></tr></table>>]; 5 [label=\"\"];\n"
      "6 [label=\"caf&#233; &amp; \\\\ &x;\"]; 0 -> {1 2 3 4 5 6} }");
  const auto label = [&](const char* name) { return h.label(h.index(name)); };
  CHECK(h.len() == 7);
  CHECK(label("0") == "0");
  CHECK(label("1") == "Big\ndog");
  CHECK(label("2") == "{a|b}");
  CHECK(label("3") == "no. 3");
  CHECK(label("4") == "R&D lab");
  CHECK(label("5") == "5");
  CHECK(label("6") == "caf\xC3\xA9 & \\ &x;");
}

TEST_CASE("dot: relations of edges") {
  const char* text =
      "digraph { dog -> mammal [label=\"is_a\"]; dog -> pack [label=part_of];\n"
      "dog -> pet [relation=is_a]; wolf -> pack [key=part_of] }";
  CHECK(edges(text) == Edges{{"dog", "mammal"}, {"dog", "pet"}});
  CHECK(edges(text, {.relations = {"part_of"}}) == Edges{{"dog", "pack"}, {"wolf", "pack"}});
  CHECK(edges("digraph { edge [relation=\"parent of\"]; mammal -> dog; pet -> dog }") ==
        Edges{{"dog", "mammal"}, {"dog", "pet"}});
  // An edge without a relation leads as its neighbours do, whatever the others say.
  CHECK(edges("digraph { a -> b [label=narrower]; b -> c; b -> d }") ==
        Edges{{"b", "a"}, {"c", "b"}, {"d", "b"}});
  CHECK(edges("digraph { dog -> mammal [label=\"is a\"]; dog -> pet [label=\"is a\"] }") ==
        Edges{{"dog", "mammal"}, {"dog", "pet"}});
  // Answers of a decision tree, and numbers.
  CHECK(edges("digraph { a -> b [label=True]; a -> c [label=False]; c -> d [key=0, label=\"0.5\"];"
              "c -> e }") == Edges{{"b", "a"}, {"c", "a"}, {"d", "c"}, {"e", "c"}});
}

TEST_CASE("dot: how graphs begin") {
  const Edges ends{{"b", "a"}, {"c", "a"}};
  for (const char* text : {"digraph \"my graph\"\n{\n  a -> {b c}\n}\n",
                           "DiGraph G\r\n{ a -> {b c} }", "/* x */ strict graph\n{ a -- {b c} }"}) {
    CHECK(edges(text) == ends);
  }
  CHECK(edges("Graph\n  Trees {rooted}\n  Paths\n") ==
        Edges{{"Trees {rooted}", "Graph"}, {"Paths", "Graph"}});
}

TEST_CASE("dot: what is drawn of edges") {
  const Hierarchy h = Hierarchy::read_text(
      "digraph { r -> a [weight=2.5]; r -> b; subgraph { edge [style=invis]; a -> b -> c }\n"
      "r -> d [style=\"dashed,invis\"]; x [style=invis]; r -> x; d -> r [dir=back] }");
  CHECK(edges(h) == Edges{{"a", "r"}, {"b", "r"}, {"d", "r"}});
  CHECK(h.contains("c"));
  CHECK_FALSE(h.contains("x"));
  CHECK(weight_of(h, "a") == 2.5);
  CHECK(weight_of(h, "b") == 1.0);
  CHECK(left_out(h, "invisible edges") == 3);
  CHECK(left_out(h, "invisible nodes") == 1);
}

TEST_CASE("dot: what Graphviz writes") {
  CHECK(edges("digraph {\n\tgraph [bb=\"0,0,126,108\"];\n\tnode [label=\"\\N\"];\n"
              "\tanimal\t[height=0.5,\n\t\tpos=\"63,90\",\n\t\twidth=0.79437];\n"
              "\tdog\t[height=0.5,\n\t\tpos=\"27,18\",\n\t\twidth=0.75];\n"
              "\tanimal -> dog\t[pos=\"e,35.304,34.829 54.65,72.765 50.288,64.283 44.853,\\\n"
              "53.714 39.959,44.197\"];\n\tcat\t[height=0.5];\n\tanimal -> cat;\n}\n") ==
        Edges{{"dog", "animal"}, {"cat", "animal"}});
}

TEST_CASE("dot: malformed graphs are refused") {
  spiraltorch::ReadOptions dot;
  dot.format = "dot";
  const auto fails = [&](std::string_view text, std::string_view part) {
    const std::string message = failure(text, dot);
    CAPTURE(text);
    CAPTURE(message);
    CHECK(message.find(part) != std::string::npos);
  };
  fails("a -> b", "got 'a'");
  fails("digraph my-pets {\n  a -> b\n}", "quotes");
  CHECK(failure("digraph my-pets {\n  a -> b\n  a -> c\n}").find("quotes") != std::string::npos);
  fails("digraph {\na -> b\n", "line 3: got the end of the text");
  fails("digraph { a -> }", "behind the arrow");
  fails("digraph { a -> ; b }", "behind the arrow");
  fails("digraph { a -- b }", "'->' in a digraph");
  fails("graph { a -> b }", "'--' in a graph");
  fails("digraph { a-b -> c }", "quotes");
  fails("digraph { 2nd -> c }", "quotes");
  fails("digraph { Node -> c }", "quotes");
  fails("digraph { a -> b [label=\"x] }", "a quote that does not end");
  fails("digraph { a -> b [label=<x] }", "without its end");
  fails("digraph { a -> b /* }", "a comment that does not end");
  fails("digraph { a -> b [label=] }", "a value behind '='");
  fails("digraph { a -> b } digraph { a -> c }", "one graph");
  fails("graph { a -- b -- c -- a }", "circle");
}

TEST_CASE("dot: many nodes on both sides of an arrow") {
  std::string crowd = "{";
  for (int i = 0; i < 2000; ++i) crowd += " n" + std::to_string(i);
  CHECK(failure("digraph { " + crowd + "} -> " + crowd + "} }").find("1000000 edges") !=
        std::string::npos);
  CHECK(Hierarchy::read_text("digraph { r -> " + crowd + "} }").edges().size() == 2000);
}

TEST_CASE("dot: deep graphs need no recursion") {
  constexpr int kDeep = 100'000;
  std::string text = "digraph { " + std::string(kDeep, '{') + "a -> b" + std::string(kDeep, '}');
  CHECK(edges(text + " a -> c }") == Edges{{"b", "a"}, {"c", "a"}});
  text = "digraph { r -> x; n0";
  for (int i = 1; i < kDeep; ++i) text += " -> n" + std::to_string(i);
  CHECK(Hierarchy::read_text(text + " }").len() == kDeep + 2);
}
