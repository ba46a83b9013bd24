#include "formats.hpp"
#include "io/formats.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/rdf_words.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;
using spiraltorch::Hierarchy;
using spiraltorch::ReadOptions;
using spiraltorch::io::is_turtle;
using spiraltorch::io::resolved;

namespace {

const std::string kPrefixes =
    "@prefix : <http://ex.org/> .\n"
    "@prefix skos: <http://www.w3.org/2004/02/skos/core#> .\n"
    "@prefix owl: <http://www.w3.org/2002/07/owl#> .\n"
    "@prefix rdfs: <http://www.w3.org/2000/01/rdf-schema#> .\n";

std::string ex(std::string_view name) { return std::string("http://ex.org/").append(name); }

Edges ex(std::initializer_list<std::pair<const char*, const char*>> pairs) {
  Edges out;
  for (const auto& [child, parent] : pairs) out.emplace(ex(child), ex(parent));
  return out;
}

Hierarchy read(std::string_view statements, const ReadOptions& options = {}) {
  return Hierarchy::read_text(kPrefixes + std::string(statements), options);
}

bool has_left_out(const Hierarchy& h, std::string_view what, std::int64_t count) {
  for (const auto& [name, n] : h.report().skipped) {
    if (name == what) return n == count;
  }
  return count == 0;
}

}  // namespace

TEST_CASE("Turtle: statements with predicates, objects, prefixes and comments") {
  CHECK(edges(read("# animals\n"
                   ":dog a skos:Concept ; skos:broader :mammal, :pet ; skos:note \"a # b\" ; .\n"
                   ":mammal skos:broader <http://ex.org/animal>.")) ==
        ex({{"dog", "mammal"}, {"dog", "pet"}, {"mammal", "animal"}}));
  CHECK(edges("PREFIX s: <http://www.w3.org/2004/02/skos/core#>\nBASE <http://ex.org/a/>\n"
              "<dog> s:broader <../b/./mammal> . <#x> s:broader </y?q> .") ==
        ex({{"a/dog", "b/mammal"}, {"a/#x", "y?q"}}));
  CHECK(edges("@base<http://ex.org/>.@prefix:<#>.@prefix s:<http://www.w3.org/2004/02/skos/core#>."
              "<a>s:broader :b.",
              {.format = "turtle"}) == ex({{"a", "#b"}}));
  CHECK(edges(read(":a.b skos:broader :c\\,d . :e%20f skos:broader :a.b.")) ==
        ex({{"a.b", "c,d"}, {"e%20f", "a.b"}}));
}

TEST_CASE("Turtle: literals of every kind stand where a label may") {
  const Hierarchy h = read(
      ":a skos:broader :b ; skos:altLabel '''one \"two'' \\u00e9 \\U0001F600\n''' , \"\" , 'x\\ty' "
      ";\n"
      "  :size 1, -2.5, +.5e-3, 1.e4, true, \"3\"^^<http://ex.org/int>, \"4\"^^:int ;\n"
      "  skos:prefLabel \"\"\"a \"quoted name\"\"\"\"@en-GB, \"\\uD83D\\uDE00\"@ja .");
  CHECK(edges(h) == ex({{"a", "b"}}));
  const std::int32_t a = h.index(ex("a"));
  CHECK(h.label(a) == "a \"quoted name\"");
  CHECK(h.index("one \"two'' \u00e9 \U0001F600") == a);
  CHECK(h.index("x\ty") == a);
  CHECK(h.index("\U0001F600") == a);
}

TEST_CASE("N-Triples and N-Quads") {
  const std::string broader = " <http://www.w3.org/2004/02/skos/core#broader> ";
  CHECK(edges("<http://ex.org/dog>" + broader + "<http://ex.org/mammal> .\r\n" +
              "<http://ex.org/mammal>" + broader + "<http://ex.org/animal> .\r\n") ==
        ex({{"dog", "mammal"}, {"mammal", "animal"}}));
  CHECK(edges("<http://ex.org/dog>" + broader + "<http://ex.org/mammal> <http://ex.org/g> .\n" +
              "<http://ex.org/dog>" + broader + "<http://ex.org/mammal> _:g .\n") ==
        ex({{"dog", "mammal"}}));
}

TEST_CASE("TriG: graphs are read as one") {
  CHECK(edges(read(":g { :dog skos:broader :mammal . :cat skos:broader :mammal ; }\n"
                   "GRAPH <http://ex.org/h> { :mammal skos:broader [], :animal }\n"
                   "{ :ant skos:broader :animal } :bee skos:broader :animal .")) ==
        ex({{"dog", "mammal"},
            {"cat", "mammal"},
            {"mammal", "animal"},
            {"ant", "animal"},
            {"bee", "animal"}}));
}

TEST_CASE("SKOS: an edge stated in both directions is one edge, and schemes are not nodes") {
  const Hierarchy h = read(
      ":scheme a skos:ConceptScheme ; skos:hasTopConcept :animal ; rdfs:label \"Animals\" .\n"
      ":set a skos:Collection ; skos:member :dog, :mammal .\n"
      ":animal skos:narrower :mammal ; skos:topConceptOf :scheme .\n"
      ":mammal skos:broader :animal ; skos:related :pet .\n"
      ":dog skos:broader :mammal ; skos:broaderTransitive :mammal, :animal ; :since :history .\n"
      ":alone a skos:Concept ; skos:inScheme :scheme . :top skos:topConceptOf :scheme .\n"
      ":Kind rdfs:subClassOf skos:Concept . :dog a :Kind .");
  CHECK(edges(h) == ex({{"mammal", "animal"}, {"dog", "mammal"}}));
  CHECK(h.len() == 5);
  CHECK(h.contains(ex("alone")));
  CHECK(h.contains(ex("top")));
  for (const auto& edge : h.edges()) CHECK(edge.weight == 1.0);
  CHECK(failure(kPrefixes + ":Kind rdfs:subClassOf skos:Concept . :dog a skos:Concept, :Kind .")
            .find("no edges") != std::string::npos);
  CHECK(edges(read(":a skos:broaderTransitive :b . :b skos:narrowerTransitive :c .")) ==
        ex({{"a", "b"}, {"c", "b"}}));
}

TEST_CASE("SKOS: collections are the hierarchy where concepts have none") {
  const std::string colours =
      ":all a skos:Collection ; skos:member :warm, :blue . :blue a skos:Concept .\n"
      ":warm a skos:Collection ; skos:member :red . :red a skos:Concept .\n";
  CHECK(edges(read(colours)) == ex({{"warm", "all"}, {"blue", "all"}, {"red", "warm"}}));
  const Hierarchy h = read(colours + ":red skos:broader :colour .");
  CHECK(edges(h) == ex({{"red", "colour"}}));
  CHECK(has_left_out(h, "members of collections", 3));
}

TEST_CASE("SKOS: the English label is the node's, then the one without a language") {
  const Hierarchy h = read(
      ":a skos:broader :b ; skos:prefLabel \"Hund\"@de, \"dog\"@en ; skos:altLabel \"hound\"@en .\n"
      ":b skos:prefLabel \"animal\"@en ; rdfs:label \"Beast\" .\n"
      ":c skos:broader :b ; skos:prefLabel \"chat\"@fr, \"gato\"@es .\n"
      ":d skos:broader :b ; <http://www.w3.org/2008/05/skos-xl#prefLabel> _:l .\n"
      "_:l <http://www.w3.org/2008/05/skos-xl#literalForm> \"eel\"@en .");
  const auto label = [&](std::string_view name) { return h.label(h.index(ex(name))); };
  CHECK(label("a") == "dog");
  CHECK(label("b") == "animal");
  CHECK(label("c") == "chat");
  CHECK(label("d") == "eel");
  CHECK(h.index("Hund") == h.index(ex("a")));
  CHECK(h.index("hound") == h.index(ex("a")));
  CHECK(h.index("Beast") == h.index(ex("b")));
}

TEST_CASE("SKOS: labels are in one language where there is neither an English nor a plain one") {
  const Hierarchy h = read(
      ":a skos:broader :c ; skos:prefLabel \"Hund\"@de, \"chien\"@fr .\n"
      ":b skos:broader :c ; skos:prefLabel \"chat\"@fr, \"Katze\"@de-AT ; skos:notation \"1.1\" .\n"
      ":c skos:prefLabel \"animal\"@fr, \"Tier\"@DE ; skos:hiddenLabel \"Thier\" .");
  CHECK(h.label(h.index(ex("a"))) == "Hund");
  CHECK(h.label(h.index(ex("b"))) == "Katze");
  CHECK(h.label(h.index(ex("c"))) == "Tier");
  CHECK(h.index("chat") == h.index("1.1"));
  CHECK(h.index("Thier") == h.index(ex("c")));
}

TEST_CASE("Thesauri of libraries: GND, MADS, and the kinds of broader terms of ISO 25964") {
  const Hierarchy h = read(
      "@prefix m: <http://www.loc.gov/mads/rdf/v1#> .\n"
      ":dogs a m:Topic, m:Authority ; m:authoritativeLabel \"Dogs\"@en ;\n"
      "  m:hasBroaderAuthority :canis ; m:isMemberOfMADSScheme :subjects ;\n"
      "  m:hasVariant [ a m:Variant ; m:variantLabel \"Canis familiaris\"@en ] .\n"
      ":animals m:hasNarrowerAuthority :canis .");
  CHECK(edges(h) == ex({{"dogs", "canis"}, {"canis", "animals"}}));
  CHECK(h.label(h.index("Canis familiaris")) == "Dogs");
  const Hierarchy german = read(
      "@prefix g: <https://d-nb.info/standards/elementset/gnd#> .\n"
      ":1 g:preferredNameForTheSubjectHeading \"Hund\" ; g:gndSubjectCategory :31 ;\n"
      "  g:variantNameForTheSubjectHeading \"Haushund\" ; g:broaderTermGeneric :2 .\n"
      ":2 g:preferredNameForTheSubjectHeading \"Tier\" ; g:relatedTerm :1 .");
  CHECK(edges(german) == ex({{"1", "2"}}));
  CHECK(german.label(german.index("Haushund")) == "Hund");
  CHECK(edges(read("@prefix iso: <http://purl.org/iso25964/skos-thes#> .\n"
                   ":a iso:broaderGeneric :b ; skos:broader :b . :c iso:narrowerPartitive :b .")) ==
        ex({{"a", "b"}, {"b", "c"}}));
}

TEST_CASE("RDF: an obsolete term's address finds what replaces it") {
  const Hierarchy h = read(
      ":old owl:deprecated true ; <http://purl.org/dc/terms/isReplacedBy> :new .\n"
      ":older a owl:DeprecatedClass ; <http://purl.obolibrary.org/obo/IAO_0100001> :new .\n"
      ":draft <http://purl.org/dc/terms/isReplacedBy> :new .\n"
      ":new skos:broader :top .");
  CHECK(h.index(ex("old")) == h.index(ex("new")));
  CHECK(h.index(ex("older")) == h.index(ex("new")));
  CHECK_FALSE(h.contains(ex("draft")));
  CHECK(h.len() == 2);
}

TEST_CASE("OWL: classes with the same members, and what a reasoner adds") {
  CHECK(edges(read(":Human a owl:Class ; owl:equivalentClass :Person, <http://xmlns.com/Human> .\n"
                   ":Person rdfs:subClassOf :Animal ; owl:equivalentClass <http://xmlns.com/P> .\n"
                   ":Woman rdfs:subClassOf :Human .")) ==
        ex({{"Human", "Person"}, {"Person", "Animal"}, {"Woman", "Human"}}));
  CHECK(edges(read(":Parent owl:equivalentClass [ owl:unionOf ( :Mother :Father ) ] .\n"
                   ":Mother rdfs:subClassOf :Woman . :Child owl:disjointUnionOf ( :Son [] ) .")) ==
        ex({{"Father", "Parent"}, {"Mother", "Woman"}, {"Son", "Child"}}));
  const Hierarchy h = read(
      ":Dog a owl:Class ; rdfs:subClassOf :Dog, :Animal, owl:Thing, rdfs:Resource .\n"
      ":Animal a owl:Class ; rdfs:subClassOf rdfs:Class .\n"
      "owl:Nothing a owl:Class ; rdfs:subClassOf :Dog, :Animal .");
  CHECK(edges(h) == ex({{"Dog", "Animal"}}));
  CHECK(h.len() == 2);
}

TEST_CASE("OWL: classes, restrictions and definitions, told before or after their use") {
  const std::string text =
      "<http://ex.org/> a owl:Ontology ; :creator :me ; owl:imports :other .\n"
      ":RO_0000001 a owl:ObjectProperty ; rdfs:label \"part of\" ; rdfs:subPropertyOf :near .\n"
      ":Animal a owl:Class ; rdfs:subClassOf owl:Thing . :Lone a owl:Class .\n"
      ":Leg a owl:Class ; rdfs:subClassOf :Part , _:r . :Part a owl:Class .\n"
      "_:r a owl:Restriction ; owl:someValuesFrom :Animal ; owl:onProperty :RO_0000001 .\n"
      ":Wing rdfs:subClassOf :Part, [ owl:onProperty :RO_0000001 ; owl:allValuesFrom :Bird ] .\n"
      ":Bird owl:equivalentClass [ owl:intersectionOf ( :Animal [ a owl:Restriction ;\n"
      "  owl:onProperty :has ; owl:someValuesFrom :Wing ] ) ] .\n"
      ":Eagle rdfs:subClassOf :Bird ; owl:equivalentClass [ owl:intersectionOf ( :Animal :Far ) ] "
      ".\n"
      ":Old a owl:Class ; owl:deprecated true ; rdfs:subClassOf :Animal .\n"
      ":Gone a owl:DeprecatedClass . :Rex a owl:NamedIndividual, :Eagle ; :eats :Old .";
  const Hierarchy h = read(text);
  CHECK(edges(h) == ex({{"Leg", "Part"},
                        {"Wing", "Part"},
                        {"Bird", "Animal"},
                        {"Eagle", "Bird"},
                        {"Rex", "Eagle"}}));
  CHECK(h.len() == 8);
  CHECK(h.contains(ex("Lone")));
  CHECK(has_left_out(h, "obsolete terms", 2));
  CHECK(has_left_out(h, "imported files", 1));
  CHECK(edges(read(text, {.relations = {"part_of"}})) == ex({{"Leg", "Animal"}}));
  CHECK(edges(read(text, {.relations = {"has"}})) == ex({{"Bird", "Wing"}}));
}

TEST_CASE("RDF: relations of things, of properties, and to classes") {
  CHECK(edges(read("@prefix d: <http://purl.org/dc/terms/> .\n"
                   ":wheel d:isPartOf :car . :car d:hasPart :wheel, :door ; a :Thing .")) ==
        ex({{"wheel", "car"}, {"door", "car"}}));
  CHECK(edges(read("@prefix w: <http://www.wikidata.org/prop/direct/> .\n"
                   ":dog w:P279 :animal ; w:P17 :x ; w:P18 :y . :rex w:P31 :dog .")) ==
        ex({{"dog", "animal"}, {"rex", "dog"}}));
  CHECK(edges(read("@prefix w: <http://www.wikidata.org/prop/direct/> .\n"
                   ":lion w:P171 :panthera ; w:P31 :taxon ; w:P105 :species .\n"
                   ":panthera w:P171 :cats ; w:P31 :taxon ; w:P105 :genus .")) ==
        ex({{"lion", "panthera"}, {"panthera", "cats"}}));
  const Hierarchy offices = read(
      "@prefix org: <http://www.w3.org/ns/org#> . @prefix foaf: <http://xmlns.com/foaf/0.1/> .\n"
      ":state org:hasUnit :finance ; foaf:name \"State\" ; skos:prefLabel \"The State\"@en .\n"
      ":tax org:subOrganizationOf :finance ; foaf:name \"Tax office\" ; org:purpose :money .");
  CHECK(edges(offices) == ex({{"finance", "state"}, {"tax", "finance"}}));
  CHECK(offices.label(offices.index(ex("tax"))) == "Tax office");
  CHECK(offices.label(offices.index("State")) == "The State");
  CHECK(edges(read(":near rdfs:subPropertyOf :related .")) == ex({{"near", "related"}}));
  CHECK(edges(read("@prefix d: <http://purl.org/dc/terms/> .\n"
                   ":rex d:subject :Dogs . :tom d:subject :Cats, :Pets .")) ==
        ex({{"rex", "Dogs"}, {"tom", "Cats"}, {"tom", "Pets"}}));
  CHECK(edges(read(":rex a :Dog . :tom a :Cat .")) == ex({{"rex", "Dog"}, {"tom", "Cat"}}));
  CHECK(edges(read(":bob :reportsTo :ann ; a :Person . :cid :reportsTo :ann ; a :Person .")) ==
        ex({{"bob", "ann"}, {"cid", "ann"}}));
  const std::string staff =
      ":Person rdfs:subClassOf :Agent . :bob a :Person ; :reportsTo :ann . :ann a :Person .";
  CHECK(edges(read(staff)) == ex({{"Person", "Agent"}, {"bob", "Person"}, {"ann", "Person"}}));
  CHECK(edges(read(staff, {.relations = {"reportsTo"}})) == ex({{"bob", "ann"}}));
  const std::string several = failure(kPrefixes + ":a :over :b ; :under :c .");
  CHECK(several.find("over (1), under (1)") != std::string::npos);
  CHECK(several.find("relation=") != std::string::npos);
}

TEST_CASE("Turtle: malformed input is refused with its line") {
  const auto fails = [](std::string_view statements, std::string_view message) {
    const std::string got = failure(kPrefixes + std::string(statements));
    INFO(got);
    CHECK(got.find(message) != std::string::npos);
  };
  fails("\nex:a skos:broader :b .", "line 6: got a prefix 'ex:' that nothing declares");
  fails(":a skos:broader :b", "got the end of the text, expected '.', ';' or ','");
  fails(":a skos:broader :b\n:b skos:broader :c .", "line 6: got ':b'");
  fails(":a skos:altLabel \"open\n\" .", "got a text 'open' without its end");
  fails(":a skos:altLabel \"\"\"open\n\" .", "without its end");
  fails(":a skos:broader <http://ex.org/b .", "without its end");
  fails(":a skos:altLabel \"\\q\" .", "got an escape '\\q'");
  fails(":a skos:altLabel \"\\ud800\" .", "no character");
  fails(":a .", "expected a predicate");
  fails("\"a\" skos:broader :b .", "as a subject");
  fails(":a skos:broader [ skos:broader :b .", "expected ']'");
  fails(":a skos:broader { :a skos:broader :b }", "got '{'");
  fails(":g { :a skos:broader :b . ", "got the end of the text");
  fails("@prefix long: <http://ex.org/" + std::string(1000, 'a') + "> .", "more than 1000 bytes");
  fails(":" + std::string(10'000, 'a') + " skos:broader :b .", "more than 10000 bytes");
  fails(":a skos:broader " + std::string(20'000, '('), "brackets inside each other");
  CHECK(failure("Prefix(:=<http://ex.org/>)\nOntology(<http://ex.org/>)")
            .find("functional or Manchester syntax") != std::string::npos);
}

TEST_CASE("Turtle: reading a circular list terminates") {
  CHECK(edges(read(":A owl:equivalentClass [ owl:intersectionOf _:l ] .\n"
                   "_:l <http://www.w3.org/1999/02/22-rdf-syntax-ns#first> :B ;\n"
                   "  <http://www.w3.org/1999/02/22-rdf-syntax-ns#rest> _:l .")) ==
        ex({{"A", "B"}}));
}

TEST_CASE("Turtle is distinguished from tables of triples and other texts") {
  CHECK(is_turtle("# a\n\n@prefix a: <http://ex.org/> .\n"));
  CHECK(is_turtle("prefix : <http://ex.org/>\n"));
  CHECK(is_turtle("@base <http://ex.org/> .\n"));
  CHECK(is_turtle("<http://ex.org/a> a <http://ex.org/b> ;\n"));
  CHECK(is_turtle("_:a <http://ex.org/p> \"a b\"@en .\n"));
  CHECK(is_turtle("<http://ex.org/a>\n    a <http://ex.org/b> ;\n"));
  CHECK_FALSE(is_turtle("<http://ex.org/a>\n  <http://ex.org/b>\n  <http://ex.org/c>\n"));
  CHECK_FALSE(is_turtle("<http://ex.org/a>\t<http://ex.org/p>\t<http://ex.org/b>\n"));
  CHECK_FALSE(is_turtle("<http://ex.org/a>,<http://ex.org/b>\n"));
  CHECK_FALSE(is_turtle("<http://ex.org/a> <http://ex.org/b>.\n"));
  CHECK_FALSE(is_turtle("prefix,name\nab,cd\n"));
  CHECK_FALSE(is_turtle("Prefix: a word\n  suffix\n"));
  CHECK_FALSE(is_turtle("# Animals\n## Mammals\n"));
  CHECK_FALSE(is_turtle(""));
}

TEST_CASE("Addresses are resolved as RFC 3986, section 5.4, lists them") {
  const auto is = [](std::string_view reference, std::string_view address) {
    CHECK(resolved("http://a/b/c/d;p?q", reference) == address);
  };
  is("g:h", "g:h");
  is("g", "http://a/b/c/g");
  is("./g", "http://a/b/c/g");
  is("g/", "http://a/b/c/g/");
  is("/g", "http://a/g");
  is("//g", "http://g");
  is("?y", "http://a/b/c/d;p?y");
  is("g?y", "http://a/b/c/g?y");
  is("#s", "http://a/b/c/d;p?q#s");
  is("g#s", "http://a/b/c/g#s");
  is("", "http://a/b/c/d;p?q");
  is(".", "http://a/b/c/");
  is("..", "http://a/b/");
  is("../g", "http://a/b/g");
  is("../..", "http://a/");
  is("../../../g", "http://a/g");
  is("/../g", "http://a/g");
  is("g..", "http://a/b/c/g..");
  is("./g/.", "http://a/b/c/g/");
  is("g/../h", "http://a/b/c/h");
  is("g;x=1/../y", "http://a/b/c/y");
  is("g?y/../x", "http://a/b/c/g?y/../x");
  CHECK(resolved("http://a", "g") == "http://a/g");
  CHECK(resolved("", "#g") == "#g");
}
