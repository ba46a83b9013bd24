#include "io/graph/rdf.hpp"

#include <algorithm>

#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

// Limits the length of the subject and the predicate, because a short statement can repeat them in
// many triples.
void RdfTable::triple(std::string_view subject, std::string_view predicate,
                      const RdfObject& object) {
  constexpr std::size_t kLongest = 10'000;
  if (std::max(subject.size(), predicate.size()) > kLongest) {
    refuse(spiraltorch::text("an address of more than ", kLongest, " bytes"), "a shorter one");
  }
  graph_.tell(subject, predicate, object, place().line);
  if (!object.literal) return add_statement(Record::link, subject, predicate, object.text);
  const bool is_typed = !object.datatype.empty();
  add_statement(is_typed ? Record::typed : Record::text, subject, predicate, object.text,
                is_typed ? object.datatype : object.language);
}

std::string RdfTable::new_blank() { return spiraltorch::text(kRdfBlank, "[", blanks_++); }

bool RdfTable::read() {
  if (!parsed_) {
    parsed_ = !parse();
    if (!parsed_) return true;
    graph_.select_hierarchy();
    for (const auto& [what, count] : graph_.left_out()) leave_out(what, count);
  }
  for (std::size_t i = 0; i < kBatchRecords; ++i) {
    if (things_ < graph_.things().size()) {
      emit_thing(things_++);
    } else if (edges_ < graph_.edges().size()) {
      emit_edge(graph_.edges()[edges_++]);
    } else {
      return false;
    }
  }
  return true;
}

void RdfTable::emit_thing(std::size_t number) {
  const RdfThing& thing = graph_.things()[number];
  if (!thing.is_node && !thing.is_linked) return;
  const std::string& name = graph_.names()[static_cast<std::int32_t>(number)];
  set_line(thing.line);
  if (thing.is_removed) {
    remove_node(name);
    leave_out("obsolete terms");
    return;
  }
  if (thing.is_node) add_node(name);
  for (const std::int32_t old : thing.replaced)
    add_synonym(name, graph_.names()[old], Record::replaces);
}

void RdfTable::emit_edge(const RdfEdge& edge) {
  const RdfNames& names = graph_.names();
  set_line(graph_.things()[static_cast<std::size_t>(edge.child)].line);
  add_edge(names[edge.child], names[edge.parent], graph_.relations()[edge.relation]);
}

}  // namespace spiraltorch::io
