// Turns the triples of an RDF file into the statements of a hierarchy.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "hierarchy/statements.hpp"
#include "io/graph/graph_table.hpp"

namespace spiraltorch::read {

class TripleRows {
 public:
  /// Consumes a record if it is a statement, and otherwise returns false.
  bool take(const io::GraphTable& record);
  /// Attaches the statements to the nodes, and derives their labels, synonyms and definitions. A
  /// thesaurus keeps all its triples, and an ontology keeps only these texts.
  void finish(const io::GraphTable& table, std::string_view language, NodeNames& names);

 private:
  [[nodiscard]] TextRole role_of(std::string_view property);
  void spell_out_resources();

  Statements statements_;
  NameTable properties_;
  std::vector<TextRole> roles_;  // by property
};

/// Throws a FormatError if no label has the language.
void check_language(const io::Table& table, const NodeNames& names, std::string_view language);

}  // namespace spiraltorch::read
