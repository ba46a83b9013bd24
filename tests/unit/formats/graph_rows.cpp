// What holds for all forms that say themselves which node lies below which: how a form is found,
// and what nodes with equal names are called.
#include <algorithm>
#include <string>

#include "formats.hpp"

namespace {

using formats::edges;
using formats::Edges;
using formats::failure;
using formats::Hierarchy;

bool says(const std::string& message, std::string_view part) {
  CAPTURE(message);
  return message.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("graphs: forms that are not read are named, and are no outlines") {
  for (const char* text : {"graph [\n  node [\n    id 0\n    label \"a\"\n  ]\n]\n",
                           "Creator\t\"yFiles\"\r\nVersion\t2.2\r\ngraph\r\n[\r\n  node\r\n  [\r\n "
                           "   id 0\r\n  ]\r\n]"}) {
    CHECK(says(failure(text), "a graph in GML"));
  }
  CHECK(says(failure("*Vertices 2\n1 \"a\"\n2 \"b\"\n*Arcs\n1 2\n"), "Pajek"));
  CHECK(says(failure("*Network pets\n*vertices 2\n1 a\n2 b\n*edges\n1 2\n"), "Pajek"));
  CHECK(says(failure("a 2\nb {}\nc {}\nb 1\nd {}\n"), "multiline adjacency list"));
  CHECK(says(failure("(dog,cat mammal;\n"), "format='newick'"));
}

TEST_CASE("graphs: the format is detected from a long line after short ones") {
  std::string leaves = "dog";
  for (int i = 0; i < 20'000; ++i) leaves += ",leaf" + std::to_string(i);
  CHECK(Hierarchy::read_text("[&R]\n(" + leaves + ")animal;\n").len() == 20'002);
}

TEST_CASE("graphs: blank lines may stand before an XML document") {
  for (const std::string blanks : {"", "\n ", "\xEF\xBB\xBF", "\xEF\xBB\xBF\r\n"}) {
    CHECK(edges(blanks + "<?xml version=\"1.0\"?>\n<opml><body><outline text=\"animal\">"
                         "<outline text=\"dog\"/></outline></body></opml>") ==
          Edges{{"dog", "animal"}});
  }
  CHECK(says(failure("\n\n<?xml version=\"1.0\"?>\n<opml><body><outline text=\"a\"><outline "
                     "text=\"b\"></body></opml>"),
             "line 4"));
}

TEST_CASE("graphs: equal names are told apart by their paths, in any order") {
  const Edges shops{{"hats/women", "hats"}, {"shirts/women", "shirts"}, {"kids", "shirts"}};
  CHECK(edges("hats\n\twomen\nshirts\n\twomen\n\tkids\n") == shops);
  CHECK(edges("shirts\n\tkids\n\twomen\nhats\n\twomen\n") == shops);
  CHECK(edges("(((x)b)a,((x)b)c)r;") == Edges{{"r/a/b/x", "a/b"},
                                              {"a/b", "a"},
                                              {"r/c/b/x", "c/b"},
                                              {"c/b", "c"},
                                              {"a", "r"},
                                              {"c", "r"}});
}

TEST_CASE("graphs: the edge that shows how all were read has two ends") {
  CHECK(Hierarchy::read_text("digraph { a -> a; a -> b; a -> c }")
            .report()
            .read_as.ends_with("such as 'b' below 'a'"));
}

TEST_CASE("graphs: roots with equal names are nodes of their own") {
  const Hierarchy h = Hierarchy::read_text("(a,b)x;\n(c,d)x;");
  CHECK(edges(h) == Edges{{"a", "x"}, {"b", "x"}, {"c", "x'"}, {"d", "x'"}});
  CHECK(h.label(h.index("x'")) == "x");
}

TEST_CASE("graphs: names of deep trees stay short") {
  constexpr std::size_t kDeep = 100'000;
  std::string text(kDeep, '(');
  text += 'x';
  for (std::size_t i = 0; i < kDeep; ++i) text += ")x";
  const Hierarchy h = Hierarchy::read_text(text + ";");
  CHECK(h.len() == kDeep + 1);
  std::size_t bytes = 0;
  for (const std::string& name : h.nodes()) bytes += name.size();
  CHECK(bytes < 20 * kDeep);
}
