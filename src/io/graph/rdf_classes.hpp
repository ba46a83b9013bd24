// OWL class expressions: restrictions, intersections and unions.
#pragma once

#include <cstdint>
#include <unordered_map>
#include <vector>

#include "io/graph/rdf_names.hpp"
#include "io/graph/rdf_words.hpp"

namespace spiraltorch::io {

/// Collects the triples of anonymous classes such as "part of some leg", in any order.
class RdfClasses {
 public:
  /// A superclass `of`, or an existential restriction with `relation` and the filler `of`.
  struct Above {
    std::int32_t relation;  ///< -1 for a plain superclass
    std::int32_t of;
  };

  /// Records one triple of a class expression. `part` is `RdfSays::property` or a later value.
  void tell(RdfSays part, std::int32_t node, std::int32_t value);
  /// The superclasses and restrictions that an expression implies. Its list is consumed.
  [[nodiscard]] std::vector<Above> above(std::int32_t node, const RdfNames& names);
  /// The operands of a union, which are its subclasses. Its list is consumed.
  [[nodiscard]] std::vector<std::int32_t> below(std::int32_t node);

 private:
  struct Parts {
    std::int32_t property = -1;
    std::int32_t filler = -1;
    std::int32_t members = -1;  // the RDF list of an intersection
    std::int32_t either = -1;   // the RDF list of a union
    std::int32_t first = -1;
    std::int32_t rest = -1;
  };
  [[nodiscard]] std::vector<std::int32_t> take_list(std::int32_t& list);

  std::unordered_map<std::int32_t, Parts> parts_;
};

}  // namespace spiraltorch::io
