#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "formats.hpp"

using formats::Edges;
using formats::Hierarchy;

TEST_CASE("XML: outlines in OPML") {
  CHECK(formats::edges(R"(<?xml version="1.0" encoding="UTF-8"?>
      <opml version="2.0"><head><title>Beasts</title></head><body>
        <outline text="animal"><outline text="mammal" _note="warm">
          <outline text="dog"/><outline text="cat"/></outline><outline text="bird"/></outline>
      </body></opml>)") ==
        Edges{{"mammal", "animal"}, {"dog", "mammal"}, {"cat", "mammal"}, {"bird", "animal"}});
}

TEST_CASE("XML: mind maps") {
  CHECK(formats::edges(R"(<map version="freeplane 1.9.13">
      <node TEXT="animal" ID="ID_1"><hook NAME="MapStyle"><map_styles>
          <stylenode LOCALIZED_TEXT="styles.root_node" ID="ID_8"><stylenode TEXT="mine" ID="ID_9"/>
          </stylenode></map_styles></hook>
        <node ID="ID_2"><richcontent TYPE="NODE"><html><head/><body><p>mammal</p></body></html>
          </richcontent><richcontent TYPE="NOTE"><html><body>warm</body></html></richcontent>
          <font NAME="SansSerif" SIZE="12"/><node TEXT="dog" ID="ID_3"/></node>
        <node TEXT="bird" ID="ID_4"/></node></map>)") ==
        Edges{{"mammal", "animal"}, {"dog", "mammal"}, {"bird", "animal"}});
}

TEST_CASE("XML: a classification with codes and descriptions, its blocks and its chapters") {
  const Hierarchy h = Hierarchy::read_text(R"(<?xml version="1.0" encoding="utf-8"?>
      <ICD10CM.tabular><version>2026</version>
      <introduction><introSection type="title"><title>LIST</title></introSection></introduction>
      <chapter><name>1</name><desc>Infections (A00-B99)</desc>
        <sectionIndex><sectionRef first="A00" last="A09" id="A00-A09">Gut</sectionRef></sectionIndex>
        <section id="A00-A09"><desc>Infections of the gut</desc>
          <diag><name>A00</name><desc>Cholera</desc><inclusionTerm><note>x</note></inclusionTerm>
            <diag><name>A00.0</name><desc>Classical cholera</desc></diag></diag></section>
        <section id="B99"><desc>Other infections</desc>
          <diag><name>B99</name><desc>Unspecified infections</desc>
            <diag><name>B99.8</name><desc>Other infection</desc></diag></diag></section>
      </chapter></ICD10CM.tabular>)");
  CHECK(
      formats::edges(h) ==
      Edges{
          {"A00-A09", "1"}, {"A00", "A00-A09"}, {"A00.0", "A00"}, {"B99", "1"}, {"B99.8", "B99"}});
  CHECK(h.label(h.index("A00")) == "Cholera");
  CHECK(h.label(h.index("A00-A09")) == "Infections of the gut");
}

TEST_CASE("XML: folders with leaves of another kind") {
  CHECK(formats::edges(R"(<xbel version="1.0"><folder id="f0"><title>News</title>
      <bookmark href="http://a.example/"><title>Today</title><desc>Daily</desc></bookmark>
      <folder id="f1"><title>Sport</title><separator/>
        <bookmark href="http://b.example/"><title>Chess</title></bookmark></folder>
      </folder></xbel>)") == Edges{{"Today", "News"}, {"Sport", "News"}, {"Chess", "Sport"}});
  CHECK(formats::edges(R"(<tree><directory name="."><file name="a.txt"/><directory name="b">
      <file name="c.txt"/></directory></directory><report><files>2</files></report></tree>)") ==
        Edges{{"a.txt", "."}, {"b", "."}, {"c.txt", "b"}});
  CHECK(formats::edges(R"(<categories><category name="Dogs"><subcategories><category name="Pugs"/>
      </subcategories></category></categories>)") == Edges{{"Pugs", "Dogs"}});
}

TEST_CASE("XML: elements that describe a node are not nodes, whatever their name") {
  const Hierarchy h = Hierarchy::read_text(R"(<company><employee name="Ann"><phone name="work"/>
      <employee name="Bob"><phone name="work"/><phone name="home"/></employee>
      <team name="Sales"><employee name="Eve"/></team><group name="Labs"><employee name="Joe"/></group>
      </employee></company>)");
  CHECK(
      formats::edges(h) ==
      Edges{{"Bob", "Ann"}, {"Sales", "Ann"}, {"Eve", "Sales"}, {"Labs", "Ann"}, {"Joe", "Labs"}});
  REQUIRE(h.report().skipped.size() == 1);
  CHECK(h.report().skipped[0] == std::pair<std::string, std::int64_t>("'phone' elements", 3));
}

TEST_CASE("XML: every element with an id or a name is a node or is counted") {
  const char* chart = R"(<chart><head><title>Accounts</title></head>
      <group id="g1" description="Assets"><group id="g2" description="Cash">
        <account code="10" description="Till"/><item id="11" name="Bank"/>
        <accounts><account><code>12</code></account></accounts></group></group>
      <account code="90" description="Suspense"/><tax rate="0.2"/></chart>)";
  using Counts = std::vector<std::pair<std::string, std::int64_t>>;
  CHECK(Hierarchy::read_text(chart).report().skipped == Counts{{"'account' elements", 3}});

  const Hierarchy h = Hierarchy::read_text(chart, {.children = {"group", "account"}});
  CHECK(formats::edges(h) == Edges{{"g2", "g1"}, {"10", "g2"}, {"12", "g2"}});
  CHECK(h.parts().labels == std::vector<std::string>{"Assets", "Cash", "Till", "12", "Suspense"});
  CHECK(h.report().skipped == Counts{{"'item' elements", 1}});
  CHECK(formats::failure(chart, {.children = {"group", "ledger"}}).find("called 'ledger'") !=
        std::string::npos);
}

TEST_CASE("XML: given elements need not nest in themselves") {
  CHECK(formats::edges(R"(<map><state name="Ohio"><town name="Kent"/></state></map>)",
                       {.children = {"state", "town"}}) == Edges{{"Kent", "Ohio"}});
}

TEST_CASE("XML: a given element without another name is named by its text") {
  const char* map = R"(<map><state name="Ohio">note<town> Kent </town>
      <town id="7">Ada<area>5</area></town><lake depth="19"/></state></map>)";
  const Hierarchy h = Hierarchy::read_text(map, {.children = {"state", "town"}});
  CHECK(h.size() == 3);
  CHECK(h.edges().size() == 2);
  CHECK(h.label(0) == "Ohio");
  CHECK(h.label(1) == "Kent");
  CHECK(h.label(2) == "Ada");
  CHECK(formats::failure(map, {.children = {"state", "lake"}}).find("called 'lake'") !=
        std::string::npos);
}

TEST_CASE("XML: other documents are refused by name") {
  for (const char* text :
       {"<html><body><div id='a'><div id='b'/></div></body></html>",
        "<records><record><child>dog</child><parent>mammal</parent></record></records>",
        "<plist><dict><key>a</key><dict><key>b</key></dict></dict></plist>"}) {
    INFO(formats::failure(text));
    CHECK(formats::failure(text).find("an XML document") != std::string::npos);
  }
  CHECK(formats::failure("<opml><body><outline text='a'>\n<outline text='b'/>\n"
                         "<outline><outline text='c'/></outline></outline></body></opml>")
            .find("line 3: got a node without a name that holds others") != std::string::npos);
}
