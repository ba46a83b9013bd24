// A path from the root down each line, with the separators that people use.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "formats.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;

namespace {

std::string joined(const std::string& separator) {
  std::string out;
  for (const std::vector<std::string>& path : std::vector<std::vector<std::string>>{
           {"food"}, {"food", "fruit"}, {"food", "fruit", "red apples"}, {"food", "bread"}}) {
    for (std::size_t i = 0; i < path.size(); ++i) out += (i > 0 ? separator : "") + path[i];
    out += '\n';
  }
  return out;
}

const Edges kFood{{"fruit", "food"}, {"red apples", "fruit"}, {"bread", "food"}};

}  // namespace

TEST_CASE("separators of paths") {
  for (const char* separator :
       {" > ", ">", "/", "\\", "::", ";", "; ", "|", " » ", " › ", " / ", "»"}) {
    CAPTURE(separator);
    CHECK(edges(joined(separator)) == kFood);
    CHECK(edges("Category\n" + joined(separator)) == kFood);
    CHECK(edges("# made today\n" + joined(separator)) == kFood);
  }
  CHECK(edges("food -> fruit -> red apples\nfood -> fruit -> pears\nfood -> bread -> rye\n") ==
        Edges{{"fruit", "food"},
              {"red apples", "fruit"},
              {"pears", "fruit"},
              {"bread", "food"},
              {"rye", "bread"}});
}

TEST_CASE("parents need no line of their own, and equal names stand below each") {
  CHECK(edges("Hats > Women > Straw\nShirts > Women\nShirts > Men\n") ==
        Edges{{"Hats/Women", "Hats"},
              {"Straw", "Hats/Women"},
              {"Shirts/Women", "Shirts"},
              {"Men", "Shirts"}});
  CHECK(edges("Alien (1979) > Aliens (1986)\n") == Edges{{"Aliens (1986)", "Alien (1979)"}});
  CHECK(edges("a > b > c\n") == Edges{{"b", "a"}, {"c", "b"}});
}

TEST_CASE("Google's taxonomy, with and without ids") {
  CHECK(
      edges("# Google_Product_Taxonomy_Version: 2021-09-21\nPets & more\nPets & more > Live pets\n"
            "Pets & more > Food, wet > Cats\n") ==
      Edges{{"Live pets", "Pets & more"}, {"Food, wet", "Pets & more"}, {"Cats", "Food, wet"}});
  const auto h = formats::Hierarchy::read_text(
      "# Google_Product_Taxonomy_Version: 2021-09-21\n1 - Pets\n3237 - Pets > Live pets\n"
      "500 - Pets > Food > Wet\n4 - Toys\n5 - Toys > Wet\n");
  CHECK(edges(h) == Edges{{"3237", "1"}, {"Pets > Food", "1"}, {"500", "Pets > Food"}, {"5", "4"}});
  CHECK(h.label(h.index("3237")) == "Live pets");
  CHECK(h.label(h.index("5")) == "Wet");
  // Children first.
  CHECK(edges("2 - a > b\n1 - a\n") == Edges{{"2", "1"}});
  CHECK(failure("1 - a\n2 - a > b\n3 - a > b\n").find("line 3: got the id '3'") !=
        std::string::npos);
}

TEST_CASE("lineages with ranks") {
  CHECK(edges("d__Bacteria;p__Firmicutes;g__\nd__Bacteria;p__Firmicutes;g__Bacillus\n"
              "d__Bacteria;p__;g__\nUnassigned\nd__Archaea;p__X;g__Y\n") ==
        Edges{{"p__Firmicutes", "d__Bacteria"},
              {"g__Bacillus", "p__Firmicutes"},
              {"p__X", "d__Archaea"},
              {"g__Y", "p__X"}});
  CHECK(edges("k__Fungi; p__A; c__; o__; f__; g__B; s__\nk__Fungi; p__A; __; __; __; __; __\n") ==
        Edges{{"p__A", "k__Fungi"}, {"g__B", "p__A"}});
  CHECK(edges("D_0__Bacteria|D_1__A\nD_0__Bacteria|D_1__B\n") ==
        Edges{{"D_1__A", "D_0__Bacteria"}, {"D_1__B", "D_0__Bacteria"}});
}

TEST_CASE("files, folders and addresses") {
  CHECK(edges(".\n./a\n./a/b.txt\n./c d\n") == Edges{{"a", "."}, {"b.txt", "a"}, {"c d", "."}});
  CHECK(edges("/usr\n/usr/bin\n/usr/lib\n") == Edges{{"bin", "usr"}, {"lib", "usr"}});
  CHECK(edges("/\n/etc\n/usr\n/usr/bin\n") == Edges{{"etc", "/"}, {"usr", "/"}, {"bin", "usr"}});
  CHECK(edges("C:\\Program Files\\A\nC:\\Program Files\\B\n") ==
        Edges{{"Program Files", "C:"}, {"A", "Program Files"}, {"B", "Program Files"}});
  CHECK(edges("src/\nsrc/a/\nsrc/a/b.c\nREADME.md\nsrc/d.c\n") ==
        Edges{{"a", "src"}, {"b.c", "a"}, {"d.c", "src"}});
  CHECK(edges("https://ex.org/\nhttps://ex.org/a\nhttps://ex.org/a/b\n") ==
        Edges{{"a", "https://ex.org"}, {"b", "a"}});
}

TEST_CASE("most lines may lie at the root") {
  CHECK(edges("Animals\nAnimals > Mammals\nPlants\nFungi\nAlgae\n") ==
        Edges{{"Mammals", "Animals"}});
  CHECK(edges("LICENSE\nREADME.md\nsetup.py\nsetup.cfg\nsrc/a.py\nsrc/b.py\n") ==
        Edges{{"a.py", "src"}, {"b.py", "src"}});
}

TEST_CASE("an explicit format of paths overrides the detection") {
  const spiraltorch::ReadOptions reported{.format = "paths"};
  CHECK(edges("dog\ncat/house cat\nhen\n", reported) == Edges{{"house cat", "cat"}});
  CHECK(failure("dog\ncat\n", reported).find("expected paths from a root down") !=
        std::string::npos);
}

TEST_CASE("a column of quoted paths") {
  CHECK(edges("category\n\"Food, wet > Tea \"\"Green\"\"\"\nFood > Rice\n\"Food, wet > Milk\"\n") ==
        Edges{{"Tea \"Green\"", "Food, wet"}, {"Rice", "Food"}, {"Milk", "Food, wet"}});
}

TEST_CASE("what only looks like paths") {
  // Names that hold a separator.
  for (const std::string text :
       {"AC/DC\nGuns N' Roses\nEarth/Wind\n", "> 10\n< 5\nmore\n", "N/A\nN/A\nN/A\n",
        "he/she\nand/or\nyes/no\n", "temperature > 10\ncold\nwarm\nhot\n"}) {
    CAPTURE(text);
    CHECK(failure(text).find("needs a column of children") != std::string::npos);
  }
  // Tables, whatever their cells hold.
  CHECK(
      edges("example.org/app golang.org/x/text@v1\ngolang.org/x/text@v1 golang.org/x/tools@v2\n") ==
      Edges{{"example.org/app", "golang.org/x/text@v1"},
            {"golang.org/x/text@v1", "golang.org/x/tools@v2"}});
  CHECK(edges("child,parent\na/b,a\na/c,a\n") == Edges{{"a/b", "a"}, {"a/c", "a"}});
  CHECK(edges("id|name|parent\n1|A/B|\n2|A/C|1\n3|A/D|1\n") == Edges{{"2", "1"}, {"3", "1"}});
  CHECK(edges("Sector;Group\nFood;Fruit\nFood;Fish\n") ==
        Edges{{"Fruit", "Food"}, {"Fish", "Food"}});
}

TEST_CASE("a column of paths in a table") {
  CHECK(edges("Feature ID\tTaxon\tConfidence\na1\td__Bacteria; p__A; g__X\t0.99\n"
              "b2\td__Bacteria; p__B; g__\t0.98\nc3\tUnassigned\t0.5\nd4\td__Bacteria; p__B\t1\n"
              "e5\td__Archaea\t1\nf6\td__Bacteria; p__A\t1\n") ==
        Edges{{"p__A", "d__Bacteria"}, {"g__X", "p__A"}, {"p__B", "d__Bacteria"}});
  CHECK(edges("k__Bacteria|p__A\t10\nk__Bacteria|p__B\t5\n") ==
        Edges{{"p__A", "k__Bacteria"}, {"p__B", "k__Bacteria"}});
  CHECK(edges("sku,category_path\nx,A > B > C\ny,A > D\nz,A > D\n") ==
        Edges{{"B", "A"}, {"C", "B"}, {"D", "A"}});
  // As shops and laboratories export them.
  CHECK(edges("id,title,product_type\n1,Tee,Clothes > Shirts\n2,Hat,Clothes > Hats\n3,Pan,Home > "
              "Pans\n") == Edges{{"Shirts", "Clothes"}, {"Hats", "Clothes"}, {"Pans", "Home"}});
  CHECK(edges("Feature ID\tTaxon\na\tBacteria;A;X\nb\tBacteria;A;Y\nc\tBacteria;B;Z\n") ==
        Edges{{"A", "Bacteria"}, {"X", "A"}, {"Y", "A"}, {"B", "Bacteria"}, {"Z", "B"}});
  CHECK(edges("OTU\tSize\tTaxonomy\na\t9\tBacteria(100);A(100);X(98);\n"
              "b\t5\tBacteria(100);A(97);Y(90);\n") ==
        Edges{{"A", "Bacteria"}, {"X", "A"}, {"Y", "A"}});
  // Each category has a record, and so an id.
  const auto h = formats::Hierarchy::read_text(
      "id,category_path\n1,Food\n2,Food > Fruit\n7,\"Food > Fish, raw\"\n");
  CHECK(edges(h) == Edges{{"2", "1"}, {"7", "1"}});
  CHECK(h.label(h.index("7")) == "Fish, raw");
  CHECK(edges("x > y\ta\nz\tx > y\n") == Edges{{"x > y", "a"}, {"z", "x > y"}});
  CHECK(edges("name;parent;path\nb;a;a > b\nc;b;a > b > c\n") == Edges{{"b", "a"}, {"c", "b"}});
}

TEST_CASE("a path without end is refused") {
  std::string text = "a";
  for (int i = 0; i < 100000; ++i) text += "/a";
  CHECK(failure("a/b\na/c\n" + text).find("got a path of 100001 names, expected at most 256") !=
        std::string::npos);
}
