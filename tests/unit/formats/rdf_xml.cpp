#include "formats.hpp"
#include "io/graph/formats.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;
using spiraltorch::Hierarchy;

namespace {

std::string document(std::string_view attributes, std::string_view content) {
  std::string out =
      "<?xml version=\"1.0\"?>\n<!DOCTYPE rdf:RDF [<!ENTITY ex \"http://ex.org/\">]>\n"
      "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\"\n"
      " xmlns:rdfs=\"http://www.w3.org/2000/01/rdf-schema#\"\n"
      " xmlns:owl=\"http://www.w3.org/2002/07/owl#\" xmlns:ex=\"http://ex.org/\"\n"
      " xmlns:skos=\"http://www.w3.org/2004/02/skos/core#\" ";
  return out.append(attributes).append(">\n").append(content).append("</rdf:RDF>\n");
}

const Edges kMammals{{"http://ex.org/dog", "http://ex.org/mammal"},
                     {"http://ex.org/mammal", "http://ex.org/animal"}};

}  // namespace

TEST_CASE("RDF/XML: things by address, ID and entity, with a base") {
  CHECK(edges(document("",
                       "<skos:Concept rdf:about='http://ex.org/dog'>"
                       "<skos:broader rdf:resource='&ex;mammal'/></skos:Concept>"
                       "<rdf:Description rdf:about='&ex;mammal'>"
                       "<skos:broader><skos:Concept rdf:about='&ex;animal'/></skos:broader>"
                       "</rdf:Description>")) == kMammals);
  const Hierarchy h = Hierarchy::read_text(
      document("xml:base='http://ex.org/x/a'",
               "<owl:Class rdf:ID='A'><rdfs:subClassOf rdf:resource='#B'/></owl:Class>"
               "<owl:Class rdf:about='#B' xml:base='http://ex.org/y'>"
               "<rdfs:subClassOf rdf:resource='C'/></owl:Class>"
               "<owl:Class rdf:about='D'/>"));
  CHECK(edges(h) == Edges{{"http://ex.org/x/a#A", "http://ex.org/x/a#B"},
                          {"http://ex.org/y#B", "http://ex.org/C"}});
  CHECK(h.contains("http://ex.org/x/D"));
}

TEST_CASE("RDF/XML: labels as elements and attributes, with their languages") {
  const Hierarchy h = Hierarchy::read_text(
      document("xml:lang='de'",
               "<skos:Concept rdf:about='&ex;dog' skos:prefLabel='Hund'>"
               "<skos:prefLabel xml:lang='en'>d&amp;g</skos:prefLabel>"
               "<skos:altLabel xml:lang=''>hound</skos:altLabel>"
               "<skos:note rdf:parseType='Literal'><b>a <i>note</i></b></skos:note>"
               "<skos:broader rdf:resource='&ex;mammal'/></skos:Concept>"
               "<skos:Concept rdf:about='&ex;mammal'><rdfs:label xml:lang=''>Mammal</rdfs:label>"
               "<skos:prefLabel xml:lang='en'>mammals</skos:prefLabel></skos:Concept>"));
  CHECK(h.label(h.index("http://ex.org/dog")) == "d&g");
  CHECK(h.index("Hund") == h.index("http://ex.org/dog"));
  CHECK(h.index("hound") == h.index("http://ex.org/dog"));
  CHECK(h.label(h.index("http://ex.org/mammal")) == "mammals");
  CHECK(h.len() == 2);
}

TEST_CASE("RDF/XML: restrictions, collections and blank nodes") {
  const std::string text = document(
      "",
      "<owl:Class rdf:about='&ex;Leg'><rdfs:subClassOf rdf:resource='&ex;Part'/>"
      "<rdfs:subClassOf><owl:Restriction><owl:onProperty rdf:resource='&ex;part_of'/>"
      "<owl:someValuesFrom rdf:resource='&ex;Animal'/></owl:Restriction></rdfs:subClassOf>"
      "<rdfs:subClassOf rdf:nodeID='r'/></owl:Class>"
      "<owl:Class rdf:about='&ex;Bird'><owl:equivalentClass><owl:Class>"
      "<owl:intersectionOf rdf:parseType='Collection'><rdf:Description rdf:about='&ex;Animal'/>"
      "<owl:Restriction><owl:onProperty rdf:resource='&ex;has'/>"
      "<owl:someValuesFrom rdf:resource='&ex;Wing'/></owl:Restriction></owl:intersectionOf>"
      "</owl:Class></owl:equivalentClass></owl:Class>"
      "<owl:Class rdf:about='&ex;Wing'><rdfs:subClassOf rdf:parseType='Resource'>"
      "<owl:onProperty rdf:resource='&ex;part_of'/><owl:someValuesFrom rdf:resource='&ex;Bird'/>"
      "</rdfs:subClassOf></owl:Class>"
      "<owl:Restriction rdf:nodeID='r'><owl:onProperty rdf:resource='&ex;part_of'/>"
      "<owl:someValuesFrom rdf:resource='&ex;Body'/></owl:Restriction>");
  CHECK(edges(text) == Edges{{"http://ex.org/Leg", "http://ex.org/Part"},
                             {"http://ex.org/Bird", "http://ex.org/Animal"}});
  CHECK(edges(text, {.relations = {"part_of"}}) ==
        Edges{{"http://ex.org/Leg", "http://ex.org/Animal"},
              {"http://ex.org/Leg", "http://ex.org/Body"},
              {"http://ex.org/Wing", "http://ex.org/Bird"}});
}

TEST_CASE("RDF/XML: a typed element is of its class, a relation may name its object inside") {
  CHECK(edges(document("",
                       "<ex:Dog rdf:about='&ex;rex'/><owl:Class rdf:about='&ex;Dog'>"
                       "<rdfs:subClassOf rdf:resource='&ex;Animal'/></owl:Class>")) ==
        Edges{{"http://ex.org/rex", "http://ex.org/Dog"},
              {"http://ex.org/Dog", "http://ex.org/Animal"}});
  const Hierarchy h = Hierarchy::read_text(
      document("",
               "<rdf:Description rdf:about='&ex;dog'>"
               "<skos:broader rdf:resource='&ex;mammal' skos:prefLabel='Mammal'/>"
               "</rdf:Description>"));
  CHECK(h.label(h.index("http://ex.org/mammal")) == "Mammal");
}

TEST_CASE("RDF/XML: other documents are not taken for it, or refused") {
  using spiraltorch::io::is_rdf_xml;
  CHECK(is_rdf_xml(document("", "")));
  CHECK_FALSE(is_rdf_xml("<rdf><RDF/></rdf>"));
  CHECK_FALSE(is_rdf_xml("RDF"));
  const std::string owl =
      "<Ontology xmlns='http://www.w3.org/2002/07/owl#'><Declaration/></Ontology>";
  CHECK(failure(owl).find("got an ontology in OWL/XML, expected RDF/XML") != std::string::npos);
  const std::string base = "xml:base='http://ex.org/" + std::string(1000, 'a') + "'";
  CHECK(failure(document(base, "")).find("more than 1000 bytes") != std::string::npos);
  CHECK(failure(document("", "<skos:Concept>")).find("not well-formed") != std::string::npos);
}
