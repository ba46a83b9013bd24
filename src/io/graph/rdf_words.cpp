#include "io/graph/rdf_words.hpp"

#include <algorithm>
#include <array>

#include "io/number.hpp"

namespace spiraltorch::io {
namespace {

// The scheme of an IRI, such as "http"; empty if it has none.
std::string_view address_scheme(std::string_view address) {
  const std::size_t end = address.find_first_of(":/?#");
  if (end == std::string_view::npos || end == 0 || address[end] != ':') return {};
  const std::string_view scheme = address.substr(0, end);
  const bool named = std::all_of(scheme.begin(), scheme.end(), [](char c) {
    return is_letter(c) || is_digit(c) || c == '+' || c == '-' || c == '.';
  });
  return named ? scheme : std::string_view{};
}

// Removes dot segments: "/a/b/../c" becomes "/a/c".
std::string path_without_dots(std::string_view path) {
  std::string out;
  while (!path.empty()) {
    const std::size_t end = std::min(path.find('/', 1), path.size());
    const std::string_view part = path.substr(0, end);
    path.remove_prefix(end);
    if (part == "/." || part == "/..") {
      if (part == "/..") out.erase(std::min(out.rfind('/'), out.size()));
      if (path.empty()) out += '/';
    } else {
      out += part;
    }
  }
  return out;
}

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
    // These relations are named here, because their labels are usually in another file.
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

std::int32_t RdfNames::number(std::string_view name) {
  const auto known = numbers_.find(name);
  if (known != numbers_.end()) return known->second;
  const auto number = static_cast<std::int32_t>(names_.size());
  names_.push_back(&numbers_.emplace(name, number).first->first);
  return number;
}

std::string resolved(std::string_view base, std::string_view reference) {
  const std::string_view scheme = address_scheme(base);
  if (scheme.empty() || !address_scheme(reference).empty()) return std::string(reference);
  base = base.substr(0, base.find('#'));
  if (reference.empty() || reference[0] == '#') return std::string(base).append(reference);
  if (reference.starts_with("//")) return std::string(scheme).append(":").append(reference);
  const std::string_view position = base.substr(0, base.find('?'));
  if (reference[0] == '?') return std::string(position).append(reference);
  std::size_t path = scheme.size() + 1;
  const bool host = position.substr(path).starts_with("//");
  if (host) path = std::min(position.find('/', path + 2), position.size());
  const std::size_t end = std::min(reference.find_first_of("?#"), reference.size());
  std::string whole;
  if (reference[0] != '/') {
    const std::size_t folder = position.substr(path).rfind('/') + 1;  // 0 where there is none
    whole = position.substr(path, folder);
    if (host && folder == 0) whole = "/";
  }
  whole += reference.substr(0, end);
  std::string out(position.substr(0, path));
  return out.append(path_without_dots(whole)).append(reference.substr(end));
}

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
