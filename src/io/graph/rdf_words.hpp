// The IRIs of RDF: interning and resolving them, and the meaning of the predicates and types of
// RDFS, OWL, SKOS and other vocabularies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace spiraltorch::io {

/// The prefix of blank node names, which no IRI has.
inline constexpr std::string_view kRdfBlank = "_:";

/// The longest base, prefix or namespace. Without a limit, a short file could expand to gigabytes.
inline constexpr std::size_t kLongestRdfBase = 1000;

/// A transparent hash, for lookups by `string_view`.
struct RdfHash : std::hash<std::string_view> {
  using is_transparent = void;
};

/// Numbers resources in the order of their first appearance.
class RdfNames {
 public:
  /// Returns the index of a name, adding the name if it is new.
  std::int32_t number(std::string_view name);
  [[nodiscard]] const std::string& operator[](std::int32_t number) const {
    return *names_[static_cast<std::size_t>(number)];
  }
  [[nodiscard]] bool is_blank(std::int32_t number) const {
    return (*this)[number].starts_with(kRdfBlank);
  }
  [[nodiscard]] std::size_t size() const noexcept { return names_.size(); }

 private:
  std::unordered_map<std::string, std::int32_t, RdfHash, std::equal_to<>> numbers_;
  std::vector<const std::string*> names_;
};

/// Resolves an IRI reference against a base (RFC 3986, section 5.2). Without a base it is
/// unchanged.
[[nodiscard]] std::string resolved(std::string_view base, std::string_view reference);

inline constexpr std::string_view kRdfSpace = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";
inline constexpr std::string_view kRdfType = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";
inline constexpr std::string_view kRdfFirst = "http://www.w3.org/1999/02/22-rdf-syntax-ns#first";
inline constexpr std::string_view kRdfRest = "http://www.w3.org/1999/02/22-rdf-syntax-ns#rest";
inline constexpr std::string_view kRdfNil = "http://www.w3.org/1999/02/22-rdf-syntax-ns#nil";
inline constexpr std::string_view kXsdSpace = "http://www.w3.org/2001/XMLSchema#";
inline constexpr std::string_view kOwlSpace = "http://www.w3.org/2002/07/owl#";

/// What a predicate means for a hierarchy.
enum class RdfSays : std::uint8_t {
  nothing,
  label,
  title,  ///< a fallback label
  synonym,
  related,      ///< a related synonym
  explanation,  ///< a definition in words
  above,        ///< the object is the subject's parent
  below,        ///< the object is the subject's child
  type,         ///< the object is the subject's class
  top,          ///< the subject is a top concept of a thesaurus
  tops,         ///< the object is a top concept
  deprecated,   ///< the subject is obsolete, if the object is true
  replaced,     ///< the object replaces the subject, if that is deprecated
  file,         ///< the object is an imported file
  definition,   ///< the object is an equivalent class
  // Parts of class expressions.
  property,
  filler,
  members,  ///< an intersection
  either,   ///< a union
  first,
  rest
};

/// Groups of relations that are selected together.
enum class RdfGroup : std::uint8_t {
  concepts,     ///< a thesaurus
  transitive,   ///< a thesaurus's transitive closure
  classes,      ///< an ontology
  things,       ///< "part of" and similar relations between any resources
  subclasses,   ///< Wikidata's "subclass of"
  instances,    ///< Wikidata's "instance of"
  members,      ///< members of a collection
  individuals,  ///< instances of a class
  properties,   ///< subproperties
  others        ///< predicates of unknown vocabularies
};

struct RdfWord {
  RdfSays says = RdfSays::nothing;
  RdfGroup group = RdfGroup::others;
  std::string_view relation{};  ///< the relation's name; if empty, the IRI's local name
};

/// Looks up a predicate by its IRI.
[[nodiscard]] RdfWord understand_predicate(std::string_view address);

/// The kind of resource that an rdf:type declares its subject to be.
enum class RdfType : std::uint8_t {
  skos_concept,
  owl_class,
  deprecated_class,
  description,  ///< metadata: a scheme, a collection, a property or an axiom
  named         ///< any other class, which the file may define
};
[[nodiscard]] RdfType understand_type(std::string_view address);

/// The local name of an IRI, such as "broader".
[[nodiscard]] std::string_view rdf_local_name(std::string_view address);

}  // namespace spiraltorch::io
