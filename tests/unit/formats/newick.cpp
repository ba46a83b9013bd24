#include <algorithm>
#include <cstdint>

#include "formats.hpp"

namespace {

using formats::edges;
using formats::Edges;
using formats::failure;

const Edges kAnimals{
    {"dog", "mammal"}, {"cat", "mammal"}, {"mammal", "animal"}, {"bird", "animal"}};

bool says(const std::string& message, std::string_view part) {
  CAPTURE(message);
  return message.find(part) != std::string::npos;
}

std::int64_t left_out(const spiraltorch::Hierarchy& h, std::string_view what) {
  for (const auto& [name, count] : h.report().skipped) {
    if (name == what) return count;
  }
  return 0;
}

}  // namespace

TEST_CASE("newick: parents stand behind their children") {
  CHECK(edges("((dog,cat)mammal,bird)animal;") == kAnimals);
  CHECK(edges("((dog:1,cat:2.5e-3)mammal:-1,bird)animal:0;") == kAnimals);
  CHECK(edges("\xEF\xBB\xBF(\r\n (dog,\r\n  cat) mammal,\r\n bird ) animal\r\n;\r\n") == kAnimals);
  CHECK(edges("((dog,cat)mammal,bird)animal") == kAnimals);
  CHECK(edges("(dog,cat)\n") == Edges{{"dog", "mrca(dog,cat)"}, {"cat", "mrca(dog,cat)"}});
  const auto h = formats::Hierarchy::read_text("((dog,cat)mammal,bird)animal;");
  CHECK(h.roots() == std::vector<std::string>{"animal"});
  CHECK(h.report().read_as.find("Newick") != std::string::npos);
  for (const auto& e : h.edges()) CHECK(e.weight == 1.0);
}

TEST_CASE("newick: labels") {
  CHECK(edges("('it''s',\"a, b\",Homo_sapiens,two  words)'x:y(z)';") ==
        Edges{{"it's", "x:y(z)"},
              {"a, b", "x:y(z)"},
              {"Homo_sapiens", "x:y(z)"},
              {"two words", "x:y(z)"}});
  CHECK(edges("('it\\'s',O'Brien,'dogs\\'')r;") ==
        Edges{{"it's", "r"}, {"O'Brien", "r"}, {"dogs'", "r"}});
}

TEST_CASE("newick: comments") {
  const auto h = formats::Hierarchy::read_text(
      "[&R] ((dog[&&NHX:S=x:E=1.1],cat:[&rate=1,r={1,2}]1[a [b], (c)])mammal[95]:1,bird)animal;");
  CHECK(edges(h) == kAnimals);
  CHECK(left_out(h, "comments") == 5);
}

TEST_CASE("newick: nodes without a name are called after two of their leaves") {
  CHECK(edges("((a,b),(c,(d,e)),f);") == Edges{{"a", "mrca(a,b)"},
                                               {"b", "mrca(a,b)"},
                                               {"d", "mrca(d,e)"},
                                               {"e", "mrca(d,e)"},
                                               {"c", "mrca(c,d)"},
                                               {"mrca(d,e)", "mrca(c,d)"},
                                               {"mrca(a,b)", "mrca(a,f)"},
                                               {"mrca(c,d)", "mrca(a,f)"},
                                               {"f", "mrca(a,f)"}});
  CHECK(edges("((a)x,(b))r;") == Edges{{"a", "x"}, {"x", "r"}, {"b", "mrca(b)"}, {"mrca(b)", "r"}});
  const auto h = formats::Hierarchy::read_text("((a,,b)x,(,))r;");
  CHECK(edges(h) == Edges{{"a", "x"}, {"b", "x"}, {"x", "r"}});
  CHECK(left_out(h, "leaves without a name") == 4);
}

TEST_CASE("newick: numbers of inner nodes are support values, unless leaves are numbers too") {
  const Edges unnamed{
      {"a", "mrca(a,b)"}, {"b", "mrca(a,b)"}, {"mrca(a,b)", "mrca(a,c)"}, {"c", "mrca(a,c)"}};
  const std::pair<const char*, int> texts[]{
      {"((a,b)95,c);", 1}, {"((a,b)0.98:1,c)1.00;", 2}, {"((a,b)'98.3/100',c);", 1}};
  for (const auto& [text, count] : texts) {
    const auto h = formats::Hierarchy::read_text(text);
    CHECK(edges(h) == unnamed);
    CHECK(left_out(h, "support values") == count);
  }
  CHECK(edges("((9606,9598)207598,9593)9604;") ==
        Edges{{"9606", "207598"}, {"9598", "207598"}, {"207598", "9604"}, {"9593", "9604"}});
  CHECK(edges("((1,2)100,(3,4)100);").contains({"1", "mrca(1,2)"}));
  CHECK(edges("((1,2)0.9,3);").contains({"1", "mrca(1,2)"}));
}

TEST_CASE("newick: leaves with equal names are nodes of their own") {
  const auto h = formats::Hierarchy::read_text("((other,dog)mammals,(other,owl)birds)animals;");
  CHECK(h.len() == 7);
  CHECK(h.edges().size() == 6);
  CHECK(h.leaves().size() == 4);
}

TEST_CASE("newick: several trees") {
  CHECK(edges("(a,b)x;\n(c,d)y;") == Edges{{"a", "x"}, {"b", "x"}, {"c", "y"}, {"d", "y"}});
  CHECK(formats::Hierarchy::read_text("(men,women,kids)hats;(men,women,kids)shirts;").len() == 8);
  const std::string samples = failure("((a,b),c,d);\n((a,c),b,d);\n((a,d),b,c);\n");
  CHECK(says(samples, "line 2"));
  CHECK(says(samples, "same leaves"));
  CHECK(says(failure("((a,b)90,c,d)100;\n((a,c)80,b,e)99;\n"), "same leaves"));
}

TEST_CASE("newick: a tree may be one node") {
  for (const char* text : {"stone;\n(dog,cat)animal;\n", "(dog,cat)animal;\nstone;\n"}) {
    const auto h = formats::Hierarchy::read_text(text);
    CHECK(edges(h) == Edges{{"dog", "animal"}, {"cat", "animal"}});
    CHECK(h.contains("stone"));
  }
  spiraltorch::ReadOptions newick;
  newick.format = "newick";
  CHECK(says(failure("stone;", newick), "no edges"));
  CHECK(edges("dog;mammal;\n(big) cat;mammal;\n") ==
        Edges{{"dog", "mammal"}, {"(big) cat", "mammal"}});
}

TEST_CASE("newick: trees in NEXUS") {
  CHECK(edges("#NEXUS\n[a comment; with (signs)]\nBEGIN TAXA;\n  DIMENSIONS NTAX=3;\n"
              "  TAXLABELS dog cat bird;\nEND;\nBegin data;\n  format symbols=\"0 1\";\n"
              "  matrix 'it''s; (x)' 01 O'Brien 10;\nEnd;\nBEGIN TREES;\n  Title t;\n"
              "  TRANSLATE\n    1 dog,\n    2 'cat',\n    3 bird;\n"
              "  TREE * 'my = tree' = [&R] ((1:0.1,2:0.2)mammal,3)animal;\nEND;\n") == kAnimals);
  CHECK(edges("#nexus begin taxa; taxlabels dog cat bird; end; begin trees; "
              "utree t = ((1,2)mammal,3)animal; end;") == kAnimals);
  CHECK(says(failure("#NEXUS\nbegin trees; translate 1 a, 2 b, 3 c;\ntree x = ((1,2),3);\n"
                     "tree y = ((1,3),2);\nend;"),
             "line 4"));
  CHECK(says(failure("#NEXUS\nbegin data; matrix a 01; end;\n"), "without trees"));
}

TEST_CASE("newick: what comments tell of nodes") {
  const auto h = formats::Hierarchy::read_text(
      "(2[&label=\"Two, or so\",weight=2.5],3[&label=7])1[&label=\"One\"];");
  CHECK(edges(h) == Edges{{"2", "1"}, {"3", "1"}});
  CHECK(h.label(h.index("1")) == "One");
  CHECK(h.label(h.index("2")) == "Two, or so");
  CHECK(h.label(h.index("3")) == "3");
  CHECK(std::any_of(h.edges().begin(), h.edges().end(),
                    [](const auto& e) { return e.weight == 2.5; }));
}

TEST_CASE("newick: malformed trees are refused") {
  spiraltorch::ReadOptions newick;
  newick.format = "newick";
  const auto fails = [&](std::string_view text, std::string_view part) {
    CAPTURE(text);
    CHECK(says(failure(text, newick), part));
  };
  fails("((a,b)c,d", "open parentheses: 1");
  fails("(a,b))c;", "got ')'");
  fails("(a,b)c d,e;", "got ','");
  fails("(a,b)c;\nd", "line 2: got the end");
  fails("(a,b)'c' d;", "got 'd'");
  fails("(a b(c,d));", "got '('");
  fails("(a:x,b)c;", "branch length 'x'");
  fails("(a,\n'b)c;", "a quote of line 2");
  fails("(a,[b)c;", "a comment that does not end");
  fails("(a],b)c;", "got ']'");
  fails("((a,(b)x#H1)c,(x#H1,d)e)r;", "x#H1");
  fails("(a,\xFF)c;", "UTF-8");
}

TEST_CASE("newick: other texts with parentheses are not detected as Newick") {
  for (const char* text : {"(Z)-2-butene,alkene\n(E)-2-butene,alkene\nalkene,hydrocarbon\n",
                           "(Fish, bony);Animals\n(Eel);(Fish, bony)\n", "(a);b\n(c);b\n"}) {
    CAPTURE(text);
    CHECK(failure(text).find("Newick") == std::string::npos);
    try {
      CHECK(formats::Hierarchy::read_text(text).report().read_as.find("Newick") ==
            std::string::npos);
    } catch (const spiraltorch::Error&) {
    }
  }
}

TEST_CASE("newick: deep trees need no recursion") {
  constexpr int kDeep = 100'000;
  std::string text(kDeep, '(');
  text += "a0";
  for (int i = 1; i <= kDeep; ++i) text += ",a" + std::to_string(i) + ")";
  const auto h = formats::Hierarchy::read_text(text + ";");
  CHECK(h.len() == 2 * kDeep + 1);
  CHECK(h.depth() == kDeep);
  CHECK(h.contains("mrca(a0,a" + std::to_string(kDeep) + ")"));
}
