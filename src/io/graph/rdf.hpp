#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/graph/graph_table.hpp"
#include "io/graph/rdf_graph.hpp"

namespace spiraltorch::io {

/// The records of a text in any form of RDF. Triples come in any order, so that records begin when
/// all have been read.
class RdfTable : public GraphTable {
 public:
  [[nodiscard]] Ends ends() const noexcept final {
    return graph_.is_drawn() ? Ends::drawn : Ends::known;
  }

 protected:
  explicit RdfTable(const Opening& opening)
      : GraphTable(opening), graph_(opening.options.all_relations) {}

  /// Reads on and tells triples; false at the end of the text.
  virtual bool parse() = 0;
  void triple(std::string_view subject, std::string_view predicate, const RdfObject& object);
  /// A name that no text gives to a node.
  [[nodiscard]] std::string new_blank();

 private:
  bool read() final;
  void emit_thing(std::size_t number);
  void emit_edge(const RdfEdge& edge);

  RdfGraph graph_;
  std::int64_t blanks_ = 0;
  bool parsed_ = false;
  std::size_t things_ = 0;  // told
  std::size_t edges_ = 0;
};

}  // namespace spiraltorch::io
