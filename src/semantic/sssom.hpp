#pragma once

// How SSSOM 1.0 (Matentzoglu et al. 2022) names nodes, for the writer and the reader of mappings.

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/hierarchy/hierarchy.hpp"

namespace spiraltorch::semantic {

inline constexpr const char* kSssomBase = "https://w3id.org/sssom/";
inline constexpr const char* kUriSigns = "%~:/?#@!$&'()*+,;=";  // RFC 3987, section 3.1
inline constexpr const char* kNoTerm = "sssom:NoTermFound";
// A prefix that SSSOM reserves for a vocabulary with classes, and its base IRI.
using BuiltIn = std::pair<const char*, std::string_view>;
inline constexpr std::array<BuiltIn, 4> kBuiltIn{
    {{"owl", "http://www.w3.org/2002/07/owl#"},
     {"rdf", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"},
     {"rdfs", "http://www.w3.org/2000/01/rdf-schema#"},
     {"skos", "http://www.w3.org/2004/02/skos/core#"}}};

// SSSOM names nodes by compact URIs: `prefix:local` expands to `base` followed by `local`.
struct Curie {
  std::string prefix, base, local;
  [[nodiscard]] std::string id() const { return prefix + ':' + local; }
};

// Returns the compact URI of a name. OBO ids and IRIs keep their meaning, and a base IRI gets the
// same prefix in source and target. Other names get `side` as their prefix.
[[nodiscard]] Curie curie_of(const std::string& name, const char* side);
// Returns the compact URI of each node, which expands to the node's IRI in SKOS.
[[nodiscard]] std::vector<Curie> curies_of(const Hierarchy& hierarchy, const char* side);

/// The base of the IRIs of one side's nodes that have no IRI of their own.
[[nodiscard]] std::string own_base(const char* side);

}  // namespace spiraltorch::semantic
