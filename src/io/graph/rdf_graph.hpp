// Builds a hierarchy from RDF triples.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/graph/rdf_words.hpp"

namespace spiraltorch::io {

/// Collects the triples of anonymous classes such as "part of some leg", in any order.
class RdfClasses {
 public:
  /// A superclass or an existential restriction. `of` is the superclass, or the filler of a
  /// restriction on `relation`.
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

/// The object of a triple.
struct RdfObject {
  std::string_view text;  ///< an IRI, a blank node's name, or a literal's text
  bool literal = false;
  std::string_view language{};
  std::string_view datatype{};
};

/// The facts that the triples state about one resource.
struct RdfThing {
  std::string label;                   ///< the name to use if the resource is a relation
  std::vector<std::int32_t> replaced;  ///< the obsolete terms that it replaces
  std::int64_t line = 0;               ///< the line of its first mention
  bool is_concept = false;
  bool is_class = false;
  bool is_removed = false;
  bool has_class_above = false;  ///< whether it has a named superclass
  bool is_node = false;          ///< whether it is a node even without edges
  bool is_linked = false;        ///< whether an edge of the hierarchy touches it
};

struct RdfEdge {
  std::int32_t child;
  std::int32_t parent;
  std::int32_t relation;
  RdfGroup group;
};

/// Extracts a hierarchy from a SKOS thesaurus, an OWL ontology, or resources linked by other
/// relations.
class RdfGraph {
 public:
  /// With `all_relations`, non-hierarchical relations are retained too.
  /// `language` is the preferred one for the names of relations, or empty.
  RdfGraph(bool all_relations, std::string language)
      : language_(std::move(language)), all_relations_(all_relations) {}
  /// Takes a triple, in any order. Names of blank nodes begin with `kRdfBlank`.
  void tell(std::string_view subject, std::string_view predicate, const RdfObject& object,
            std::int64_t line);
  /// Builds the hierarchy after the last triple. The accessors below are valid only afterwards.
  void select_hierarchy();

  [[nodiscard]] const RdfNames& names() const noexcept { return names_; }
  [[nodiscard]] const std::vector<RdfThing>& things() const noexcept { return things_; }
  [[nodiscard]] const std::vector<RdfEdge>& edges() const noexcept { return edges_; }
  [[nodiscard]] const RdfNames& relations() const noexcept { return relations_; }
  [[nodiscard]] bool is_thesaurus() const noexcept { return thesaurus_; }
  /// Whether the only relation is an unknown one, whose direction must be inferred.
  [[nodiscard]] bool is_drawn() const noexcept { return drawn_; }
  [[nodiscard]] const std::vector<std::pair<std::string_view, std::int64_t>>& left_out() const {
    return left_out_;
  }

 private:
  static constexpr std::size_t kGroups = static_cast<std::size_t>(RdfGroup::others) + 1;

  std::int32_t number(std::string_view name);
  std::int32_t predicate(std::string_view address);
  RdfThing& thing(std::int32_t number) { return things_[static_cast<std::size_t>(number)]; }
  void literal(RdfSays says, std::string_view subject, const RdfObject& object);
  void type(std::int32_t subject, std::int32_t type, std::int32_t predicate);

  void find_replacements();
  void describe_classes();
  void join_equal(std::int32_t one, std::int32_t other);
  void drop_nameless();
  void choose_edges();
  void name_relations();
  [[nodiscard]] std::string relation_name(std::int32_t predicate);
  void choose_nodes();
  void leave_out(std::string_view what, std::int64_t count);

  RdfNames names_;
  std::vector<RdfThing> things_;  // indexed like `names_`
  RdfNames predicates_;
  std::vector<RdfWord> words_;  // indexed like `predicates_`
  RdfNames relations_;
  // An edge's relation is an index into `predicates_` at first, and into `relations_` at the end.
  std::vector<RdfEdge> edges_;
  RdfClasses classes_;
  // Pairs of a class and its equivalent class expression.
  std::vector<std::pair<std::int32_t, std::int32_t>> definitions_;
  std::vector<std::pair<std::int32_t, std::int32_t>> replacements_;  // a term and its successor
  std::vector<std::pair<std::string_view, std::int64_t>> left_out_;
  std::int64_t line_ = 0;
  std::int64_t imports_ = 0;
  // counts relations, such as skos:broader, whose value is a literal
  std::int64_t text_relations_ = 0;
  std::string language_;
  bool all_relations_;
  bool thesaurus_ = false;
  bool drawn_ = false;
};

}  // namespace spiraltorch::io
