// The properties of SKOS and related vocabularies that the concept model supports by name.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "hierarchy/fact.hpp"

namespace spiraltorch::vocabulary {

inline constexpr std::string_view kType = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";
inline constexpr std::string_view kConcept = "http://www.w3.org/2004/02/skos/core#Concept";
inline constexpr std::string_view kScheme = "http://www.w3.org/2004/02/skos/core#ConceptScheme";
inline constexpr std::string_view kBroader = "http://www.w3.org/2004/02/skos/core#broader";
inline constexpr std::string_view kNarrower = "http://www.w3.org/2004/02/skos/core#narrower";
inline constexpr std::string_view kInScheme = "http://www.w3.org/2004/02/skos/core#inScheme";
inline constexpr std::string_view kTopOf = "http://www.w3.org/2004/02/skos/core#topConceptOf";
inline constexpr std::string_view kHasTop = "http://www.w3.org/2004/02/skos/core#hasTopConcept";
inline constexpr std::string_view kRelated = "http://www.w3.org/2004/02/skos/core#related";
inline constexpr std::string_view kReplaces = "http://purl.org/dc/terms/replaces";

inline constexpr auto kPrefixes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"skos:", "http://www.w3.org/2004/02/skos/core#"},
    {"skosxl:", "http://www.w3.org/2008/05/skos-xl#"},
    {"dct:", "http://purl.org/dc/terms/"},
    {"dc:", "http://purl.org/dc/elements/1.1/"},
    {"owl:", "http://www.w3.org/2002/07/owl#"},
    {"rdf:", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"},
    {"rdfs:", "http://www.w3.org/2000/01/rdf-schema#"},
    {"xsd:", "http://www.w3.org/2001/XMLSchema#"},
    {"oboInOwl:", "http://www.geneontology.org/formats/oboInOwl#"},
});

/// A property that a column of a table can hold.
struct Property {
  std::string_view title;  ///< the column's title
  std::string_view iri;
  TextRole role = TextRole::other;
  bool is_link = false;  ///< whether its values are resources
};

/// The known properties, in the order of a written table's columns. The first property with a role
/// represents that role.
inline constexpr auto kProperties = std::to_array<Property>({
    {"prefLabel", "http://www.w3.org/2004/02/skos/core#prefLabel", TextRole::preferred},
    {"altLabel", "http://www.w3.org/2004/02/skos/core#altLabel", TextRole::alternative},
    {"hiddenLabel", "http://www.w3.org/2004/02/skos/core#hiddenLabel", TextRole::hidden},
    {"hasRelatedSynonym", "http://www.geneontology.org/formats/oboInOwl#hasRelatedSynonym",
     TextRole::related},
    {"notation", "http://www.w3.org/2004/02/skos/core#notation", TextRole::notation},
    {"hasAlternativeId", "http://www.geneontology.org/formats/oboInOwl#hasAlternativeId",
     TextRole::identifier},
    {"dct:replaces", kReplaces, TextRole::identifier, true},
    {"skos:definition", "http://www.w3.org/2004/02/skos/core#definition", TextRole::definition},
    {"scopeNote", "http://www.w3.org/2004/02/skos/core#scopeNote"},
    {"skos:note", "http://www.w3.org/2004/02/skos/core#note"},
    {"skos:example", "http://www.w3.org/2004/02/skos/core#example"},
    {"historyNote", "http://www.w3.org/2004/02/skos/core#historyNote"},
    {"editorialNote", "http://www.w3.org/2004/02/skos/core#editorialNote"},
    {"changeNote", "http://www.w3.org/2004/02/skos/core#changeNote"},
    {"skos:related", kRelated, TextRole::other, true},
    {"exactMatch", "http://www.w3.org/2004/02/skos/core#exactMatch", TextRole::other, true},
    {"closeMatch", "http://www.w3.org/2004/02/skos/core#closeMatch", TextRole::other, true},
    {"broadMatch", "http://www.w3.org/2004/02/skos/core#broadMatch", TextRole::other, true},
    {"narrowMatch", "http://www.w3.org/2004/02/skos/core#narrowMatch", TextRole::other, true},
    {"relatedMatch", "http://www.w3.org/2004/02/skos/core#relatedMatch", TextRole::other, true},
    {"inScheme", kInScheme, TextRole::other, true},
    {"topConceptOf", kTopOf, TextRole::other, true},
});

/// The column of the layout "concepts" for both skos:inScheme and skos:topConceptOf. Top concepts
/// are derived from the edges.
inline constexpr Property kSchemeColumn{"conceptScheme", kInScheme, TextRole::other, true};

/// Whether a fact names a scheme of its concept.
[[nodiscard]] inline bool names_scheme(const Fact& fact) {
  return fact.property == kInScheme || fact.property == kTopOf;
}

/// The property that stands for a role other than `title` and `other`.
[[nodiscard]] inline const Property& property_of(TextRole role) {
  return *std::ranges::find(kProperties, role, &Property::role);
}

/// The IRI of a fact's property in SKOS terms: rdfs:label is skos:prefLabel or skos:altLabel.
[[nodiscard]] inline std::string_view skos_property(const Fact& fact) {
  const bool has_no_term = fact.role == TextRole::other || fact.role == TextRole::title;
  return has_no_term || fact.kind == ValueKind::resource ? fact.property
                                                         : property_of(fact.role).iri;
}

/// Abbreviates an IRI with a known prefix and a plain local name, as in "skos:note". Returns any
/// other IRI unchanged.
[[nodiscard]] inline std::string compact_iri(std::string_view iri) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  for (const auto& [prefix, space] : kPrefixes) {
    if (iri.starts_with(space) && std::ranges::all_of(iri.substr(space.size()), is_letter))
      return std::string(prefix).append(iri.substr(space.size()));
  }
  return std::string(iri);
}

/// Whether a fact only restates the structure: that a node is a concept, or one of its edges.
[[nodiscard]] inline bool is_structural(const Fact& fact) {
  return fact.kind == ValueKind::resource &&
         (fact.property == kBroader || fact.property == kNarrower ||
          (fact.property == kType && fact.value == kConcept));
}

/// Drops the datatype xsd:string, which RDF 1.1 implies for a literal without a datatype.
[[nodiscard]] inline Fact without_string_type(Fact fact) {
  if (fact.kind == ValueKind::typed && fact.tag == "http://www.w3.org/2001/XMLSchema#string") {
    fact.kind = ValueKind::text;
    fact.tag = {};
  }
  return fact;
}

/// Whether a text has the form of a language tag (BCP 47), such as "de" or "pt-BR".
[[nodiscard]] inline bool is_language_tag(std::string_view tag) {
  const std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
  return !tag.empty() && tag.find_first_not_of(allowed) == std::string_view::npos &&
         tag.find_first_of("0123456789") >= tag.find('-') && !tag.starts_with('-') &&
         !tag.ends_with('-') && tag.find("--") == std::string_view::npos;
}

}  // namespace spiraltorch::vocabulary
