#pragma once

#include <memory>
#include <string_view>

#include "io/opening.hpp"

/// The formats of graphs: whether a file that begins so has it, and its records (`GraphTable`).
///
/// `head` has whole lines, up to 64 KiB of them: of a text in UTF-8 without a byte-order mark, of
/// an XML document as the file has it.
namespace spiraltorch::io {

/// Names indented by depth: with tabs or blanks, as lists or headings of Markdown, or with the
/// lines that `tree` draws.
[[nodiscard]] bool is_outline(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_outline(Opening);
/// A path from the root down each line: "A > B > C", "a/b/c", "d__Bacteria; p__Firmicutes".
[[nodiscard]] bool is_paths(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_paths(Opening);
/// "dog -> mammal" each line.
[[nodiscard]] bool is_arrows(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_arrows(Opening);
/// Trees of Newick's form: "((dog,cat)mammal,bird)animal;", also within NEXUS.
[[nodiscard]] bool is_newick(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_newick(Opening);
/// Graphs of Graphviz.
[[nodiscard]] bool is_dot(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_dot(Opening);
/// Objects in objects: {"name": "animal", "children": [...]}, {"animal": {"mammal": ["dog"]}}.
[[nodiscard]] bool is_json_tree(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_tree(Opening);
/// The second kind, whatever its beginning looks like.
[[nodiscard]] std::unique_ptr<Table> open_json_names(Opening);

/// RDF as JSON-LD or JSKOS.
[[nodiscard]] bool is_json_ld(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_ld(Opening);

/// YAML, with any layout of JSON. By its content only YAML with records is detected: names alone
/// are an outline too.
[[nodiscard]] bool is_yaml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_yaml(Opening);
/// Any YAML as JSON, with numbers as strings. `path` is for messages.
[[nodiscard]] std::string yaml_as_json(const char* op, const std::string& path,
                                       std::string_view yaml);
/// Lists of nodes and of edges, as networkx, d3, Cytoscape and ontologies' tools write them.
[[nodiscard]] bool is_json_graph(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_json_graph(Opening);
[[nodiscard]] bool is_graphml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_graphml(Opening);
[[nodiscard]] bool is_gexf(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_gexf(Opening);
/// Elements in elements of the same name: OPML, mind maps, classifications such as ICD-10-CM.
[[nodiscard]] bool is_xml_tree(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_xml_tree(Opening);
/// Ontologies of the Open Biomedical Ontologies.
[[nodiscard]] bool is_obo(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_obo(Opening);
/// RDF's triples, SKOS and OWL among them: in Turtle and N-Triples, and as XML.
[[nodiscard]] bool is_turtle(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_turtle(Opening);
[[nodiscard]] bool is_rdf_xml(std::string_view head);
[[nodiscard]] std::unique_ptr<Table> open_rdf_xml(Opening);

}  // namespace spiraltorch::io
