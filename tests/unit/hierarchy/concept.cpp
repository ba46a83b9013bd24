#include "spiraltorch/hierarchy/concept.hpp"

#include <string>
#include <vector>

#include "check_error.hpp"

using namespace spiraltorch;

namespace {

Hierarchy tools_thesaurus() {
  return Hierarchy::read_text(
      "@prefix skos: <http://www.w3.org/2004/02/skos/core#> .\n"
      "<urn:x:tools> skos:prefLabel \"Tools\"@en, \"Outils\"@fr .\n"
      "<urn:x:saws> skos:broader <urn:x:tools> ; skos:prefLabel \"Saws\"@en, \"Scies\"@fr ;\n"
      "  skos:hiddenLabel \"Sawz\"@en ; skos:notation \"10.1\" ; skos:exactMatch <urn:y:7> .\n");
}

}  // namespace

TEST_CASE("concept_of returns labels by language, notations and statements") {
  const Concept saws = tools_thesaurus().concept_of("10.1");
  CHECK(saws.name == "urn:x:saws");
  CHECK(saws.preferred_labels.at("fr") == "Scies");
  CHECK(saws.alternative_labels.empty());
  CHECK(saws.hidden_labels == std::vector<TaggedText>{{"Sawz", "en"}});
  CHECK(saws.notations == std::vector<std::string>{"10.1"});
  REQUIRE(saws.statements.size() == 1);
  CHECK(saws.statements[0].value == "urn:y:7");
}

TEST_CASE("with_language changes the labels of a copy") {
  const Hierarchy english = tools_thesaurus(), french = english.with_language("fr");
  CHECK(french.path_text(french.index("Saws")) == "Outils > Scies");
  CHECK(english.path_text(english.index("Scies")) == "Tools > Saws");
  CHECK_THROWS_AS((void)english.with_language("it"), InvalidArgument);
}

TEST_CASE("statements_from_json restores statements, and refuses damaged ones") {
  const Hierarchy thesaurus = tools_thesaurus();
  HierarchyParts parts = thesaurus.parts();
  const std::string json = statements_json(*parts.statements);
  parts.statements = statements_from_json(json);
  CHECK(Hierarchy::from_parts(parts).write_text("skos") == thesaurus.write_text("skos"));

  // Each number of each row in turn refers to a node, a term or a role that does not exist.
  for (auto i = json.find('[', json.find("\"rows\"")); json[i] != ']';
       i = json.find_first_of(",]", i + 1)) {
    const std::string damaged =
        json.substr(0, i + 1) + "999" + json.substr(json.find_first_of(",]", i + 1));
    const auto restore = [&] {
      parts.statements = statements_from_json(damaged);
      (void)Hierarchy::from_parts(parts);
    };
    CHECK_THROWS_AS(restore(), InvalidArgument);
  }
}
