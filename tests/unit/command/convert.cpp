#include <doctest/doctest.h>

#include "command/commands.hpp"
#include "spiraltorch/command/run.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "temporary.hpp"

using namespace spiraltorch::command;

TEST_CASE("convert offers the forms that the library writes") {
  Parser parser;
  add_convert(parser);
  const CLI::App* convert = find_command(parser.program(), "convert");
  REQUIRE(convert != nullptr);
  const std::vector<std::string> forms = listed_values(*convert->get_option("--to"));
  CHECK(forms.size() == 11);
  const auto tree = spiraltorch::Hierarchy::from_edges({{"dog", "mammal"}});
  for (const std::string& format : forms) {
    if (format == "parquet" || format == "feather") {
      CHECK_THROWS_WITH((void)tree.write_text(format),
                        doctest::Contains("need the Python package"));
    } else {
      CHECK_FALSE(tree.write_text(format).empty());
    }
  }
  const std::vector<Candidate> found =
      complete(parser.program(), {"convert", "a.csv", "-", "--to", "gr"});
  REQUIRE(found.size() == 1);
  CHECK(found[0].text == "graphml");
}

TEST_CASE("convert never replaces the file that it reads") {
  const TemporaryFolder folder;
  const std::string path = folder.write("staff.csv", "name,manager,town\nBob,Ann,Ulm\n");
  CHECK(spiraltorch::run_command({"convert", path, folder.file("./staff.csv")}) == 1);
  CHECK(read_text(path) == "name,manager,town\nBob,Ann,Ulm\n");
  CHECK(spiraltorch::run_command(
            {"convert", path, folder.file("staff.tsv"), "--columns", "name,manager"}) == 0);
  CHECK(read_text(folder.file("staff.tsv")) == "id\tparent\nBob\tAnn\nAnn\t\n");
}
