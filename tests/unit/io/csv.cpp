#include "io/csv.hpp"

#include "check_error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "tables.hpp"

using namespace spiraltorch;
using tables::failure;
using tables::open;
using tables::rows;
using tables::Rows;

TEST_CASE("the delimiter is what gives the first lines equally many cells") {
  const Rows expected{{"dog", "mammal"}, {"cat", "mammal"}};
  for (const std::string content :
       {"dog\tmammal\ncat\tmammal\n", "dog,mammal\r\ncat,mammal", "dog;mammal\rcat;mammal\r",
        "dog|mammal\ncat|mammal\n", "dog mammal\ncat mammal\n", "dog   mammal  \ncat mammal\n"}) {
    CAPTURE(content);
    CHECK(rows(content) == expected);
  }
  // Commas of texts and numbers separate nothing where something else does.
  CHECK(rows("Fish, bony;Animals\nEel;Fish, bony\n") ==
        Rows{{"Fish, bony", "Animals"}, {"Eel", "Fish, bony"}});
  CHECK(rows("Hund;Tier;0,5\nTier;Ding;1,25\n")[0] == Rows::value_type{"Hund", "Tier", "0,5"});
  std::string staff = "name;boss;pay\n";
  for (int i = 0; i < 20; ++i) staff += "Weiss, Ute;Horn, Udo;3500,50\n";
  CHECK(rows(staff)[1] == Rows::value_type{"Weiss, Ute", "Horn, Udo", "3500,50"});
  CHECK(rows("x y\n0,5 1,25\n1,5 2,25\n")[1] == Rows::value_type{"0,5", "1,25"});
  CHECK(rows("dog, mammal\ncat, mammal\n")[0] == Rows::value_type{"dog", " mammal"});
  CHECK(rows("1,2\n3,4\n")[0] == Rows::value_type{"1", "2"});
  // Tabs win, also with unequal widths; a comma that every line has does where nothing is even.
  CHECK(rows("a\n\tb, c\n\t\td\n")[1] == Rows::value_type{"", "b, c"});
  CHECK(rows("a,b\nc,d,e\nf,g\n")[1].size() == 3);
  // Nothing separates these.
  CHECK(rows("Pets & more\nPets & more > Live pets\n")[1].size() == 1);
  CHECK(open("dog\ncat\n")->delimiter() == '\0');
}

TEST_CASE("a delimiter that is given, and the line that spreadsheets write") {
  CHECK(rows("a;b,c\n", {.delimiter = ','})[0] == Rows::value_type{"a;b", "c"});
  CHECK(rows("a  b\n", {.delimiter = ' '})[0] == Rows::value_type{"a", "", "b"});
  CHECK(rows("sep=;\nFish, a;b\n") == Rows{{"Fish, a", "b"}});
  CHECK(rows("\xEF\xBB\xBF\"sep=:\"\r\na:b\r\n") == Rows{{"a", "b"}});
}

TEST_CASE("quotes, also over lines") {
  CHECK(rows("\"a, \"\"b\"\"\",c\n\"\",\"d\"\n") == Rows{{"a, \"b\"", "c"}, {"", "d"}});
  CHECK(rows("\"Dogs\r\nand\r\nwolves\",mammal\r\nx,y\r\n") ==
        Rows{{"Dogs\nand\nwolves", "mammal"}, {"x", "y"}});
  CHECK(rows("\"Fish, bony\"\tAnimals\nEel\t\"Fish, bony\"\n")[0][0] == "Fish, bony");
  CHECK(rows("\"two\nlines\"\tx\n") == Rows{{"two\nlines", "x"}});
  CHECK(rows("\"a\", \"b, c\"\n") == Rows{{"a", "b, c"}});
  const auto table = open("\"a\",b\n");
  CHECK(table->next());
  CHECK(table->quoted(0));
  CHECK_FALSE(table->quoted(1));
  // Characters like others: within a cell, and in lists by tabs, where names begin with quotes.
  CHECK(rows("item,x\n6\" nail,1\nscrew,2\n") ==
        Rows{{"item", "x"}, {"6\" nail", "1"}, {"screw", "2"}});
  CHECK(rows("\"Weird Al\" Yankovic\tsinger\n\"open\tx\nnail 6\"\ty\n") ==
        Rows{{"\"Weird Al\" Yankovic", "singer"}, {"\"open", "x"}, {"nail 6\"", "y"}});
  CHECK(failure("a,b\nc,\"d\ne,f\n") ==
        "[test] t, line 2, column 2: got an open quote, expected a closed one");
}

TEST_CASE("csv: lines without a record are skipped") {
  const auto table =
      open("# made by hand\n# child, parent\ndog,mammal\n\n  \n,\n#cat,mammal\n# x,y\n");
  CHECK(rows(*table) == Rows{{"dog", "mammal"}, {"#cat", "mammal"}});
  CHECK(table->skipped().comments == 3);
  CHECK(table->skipped().blank == 3);
  CHECK(table->skipped().heading == "child, parent");
  CHECK(rows("% a\nb,c\n%d,e\n", {.comment = "%"}) == Rows{{"b", "c"}});
  CHECK(rows("#a,b\n", {.comment = ""}) == Rows{{"#a", "b"}});
  CHECK(rows("#a,b\n").empty());
}

TEST_CASE("csv: ruler lines are not records") {
  CHECK(rows("| a | b |\n|---|:-:|\n| 1 | 2 |\n").size() == 2);
  CHECK(rows("+---+---+\n| a | b |\n+---+---+\n| 1 | 2 |\n+---+---+\n").size() == 2);
  CHECK(rows(" a | b\n---+---\n 1 | 2\n(1 row)\n") == Rows{{" a ", " b"}, {" 1 ", " 2"}});
  CHECK(rows("-,a\n\"---\",b\n") == Rows{{"-", "a"}, {"---", "b"}});
}

TEST_CASE("lines end as most of them do") {
  CHECK(rows("a,b\rb,c\rd,e\r\nf,g\r") == Rows{{"a", "b"}, {"b", "c"}, {"d", "e"}, {"f", "g"}});
  CHECK(rows("a,b\r\r\nc,d\r\r\n").size() == 2);
  CHECK(rows("a,\"x\ry\"\r\nc,d\r\ne,f\r\n") == Rows{{"a", "x\ry"}, {"c", "d"}, {"e", "f"}});
}

TEST_CASE("cells beyond a record are absent, and places are named") {
  const auto table = open("a,b\n\nc,d\n");
  CHECK(table->next());
  CHECK(table->next());
  CHECK(table->place().line == 3);
  CHECK(table->missing(2));
  CHECK(table->text(2).empty());
  CHECK(table->where() == "t, line 3, 'c,d'");
  CHECK_THROWS_WITH_AS(table->refuse("'d'", "a number", 1),
                       "[test] t, line 3, column 2: got 'd', expected a number", FormatError);
  try {
    table->refuse(Errc::length_mismatch, "2 columns", "3");
    FAIL("refuse did not throw");
  } catch (const FormatError& e) {
    CHECK(e.code() == Errc::length_mismatch);
  }
}

TEST_CASE("csv: invalid text is refused") {
  const std::string utf8 = failure("a,b\nc,\xFF\n");
  CHECK(utf8.find("t, line 2: got invalid UTF-8 at byte 6") != std::string::npos);
  CHECK(utf8.find("encoding") != std::string::npos);
  CHECK(failure("a,\"\n\xFF\"\n").find("byte 4") != std::string::npos);
  CHECK(rows("a,\xFF\n", {.check_text = false}) == Rows{{"a", "\xFF"}});
}

// A quote that never closes must not make every line look at all others.
TEST_CASE("ten times the lines take ten times the time" * doctest::timeout(20)) {
  std::string tabs, escaped = "\"";
  for (int i = 0; i < 200000; ++i) tabs += "\"a\tb\n";
  for (int i = 0; i < 300000; ++i) escaped += "\"\"\n";
  CHECK(rows(*open(tabs)).size() == 200000);
  CHECK(rows(*open(escaped + "\",b\n")).size() == 1);
}
