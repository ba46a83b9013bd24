#pragma once

#include <cstdint>
#include <string_view>

namespace spiraltorch::io {

inline constexpr std::string_view kRdfSpace = "http://www.w3.org/1999/02/22-rdf-syntax-ns#";
inline constexpr std::string_view kRdfType = "http://www.w3.org/1999/02/22-rdf-syntax-ns#type";
inline constexpr std::string_view kRdfFirst = "http://www.w3.org/1999/02/22-rdf-syntax-ns#first";
inline constexpr std::string_view kRdfRest = "http://www.w3.org/1999/02/22-rdf-syntax-ns#rest";
inline constexpr std::string_view kRdfNil = "http://www.w3.org/1999/02/22-rdf-syntax-ns#nil";
inline constexpr std::string_view kOwlSpace = "http://www.w3.org/2002/07/owl#";

/// What a triple tells of a hierarchy, by its predicate.
enum class RdfSays : std::uint8_t {
  nothing,
  label,
  title,  ///< a label where no other is
  synonym,
  explanation,  ///< a definition in words
  above,        ///< the subject lies below the object
  below,        ///< the object lies below the subject
  type,         ///< the object is the subject's class
  top,          ///< the subject is a concept of a thesaurus
  tops,         ///< the object is one
  deprecated,   ///< there is no such term any more, if the object is true
  replaced,     ///< the object stands for the subject, if that is deprecated
  file,         ///< the object is another file
  definition,   ///< the object is a class with the same members
  // Parts of unnamed classes.
  property,
  filler,
  members,  ///< of all these classes
  either,   ///< of one of them
  first,
  rest
};

/// Relations that are read together.
enum class RdfGroup : std::uint8_t {
  concepts,     ///< a thesaurus
  transitive,   ///< the same with all ancestors
  classes,      ///< an ontology
  things,       ///< "part of" and the like, of whatever there is
  subclasses,   ///< the same of classes that are such things (Wikidata)
  instances,    ///< of these classes
  members,      ///< what is in a collection
  individuals,  ///< what is of a class
  properties,   ///< relations below relations
  others        ///< of vocabularies that are not known
};

struct RdfWord {
  RdfSays says = RdfSays::nothing;
  RdfGroup group = RdfGroup::others;
  std::string_view relation{};  ///< what the relation is called; empty: as its address ends
};

/// What the predicate at this address means.
[[nodiscard]] RdfWord understand_predicate(std::string_view address);

/// What a thing is by its type.
enum class RdfType : std::uint8_t {
  skos_concept,
  owl_class,
  deprecated_class,
  description,  ///< of the file: a scheme, a collection, a property, an axiom
  named         ///< a class that the file may tell of
};
[[nodiscard]] RdfType understand_type(std::string_view address);

/// The last part of an address: "broader".
[[nodiscard]] std::string_view rdf_local_name(std::string_view address);

}  // namespace spiraltorch::io
