#include "io/graph/rdf_words.hpp"

#include <algorithm>
#include <array>

namespace spiraltorch::io {
namespace {

constexpr std::string_view kRdfsSpace = "http://www.w3.org/2000/01/rdf-schema#";
constexpr std::string_view kSkosSpace = "http://www.w3.org/2004/02/skos/core#";
constexpr std::string_view kSkosXlSpace = "http://www.w3.org/2008/05/skos-xl#";
constexpr std::string_view kOboInOwlSpace = "http://www.geneontology.org/formats/oboInOwl#";
constexpr std::string_view kOboSpace = "http://purl.obolibrary.org/obo/";
constexpr std::string_view kIsoThesaurusSpace = "http://purl.org/iso25964/skos-thes#";
constexpr std::string_view kMadsSpace = "http://www.loc.gov/mads/rdf/v1#";
constexpr std::string_view kGermanSpace = "https://d-nb.info/standards/elementset/gnd#";
constexpr std::string_view kDublinSpace = "http://purl.org/dc/terms/";
constexpr std::string_view kOldDublinSpace = "http://purl.org/dc/elements/1.1/";
constexpr std::string_view kFoafSpace = "http://xmlns.com/foaf/0.1/";
constexpr std::string_view kOrganizationSpace = "http://www.w3.org/ns/org#";
constexpr std::string_view kSchemaSpace = "http://schema.org/";
constexpr std::string_view kSafeSchemaSpace = "https://schema.org/";
constexpr std::string_view kWikidataSpace = "http://www.wikidata.org/prop/";
constexpr std::string_view kWikidataDirectSpace = "http://www.wikidata.org/prop/direct/";

struct KnownPredicate {
  std::string_view space;
  std::string_view local;
  RdfWord word;
};

constexpr RdfWord kSaysLabel{RdfSays::label};
constexpr RdfWord kSaysTitle{RdfSays::title};
constexpr RdfWord kSaysSynonym{RdfSays::synonym};
constexpr RdfWord kSaysBroader{RdfSays::above, RdfGroup::concepts, "broader"};
constexpr RdfWord kSaysNarrower{RdfSays::below, RdfGroup::concepts, "broader"};
constexpr RdfWord kSaysAncestor{RdfSays::above, RdfGroup::transitive, "broaderTransitive"};
constexpr RdfWord kSaysDescendant{RdfSays::below, RdfGroup::transitive, "broaderTransitive"};
constexpr RdfWord kSaysPartOf{RdfSays::above, RdfGroup::things, "part of"};
constexpr RdfWord kSaysHasPart{RdfSays::below, RdfGroup::things, "part of"};
constexpr RdfWord kSaysLocatedIn{RdfSays::above, RdfGroup::things, "located in"};
constexpr RdfWord kSaysLocationOf{RdfSays::below, RdfGroup::things, "located in"};

constexpr std::array kKnownPredicates{
    KnownPredicate{kRdfSpace, "type", {RdfSays::type, RdfGroup::individuals, "instance of"}},
    KnownPredicate{kRdfSpace, "first", {RdfSays::first}},
    KnownPredicate{kRdfSpace, "rest", {RdfSays::rest}},
    KnownPredicate{kRdfsSpace, "label", kSaysLabel},
    KnownPredicate{kRdfsSpace, "subClassOf", {RdfSays::above, RdfGroup::classes, "subClassOf"}},
    KnownPredicate{
        kRdfsSpace, "subPropertyOf", {RdfSays::above, RdfGroup::properties, "subPropertyOf"}},
    KnownPredicate{kOwlSpace, "deprecated", {RdfSays::deprecated}},
    KnownPredicate{kOwlSpace, "imports", {RdfSays::file}},
    KnownPredicate{kOwlSpace, "equivalentClass", {RdfSays::definition}},
    KnownPredicate{kOwlSpace, "onProperty", {RdfSays::property}},
    KnownPredicate{kOwlSpace, "someValuesFrom", {RdfSays::filler}},
    KnownPredicate{kOwlSpace, "hasValue", {RdfSays::filler}},
    KnownPredicate{kOwlSpace, "intersectionOf", {RdfSays::members}},
    KnownPredicate{kOwlSpace, "unionOf", {RdfSays::either}},
    KnownPredicate{kOwlSpace, "disjointUnionOf", {RdfSays::either}},
    KnownPredicate{kSkosSpace, "prefLabel", kSaysLabel},
    KnownPredicate{kSkosSpace, "altLabel", kSaysSynonym},
    KnownPredicate{kSkosSpace, "hiddenLabel", kSaysSynonym},
    KnownPredicate{kSkosSpace, "definition", {RdfSays::explanation}},
    KnownPredicate{kSkosSpace, "notation", kSaysSynonym},
    KnownPredicate{kSkosSpace, "broader", kSaysBroader},
    KnownPredicate{kSkosSpace, "narrower", kSaysNarrower},
    KnownPredicate{kSkosSpace, "broaderTransitive", kSaysAncestor},
    KnownPredicate{kSkosSpace, "narrowerTransitive", kSaysDescendant},
    KnownPredicate{kSkosSpace, "member", {RdfSays::below, RdfGroup::members, "member of"}},
    KnownPredicate{kSkosSpace, "topConceptOf", {RdfSays::top}},
    KnownPredicate{kSkosSpace, "hasTopConcept", {RdfSays::tops}},
    KnownPredicate{kSkosXlSpace, "prefLabel", kSaysLabel},
    KnownPredicate{kSkosXlSpace, "altLabel", kSaysSynonym},
    KnownPredicate{kSkosXlSpace, "literalForm", kSaysLabel},
    KnownPredicate{kIsoThesaurusSpace, "broaderGeneric", kSaysBroader},
    KnownPredicate{kIsoThesaurusSpace, "broaderInstantial", kSaysBroader},
    KnownPredicate{kIsoThesaurusSpace, "broaderPartitive", kSaysBroader},
    KnownPredicate{kIsoThesaurusSpace, "narrowerGeneric", kSaysNarrower},
    KnownPredicate{kIsoThesaurusSpace, "narrowerInstantial", kSaysNarrower},
    KnownPredicate{kIsoThesaurusSpace, "narrowerPartitive", kSaysNarrower},
    KnownPredicate{kMadsSpace, "authoritativeLabel", kSaysLabel},
    KnownPredicate{kMadsSpace, "hasVariant", kSaysSynonym},
    KnownPredicate{kMadsSpace, "variantLabel", kSaysLabel},
    KnownPredicate{kMadsSpace, "hasBroaderAuthority", kSaysBroader},
    KnownPredicate{kMadsSpace, "hasNarrowerAuthority", kSaysNarrower},
    KnownPredicate{kGermanSpace, "preferredNameForTheSubjectHeading", kSaysLabel},
    KnownPredicate{kGermanSpace, "variantNameForTheSubjectHeading", kSaysSynonym},
    KnownPredicate{kGermanSpace, "broaderTermGeneral", kSaysBroader},
    KnownPredicate{kGermanSpace, "broaderTermGeneric", kSaysBroader},
    KnownPredicate{kGermanSpace, "broaderTermInstantial", kSaysBroader},
    KnownPredicate{kGermanSpace, "broaderTermPartitive", kSaysBroader},
    KnownPredicate{kOboInOwlSpace, "hasExactSynonym", kSaysSynonym},
    KnownPredicate{kOboInOwlSpace, "hasRelatedSynonym", {RdfSays::related}},
    KnownPredicate{kOboInOwlSpace, "hasAlternativeId", kSaysSynonym},
    KnownPredicate{kOboInOwlSpace, "id", kSaysSynonym},
    // The labels of these relations are usually in another file.
    KnownPredicate{kOboSpace, "BFO_0000050", {RdfSays::above, RdfGroup::things, "part of"}},
    KnownPredicate{kOboSpace, "BFO_0000051", {RdfSays::above, RdfGroup::things, "has part"}},
    KnownPredicate{kOboSpace, "IAO_0000115", {RdfSays::explanation}},
    KnownPredicate{kOboSpace, "IAO_0000118", kSaysSynonym},
    KnownPredicate{kOboSpace, "IAO_0100001", {RdfSays::replaced}},
    KnownPredicate{kDublinSpace, "isReplacedBy", {RdfSays::replaced}},
    KnownPredicate{kDublinSpace, "subject", {RdfSays::above, RdfGroup::individuals, "belongs to"}},
    KnownPredicate{kDublinSpace, "title", kSaysTitle},
    KnownPredicate{kOldDublinSpace, "title", kSaysTitle},
    KnownPredicate{kFoafSpace, "name", kSaysTitle},
    KnownPredicate{kOrganizationSpace, "subOrganizationOf", kSaysPartOf},
    KnownPredicate{kOrganizationSpace, "hasSubOrganization", kSaysHasPart},
    KnownPredicate{kOrganizationSpace, "unitOf", kSaysPartOf},
    KnownPredicate{kOrganizationSpace, "hasUnit", kSaysHasPart},
    KnownPredicate{kDublinSpace, "isPartOf", kSaysPartOf},
    KnownPredicate{kDublinSpace, "hasPart", kSaysHasPart},
    KnownPredicate{kSchemaSpace, "name", kSaysLabel},
    KnownPredicate{kSchemaSpace, "alternateName", kSaysSynonym},
    KnownPredicate{kSchemaSpace, "isPartOf", kSaysPartOf},
    KnownPredicate{kSchemaSpace, "hasPart", kSaysHasPart},
    KnownPredicate{kSchemaSpace, "containedInPlace", kSaysLocatedIn},
    KnownPredicate{kSchemaSpace, "containsPlace", kSaysLocationOf},
    KnownPredicate{kSchemaSpace, "parentOrganization", kSaysPartOf},
    KnownPredicate{kSchemaSpace, "subOrganization", kSaysHasPart},
    KnownPredicate{kWikidataDirectSpace, "P31", {RdfSays::above, RdfGroup::instances}},
    KnownPredicate{kWikidataDirectSpace, "P279", {RdfSays::above, RdfGroup::subclasses}},
    KnownPredicate{kWikidataDirectSpace, "P171", {RdfSays::above, RdfGroup::subclasses}},
    KnownPredicate{kWikidataDirectSpace, "P361", {RdfSays::above, RdfGroup::things}},
    KnownPredicate{kWikidataDirectSpace, "P131", {RdfSays::above, RdfGroup::things}},
};

// Vocabularies of metadata. Their predicates are not hierarchical, unless the table above lists
// them.
constexpr std::array kDescribingSpaces{kRdfSpace,
                                       kRdfsSpace,
                                       kOwlSpace,
                                       kSkosSpace,
                                       kSkosXlSpace,
                                       kIsoThesaurusSpace,
                                       kMadsSpace,
                                       kGermanSpace,
                                       kOboInOwlSpace,
                                       kDublinSpace,
                                       kSchemaSpace,
                                       kWikidataSpace,
                                       kOldDublinSpace,
                                       std::string_view("http://purl.org/vocab/vann/"),
                                       std::string_view("http://purl.obolibrary.org/obo/IAO_"),
                                       kFoafSpace,
                                       std::string_view("http://rdfs.org/ns/void#"),
                                       std::string_view("http://creativecommons.org/ns#"),
                                       std::string_view("http://www.w3.org/ns/prov#"),
                                       std::string_view("http://www.w3.org/ns/dcat#"),
                                       std::string_view("http://www.w3.org/ns/adms#"),
                                       std::string_view("http://wikiba.se/ontology#")};

bool describes_rdf(std::string_view address) {
  return !address.starts_with(kWikidataDirectSpace) &&
         std::any_of(kDescribingSpaces.begin(), kDescribingSpaces.end(),
                     [&](std::string_view space) { return address.starts_with(space); });
}

}  // namespace

std::string_view rdf_local_name(std::string_view address) {
  while (!address.empty() && (address.back() == '/' || address.back() == '#')) {
    address.remove_suffix(1);
  }
  return address.substr(address.find_last_of("#/:") + 1);
}

RdfWord understand_predicate(std::string_view address) {
  const bool safe = address.starts_with(kSafeSchemaSpace);
  const std::string_view local = address.substr(address.find_last_of("#/") + 1);
  const std::string_view space =
      safe ? kSchemaSpace : address.substr(0, address.size() - local.size());
  const auto* known =
      std::find_if(kKnownPredicates.begin(), kKnownPredicates.end(),
                   [&](const KnownPredicate& p) { return p.local == local && p.space == space; });
  if (known != kKnownPredicates.end()) return known->word;
  return {safe || describes_rdf(address) ? RdfSays::nothing : RdfSays::above};
}

RdfType understand_type(std::string_view address) {
  if (address == "http://www.w3.org/2004/02/skos/core#Concept") return RdfType::skos_concept;
  if (address == "http://www.w3.org/2002/07/owl#Class") return RdfType::owl_class;
  if (address == "http://www.w3.org/2000/01/rdf-schema#Class") return RdfType::owl_class;
  if (address == "http://www.w3.org/2002/07/owl#DeprecatedClass") return RdfType::deprecated_class;
  const bool things = address.starts_with(kSchemaSpace) || address.starts_with(kSafeSchemaSpace);
  return describes_rdf(address) && !things ? RdfType::description : RdfType::named;
}

}  // namespace spiraltorch::io
