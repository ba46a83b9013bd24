#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "io/opening.hpp"

/// The graph formats. Each has a detector `is_…` and a function `open_…` that returns a
/// `GraphTable`. `head` is up to 64 KiB of whole lines: UTF-8 without a byte-order mark for text
/// formats, and raw bytes for XML.
namespace spiraltorch::io {

/// Outlines, in which indentation shows depth: tabs or spaces, Markdown lists or headings, or the
/// lines that `tree` draws.
[[nodiscard]] bool is_outline(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_outline(Opening);
/// One path from the root per line: "A > B > C", "a/b/c", "d__Bacteria; p__Firmicutes".
[[nodiscard]] bool is_paths(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_paths(Opening);
/// One edge per line: "dog -> mammal".
[[nodiscard]] bool is_arrows(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_arrows(Opening);
/// Newick trees, "((dog,cat)mammal,bird)animal;", also within NEXUS files.
[[nodiscard]] bool is_newick(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_newick(Opening);
/// Graphviz's DOT language.
[[nodiscard]] bool is_dot(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_dot(Opening);
/// Nested objects: {"name": "animal", "children": [...]}, or {"animal": {"mammal": ["dog"]}}.
[[nodiscard]] bool is_json_tree(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_tree(Opening);
/// Reads nested objects whose keys are names, without detection.
[[nodiscard]] std::unique_ptr<Table> open_json_names(Opening);

/// RDF as JSON-LD or JSKOS.
[[nodiscard]] bool is_json_ld(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_ld(Opening);

/// YAML, in any of the layouts supported for JSON. Only YAML with records is detected by content,
/// since YAML with names alone is also a valid outline.
[[nodiscard]] bool is_yaml(std::string_view head);
/// Whether a text is nested YAML in which no name spans several lines, and whether keys have
/// values.
enum class NestedYaml : std::uint8_t { none, names, values };
[[nodiscard]] NestedYaml find_nested_yaml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_yaml(Opening);
/// Converts any YAML to JSON, with numbers as strings. `path` is for messages.
[[nodiscard]] std::string yaml_as_json(const char* op, const std::string& path,
                                       std::string_view yaml);
/// JSON with lists of nodes and edges, as NetworkX, d3, Cytoscape and ontology tools write it.
[[nodiscard]] bool is_json_graph(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_graph(Opening);
[[nodiscard]] bool is_graphml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_graphml(Opening);
[[nodiscard]] bool is_gexf(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_gexf(Opening);
/// XML in which elements of one name are nested: OPML, mind maps, and classifications such as
/// ICD-10-CM.
[[nodiscard]] bool is_xml_tree(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_xml_tree(Opening);
/// The OBO flat file format of the Open Biomedical Ontologies.
[[nodiscard]] bool is_obo(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_obo(Opening);
/// RDF, including SKOS and OWL, as Turtle, N-Triples or RDF/XML.
[[nodiscard]] bool is_turtle(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_turtle(Opening);
[[nodiscard]] bool is_rdf_xml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_rdf_xml(Opening);

}  // namespace spiraltorch::io
