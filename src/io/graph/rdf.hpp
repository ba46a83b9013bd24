// The base class of the RDF readers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "io/graph/graph_table.hpp"
#include "io/graph/rdf_graph.hpp"

namespace spiraltorch::io {

/// The base class of RDF tables. Triples come in any order, so nodes and edges are yielded after
/// the whole file is parsed. Each triple is also yielded as a statement as soon as it is parsed.
class RdfTable : public GraphTable {
 public:
  [[nodiscard]] Ends ends() const noexcept final {
    return graph_.is_drawn() ? Ends::drawn : Ends::known;
  }
  [[nodiscard]] bool is_rdf() const noexcept final { return true; }
  [[nodiscard]] bool is_thesaurus() const noexcept final { return graph_.is_thesaurus(); }

 protected:
  explicit RdfTable(const Opening& opening)
      : GraphTable(opening), graph_(opening.options.all_relations, opening.options.language) {}

  /// Parses more input and calls `triple` for it. Returns false at the end.
  virtual bool parse() = 0;
  void triple(std::string_view subject, std::string_view predicate, const RdfObject& object);
  /// A fresh blank node name, which cannot collide with those in the file.
  [[nodiscard]] std::string new_blank();

 private:
  bool read() final;
  void emit_thing(std::size_t number);
  void emit_edge(const RdfEdge& edge);

  RdfGraph graph_;
  std::int64_t blanks_ = 0;
  bool parsed_ = false;
  std::size_t things_ = 0;  // the numbers of resources and edges yielded so far
  std::size_t edges_ = 0;
};

}  // namespace spiraltorch::io
