// Writes a SKOS concept scheme (W3C 2009) in Turtle, whose string escapes include those of JSON.
#include <unordered_set>

#include "base/checksum.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "hierarchy/node_graph.hpp"
#include "hierarchy/write/formats.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::write {
namespace {

bool is_absolute_iri(std::string_view name) {
  const auto is_forbidden = [](unsigned char c) {
    return c <= ' ' ||
           std::string_view("<>\"{}|^`\\").find(static_cast<char>(c)) != std::string::npos;
  };
  return (name.starts_with("http://") || name.starts_with("https://") ||
          name.starts_with("urn:")) &&
         std::ranges::none_of(name, is_forbidden);
}

bool is_language_tag(const std::string& tag) {
  return percent_encoded(tag) == tag && tag.find_first_of("_.") == tag.npos &&
         tag.find_first_of("0123456789") >= tag.find('-') &&
         text('-', tag, '-').find("--") == tag.npos;
}

std::string concept_iri(const std::string& name, const std::string& base) {
  if (is_absolute_iri(name)) return text('<', name, '>');
  // Parsers would resolve "." and ".." as in a file's path.
  return text('<', base,
              name == "."    ? "%2E"
              : name == ".." ? "%2E%2E"
                             : percent_encoded(name),
              '>');
}

}  // namespace

std::string percent_encoded(std::string_view text, std::string_view allowed) {
  std::string out;
  for (const char c : text) {
    const bool stays = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '_' || c == '-' || c == '.' || allowed.find(c) != allowed.npos;
    out += stays ? std::string(1, c) : '%' + hex_digits(static_cast<unsigned char>(c), 2);
  }
  return out;
}

std::string skos_text(const Hierarchy& h, const WriteOptions& options) {
  const std::string base = options.base_iri.value_or("https://example.org/thesaurus/"),
                    tag = options.language.value_or("en");
  require(is_absolute_iri(base) && base.find_last_of("/#:_=") + 1 == base.size(),
          Errc::invalid_value, kWrite,
          text("base_iri: got '", shown(base),
               "', expected an IRI that ends in / or #, such as 'https://example.org/'"));
  require(is_language_tag(tag), Errc::invalid_value, kWrite,
          text("language: got '", shown(tag), "', expected a tag such as 'de' or 'pt-BR'"));
  const NodeGraph& graph = acyclic_graph_of(kWrite, h);
  const auto iri = [&](std::int32_t node) { return concept_iri(h.nodes()[at(node)], base); };
  const auto literal = [&](std::string_view value) { return text(Json(value).dump(), '@', tag); };
  const std::string scheme = text('<', base, '>');
  std::string out = text("@prefix skos: <http://www.w3.org/2004/02/skos/core#> .\n\n", scheme,
                         " a skos:ConceptScheme");
  const auto add = [&out](std::string_view property, const std::string& object) {
    out += text(" ;\n  skos:", property, ' ', object);
  };
  add("prefLabel", literal(graph.roots.size() == 1 ? h.label(graph.roots[0]) : "Thesaurus"));
  for (const std::int32_t root : graph.roots) add("hasTopConcept", iri(root));
  const NodeNotes notes = notes_of(h);
  std::unordered_set<std::string> used{scheme};
  for (std::int32_t node = 0; node < h.size(); ++node) {
    check_interrupt();
    const std::string& name = h.nodes()[at(node)];
    if (!used.insert(iri(node)).second)
      refuse_name(name, "one with an IRI of its own: choose another base_iri");
    out += text(" .\n\n", iri(node), " a skos:Concept");
    add("prefLabel", literal(h.label(node)));
    if (name != h.label(node) && !is_absolute_iri(name)) add("notation", Json(name).dump());
    for (const auto& [key, texts] : notes) {
      if (!texts.contains(node)) continue;
      const auto property = key == "definition" ? key
                            : key == "synonyms" ? "altLabel"
                                                : "hiddenLabel";
      for (const std::string& value : texts.at(node)) add(property, literal(value));
    }
    add("inScheme", scheme);
    if (graph.parents.size(node) == 0) add("topConceptOf", scheme);
    for (const std::int32_t parent : graph.parents.row(node)) add("broader", iri(parent));
    for (const std::int32_t child : graph.children.row(node)) add("narrower", iri(child));
  }
  return out + " .\n";
}

}  // namespace spiraltorch::write
