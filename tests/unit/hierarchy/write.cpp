#include <algorithm>
#include <set>
#include <sstream>
#include <tuple>

#include "check_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

const TemporaryFolder kFolder;
const std::vector<std::string> kForms{"csv", "tsv", "json", "jsongraph", "dot", "graphml"};

using Link = std::tuple<std::string, std::string, double>;  // child, parent, weight

std::set<Link> links(const Hierarchy& h) {
  std::set<Link> out;
  for (const Edge& e : h.edges()) {
    out.emplace(h.nodes()[static_cast<std::size_t>(e.child)],
                h.nodes()[static_cast<std::size_t>(e.parent)], e.weight);
  }
  return out;
}

std::set<std::pair<std::string, std::string>> called(const Hierarchy& h) {
  std::set<std::pair<std::string, std::string>> out;
  for (std::int32_t i = 0; i < h.len(); ++i) {
    out.emplace(h.nodes()[static_cast<std::size_t>(i)], h.label(i));
  }
  return out;
}

// By the content, as `read` sees it, and by the format's name.
void check_back(const Hierarchy& h, const std::string& format) {
  CAPTURE(format);
  const std::string text = h.write_text(format);
  CAPTURE(text);
  const std::string path = kFolder.file("h." + (format.starts_with("json") ? "json" : format));
  h.write(path, format);
  CHECK(read_text(path) == text);
  const Hierarchy back = Hierarchy::read(path);
  CHECK(links(back) == links(h));
  CHECK(called(back) == called(h));
}

Hierarchy labelled(const std::vector<NamedEdge>& edges,
                   const std::vector<std::pair<std::string, std::string>>& labels) {
  HierarchyParts parts = Hierarchy::from_edges(edges).parts();
  parts.labels = parts.nodes;
  for (const auto& [node, label] : labels) {
    for (std::size_t i = 0; i < parts.nodes.size(); ++i) {
      if (parts.nodes[i] == node) parts.labels[i] = label;
    }
  }
  return Hierarchy::from_parts(std::move(parts));
}

const Hierarchy kTree = Hierarchy::from_edges({{"dog", "mammal"}, {"cat", "mammal"}});
const Hierarchy kTwoParents =
    Hierarchy::from_edges({{"dog", "mammal"}, {"dog", "pet", 0.5}, {"stone", ""}});

}  // namespace

TEST_CASE("written texts are those of their formats") {
  CHECK(kTree.write_text("csv") == "id,parent\ndog,mammal\ncat,mammal\nmammal,\n");
  CHECK(kTwoParents.write_text("tsv") ==
        "id\tparent\tweight\ndog\tmammal\t1\ndog\tpet\t0.5\nmammal\t\t1\npet\t\t1\nstone\t\t1\n");
  CHECK(labelled({{"1", "2"}}, {{"1", "a \"b\", c"}}).write_text("csv") ==
        "id,label,parent\n1,\"a \"\"b\"\", c\",2\n2,,\n");
  CHECK(kTree.write_text("json") == kTree.write_text("jsontree"));
  CHECK(
      kTree.write_text("jsontree") ==
      "{\"id\":\"mammal\",\"name\":\"mammal\",\"children\":[\n{\"id\":\"dog\",\"name\":\"dog\"},\n"
      "{\"id\":\"cat\",\"name\":\"cat\"}]}\n");
  CHECK(kTwoParents.write_text("json") == kTwoParents.write_text("jsongraph"));
  CHECK(kTree.write_text("newick") == "(dog,cat)mammal;\n");
  CHECK(labelled({{"a b", "it's"}, {"7", "it's", 2.0}, {"x_y", "z"}}, {{"7", "Seven"}})
            .write_text("newick") == "('a b','7'[&label=\"Seven\",weight=2])'it''s';\n('x_y')z;\n");
}

TEST_CASE("write selects the format by the suffix") {
  for (const auto& [name, format] :
       std::initializer_list<std::pair<const char*, const char*>>{{"a.csv", "csv"},
                                                                  {"a.TSV", "tsv"},
                                                                  {"a.b.json", "json"},
                                                                  {"a.dot", "dot"},
                                                                  {"a.gv", "dot"},
                                                                  {"a.graphml", "graphml"},
                                                                  {"a.nwk", "newick"},
                                                                  {"a.newick", "newick"}}) {
    kTree.write(kFolder.file(name));
    CHECK(read_text(kFolder.file(name)) == kTree.write_text(format));
  }
  kTree.write(kFolder.file("a.txt"), "csv");
  CHECK(read_text(kFolder.file("a.txt")) == kTree.write_text("csv"));
  for (const char* name : {"a", "a.xlsx", "a.csv/b", "a.", "a.cs", "a.csv.gz"}) {
    check_error(Errc::invalid_value, [&] { kTree.write(kFolder.file(name)); });
  }
  check_error(Errc::invalid_value, [] { kTree.write(kFolder.file("a.csv.gz"), "csv"); });
  check_error(Errc::invalid_value, [] { (void)kTree.write_text("xml"); });
}

TEST_CASE("a file is replaced whole or not at all") {
  const std::string path = kFolder.write("kept.nwk", "kept");
  check_error(Errc::invalid_value, [&] { kTwoParents.write(path); });
  CHECK(read_text(path) == "kept");
  kTree.write(path);
  CHECK(read_text(path) == "(dog,cat)mammal;\n");
  check_error(Errc::io, [] { kTree.write("/nonexistent/folder/a.csv"); });
}

TEST_CASE("write refuses what a format cannot represent") {
  const auto refuses = [](const std::string& name, std::initializer_list<const char*> forms) {
    const Hierarchy h = Hierarchy::from_edges({{name, "b"}, {"c", "b"}});
    for (const std::string_view format :
         {"csv", "tsv", "json", "jsongraph", "dot", "graphml", "newick"}) {
      CAPTURE(format);
      if (std::find(forms.begin(), forms.end(), format) == forms.end()) {
        CHECK_NOTHROW((void)h.write_text(std::string(format)));
      } else {
        check_error(Errc::invalid_value, [&] { (void)h.write_text(std::string(format)); });
      }
    }
  };
  refuses("x\ty", {"csv", "tsv"});
  refuses("x\r\ny", {"csv", "tsv"});
  refuses("x\x01y", {"graphml"});
  refuses("x\xEF\xBF\xBFy", {"graphml"});
  refuses("C:\\", {"dot", "newick"});
  refuses("C:\\\\", {"newick"});
  refuses("a\\'b", {"newick"});
  refuses("a\\\"b", {"dot"});
  refuses("a\\\nb", {"dot"});
  refuses("a ", {"csv", "tsv", "json", "jsongraph", "dot", "graphml", "newick"});
  const Hierarchy cycle = Hierarchy::from_edges({{"a", "b"}, {"b", "a"}, {"c", "b"}, {"x", "y"}});
  for (const char* format : {"newick", "jsontree"}) {
    check_error(Errc::invalid_value, [&] { (void)kTwoParents.write_text(format); });
    check_error(Errc::invalid_value, [&] { (void)cycle.write_text(format); });
  }
  check_error(Errc::invalid_value,
              [] { (void)labelled({{"a", "b"}}, {{"a", "x]y"}}).write_text("newick"); });
}

TEST_CASE("every written format reads back") {
  for (const std::string& format : kForms) {
    check_back(kTree, format);
    check_back(kTwoParents, format);
    // Fewer children than parents, and as many: no form leaves it to a guess which is which.
    check_back(Hierarchy::from_edges({{"a", "b"}, {"a", "c"}, {"a", "d"}}), format);
    check_back(Hierarchy::from_edges({{"a", "b"}}), format);
    check_back(Hierarchy::from_edges({{"a", "b"}, {"b", "c"}, {"x", "y"}}), format);
    check_back(Hierarchy::from_edges({{"a", "b"}, {"b", "a"}, {"c", "b"}}), format);
    check_back(labelled({{"GO:2", "GO:1"}, {"GO:3", "GO:1"}}, {{"GO:2", "cell (part)"}}), format);
    check_back(labelled({{"2", "1"}, {"3", "1"}}, {{"1", "2"}, {"2", "One \"&\" <all>"}}), format);
  }
  check_back(kTree, "newick");
  check_back(Hierarchy::from_edges({{"a", "b"}, {"b", "c"}, {"x", "y"}}), "newick");
  check_back(Hierarchy::from_edges({{"2", "1"}, {"3", "1"}, {"4", "3"}}), "newick");
  check_back(labelled({{"2", "1"}, {"3", "1", 2.0}}, {{"1", "One"}, {"2", "Two, too"}}), "newick");
}

TEST_CASE("users' text stays text") {
  std::istringstream names(
      "a, b~\"a\"~a\"b~x\"~it's~'~a;b~a|b~<b>a</b>~&amp;~a&b~[x]~(y)~{z}~#1~# c~// c~a\\nb~C:\\new~"
      "\\N~%s~a_b~a->b~a -> b~a > b~a:b~a  b~a\nb~NULL~NA~null~true~id~parent~node~graph~digraph~-~"
      "=1+1~é~日本 語~\xF0\x9F\x90\xB6~[&label=\"x\"]");
  for (std::string name; std::getline(names, name, '~');) {
    const Hierarchy h = Hierarchy::from_edges({{name, "mammal"}, {"cat", name}, {"cow", name}});
    for (const std::string& format : kForms) check_back(h, format);
    check_back(h, "newick");
  }
}

TEST_CASE("numbers are names") {
  for (const char* name : {"0", "-1", "007", "1.5", "1e3"}) {
    const Hierarchy h = Hierarchy::from_edges({{name, "mammal"}, {"cat", name}, {"cow", name}});
    for (const std::string& format : kForms) check_back(h, format);
    // There it would be the support of a branch.
    check_error(Errc::invalid_value, [&] { (void)h.write_text("newick"); });
    check_back(Hierarchy::from_edges({{name, "mammal"}, {"cat", "mammal"}}), "newick");
  }
}

TEST_CASE("a name that tables change is refused there") {
  const Hierarchy floats = Hierarchy::from_edges({{"1.0", "2.0"}, {"3.0", "2.0"}});
  for (const char* format : {"csv", "tsv"}) {
    check_error(Errc::invalid_value, [&] { (void)floats.write_text(format); });
  }
  for (const char* format : {"json", "jsongraph", "dot", "graphml"}) check_back(floats, format);
}

TEST_CASE("no written table is read as another format") {
  const std::string path = kFolder.file("pairs.tsv");
  const Hierarchy path_like = Hierarchy::from_edges({{"x > y", "a"}});
  path_like.write_tsv(path);
  CHECK(links(Hierarchy::read(path)) == links(path_like));
  // What `tree` prints: read as an outline, the header would be a root.
  const Hierarchy drawn = Hierarchy::from_edges({{"├─ a", "b"}});
  for (const char* format : {"csv", "tsv"}) {
    check_error(Errc::invalid_value, [&] { (void)drawn.write_text(format); });
  }
  check_error(Errc::invalid_value, [&] { drawn.write_tsv(path); });
  CHECK(links(Hierarchy::read(path)) == links(path_like));
}

TEST_CASE("what programs take for the support of a branch is no name in Newick") {
  for (const char* name : {"NaN", "inf", "1_000", "95/0.9"}) {
    const Hierarchy h = Hierarchy::from_edges({{"cat", name}, {"cow", name}});
    check_error(Errc::invalid_value, [&] { (void)h.write_text("newick"); });
  }
  CHECK(Hierarchy::from_edges({{"NaN", "b"}}).write_text("newick") == "(NaN)b;\n");
}

TEST_CASE("deep trees need no recursion") {
  std::vector<std::int64_t> parents(200'000);
  for (std::size_t i = 0; i < parents.size(); ++i) parents[i] = static_cast<std::int64_t>(i) - 1;
  const Hierarchy chain = Hierarchy::from_parents(parents);
  const std::string newick = chain.write_text("newick");
  CHECK(newick.starts_with("((((("));
  CHECK(newick.ends_with("'2')'1')'0';\n"));
  CHECK(chain.write_text("json") == chain.write_text("jsongraph"));
  check_error(Errc::invalid_value, [&] { (void)chain.write_text("jsontree"); });
}

TEST_CASE("guard_formulas quotes names that spreadsheets would evaluate") {
  const Hierarchy h = Hierarchy::from_edges({{"=1+1", "r"}, {"'-x", "r"}, {"a=1", "r"}});
  CHECK(h.write_text("csv") == "id,parent\n'=1+1,r\n''-x,r\na=1,r\nr,\n");
  CHECK(h.write_text("tsv", {.guard_formulas = false}).find("\n=1+1\tr\n") != std::string::npos);
  CHECK(Hierarchy::read_text(h.write_text("csv")).nodes() == h.nodes());
  CHECK(Hierarchy::read_text(h.write_text("csv"), {.guard_formulas = false}).nodes()[0] == "'=1+1");
  HierarchyEmbedding e({.dim = 2, .epochs = 1, .burn_in = 0});
  e.fit(h);
  const TemporaryFolder folder;
  e.export_csv(folder.file("e"), true);
  CHECK(read_text(folder.file("e")).starts_with("'=1+1,"));
}

TEST_CASE("tables: a diamond has two paths to its bottom, and one closure row for each pair") {
  const auto diamond = [] {
    return Hierarchy::from_edges({{"b", "a"}, {"c", "a"}, {"d", "b"}, {"d", "c"}});
  };
  const ResultTable closure = diamond().table("closure");  // outlives its hierarchy
  std::multiset<std::int64_t> distances;
  closure.for_each_row(
      [&](const ResultTable::Row& row) { distances.insert(std::get<std::int64_t>(row[2])); });
  CHECK(distances == std::multiset<std::int64_t>{0, 0, 0, 0, 1, 1, 1, 1, 2});

  const std::string path = kFolder.file("levels.csv");
  diamond().write(path, {}, {.layout = "levels"});
  CHECK(read_text(path) ==
        "id,level_1,level_2,level_3,depth,is_leaf\na,a,,,0,false\nb,a,b,,1,false\nd,a,b,d,2,true\n"
        "c,a,c,,1,false\nd,a,c,d,2,true\n");
  CHECK(links(Hierarchy::read(path)) == links(diamond()));
}
