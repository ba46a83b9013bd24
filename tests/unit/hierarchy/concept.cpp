#include "spiraltorch/hierarchy/concept.hpp"

#include <ranges>
#include <sstream>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "temporary.hpp"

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

TEST_CASE("label and definition take a name or an index") {
  const Hierarchy h =
      Hierarchy::read_text("id,parent,label,definition\na,,All,Everything\nb,a,B,\n");
  CHECK(h.label("a") == "All");
  CHECK(h.definition(0) == "Everything");
  CHECK_THROWS_AS((void)h.definition(2), InvalidArgument);
}

TEST_CASE("indices copies the temporary names of a view") {
  const std::string prefix = "a name that is too long for a small string ";
  const Hierarchy h = Hierarchy::from_edges({{prefix + "0", prefix + "1"}});
  const std::vector numbers{1, 0};
  const auto name_of = [&](int number) { return prefix + std::to_string(number); };
  CHECK(h.indices(numbers | std::views::transform(name_of)) == numbers);
}

TEST_CASE("write takes its options for a text, a stream and a path alone") {
  const Hierarchy h = Hierarchy::from_edges({{"dog", "mammal"}});
  const WriteOptions options{.base_iri = "urn:pets:"};
  CHECK(h.write_text("skos", options).find("<urn:pets:dog>") != std::string::npos);
  std::ostringstream stream;
  h.write(stream, "skos", options);
  CHECK(stream.str() == h.write_text("skos", options));

  const TemporaryFolder folder;
  const std::string path = folder.file("pets.ttl");
  h.write(path, {.base_iri = "urn:pets:"});
  CHECK(Hierarchy::read(path).contains("urn:pets:dog"));
  h.write(path);
  CHECK(!Hierarchy::read(path).contains("urn:pets:dog"));
}
