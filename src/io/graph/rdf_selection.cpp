// The second phase of `RdfGraph`: selects the edges and nodes of the hierarchy from all triples.
#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "io/graph/rdf_graph.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::string_view kRdfSubClassOf = "http://www.w3.org/2000/01/rdf-schema#subClassOf";

// Universal classes and properties such as owl:Thing. They are not nodes, since everything is below
// them.
constexpr std::array kRdfEverything{
    std::string_view("http://www.w3.org/2002/07/owl#Thing"),
    std::string_view("http://www.w3.org/2002/07/owl#Nothing"),
    std::string_view("http://www.w3.org/2002/07/owl#Class"),
    std::string_view("http://www.w3.org/2002/07/owl#topObjectProperty"),
    std::string_view("http://www.w3.org/2002/07/owl#topDataProperty"),
    std::string_view("http://www.w3.org/2000/01/rdf-schema#Resource"),
    std::string_view("http://www.w3.org/2000/01/rdf-schema#Class"),
    std::string_view("http://www.w3.org/2004/02/skos/core#Concept"),
    std::string_view("http://www.w3.org/2004/02/skos/core#ConceptScheme"),
    std::string_view("http://www.w3.org/2004/02/skos/core#Collection")};

bool is_rdf_everything(std::string_view address) {
  return std::find(kRdfEverything.begin(), kRdfEverything.end(), address) != kRdfEverything.end();
}

std::string_view rdf_group_title(RdfGroup group) {
  switch (group) {
    case RdfGroup::classes:
      return "relations of classes";
    case RdfGroup::properties:
      return "relations of properties";
    case RdfGroup::members:
      return "members of collections";
    case RdfGroup::instances:
    case RdfGroup::individuals:
      return "types";
    case RdfGroup::transitive:
      return "relations to all ancestors";
    default:
      return "relations of individuals";
  }
}

// Whether a local name is an opaque id such as "BFO_0000050".
bool is_rdf_number(std::string_view name) {
  const std::size_t digits = name.find_last_not_of("0123456789") + 1;
  return digits < name.size() && name.find_first_of("0123456789") == digits;
}

}  // namespace

void RdfGraph::select_hierarchy() {
  find_replacements();
  describe_classes();
  drop_nameless();
  leave_out("relations whose value is a text", text_relations_);
  choose_edges();
  name_relations();
  choose_nodes();
  leave_out("imported files", imports_);
}

void RdfGraph::leave_out(std::string_view what, std::int64_t count) {
  if (count > 0) left_out_.emplace_back(what, count);
}

void RdfGraph::find_replacements() {
  for (const auto& [old, successor] : replacements_) {
    if (thing(old).is_removed) thing(successor).replaced.push_back(old);
  }
}

// Replaces class expressions by the classes and relations that they name. Equivalences and unions
// count only for classes without a named superclass, since they may skip levels.
void RdfGraph::describe_classes() {
  const std::vector<RdfEdge> reported = std::exchange(edges_, {});
  std::int64_t unsaid = 0;
  const auto describe = [&](std::int32_t child, std::int32_t description) {
    const std::vector<RdfClasses::Above> above = classes_.above(description, names_);
    if (above.empty()) ++unsaid;
    for (const auto& [relation, of] : above) {
      const std::string_view name = relation < 0 ? kRdfSubClassOf : names_[relation];
      edges_.push_back({child, of, predicate(name), RdfGroup::classes});
    }
  };
  for (const RdfEdge& edge : reported) {
    if (edge.group != RdfGroup::classes || !names_.is_blank(edge.parent)) {
      edges_.push_back(edge);
      const bool above = edge.group == RdfGroup::classes && !is_rdf_everything(names_[edge.parent]);
      if (above) thing(edge.child).has_class_above = true;
    } else if (!names_.is_blank(edge.child)) {
      describe(edge.child, edge.parent);
    }
  }
  for (const auto& [child, description] : definitions_) {
    if (names_.is_blank(child)) continue;
    if (child != description && !names_.is_blank(description)) {
      join_equal(child, description);
      continue;
    }
    const std::vector<std::int32_t> below = classes_.below(description);
    for (const std::int32_t part : below) {
      if (thing(part).has_class_above) continue;
      edges_.push_back({part, child, predicate(kRdfSubClassOf), RdfGroup::classes});
    }
    if (below.empty() && !thing(child).has_class_above) describe(child, description);
  }
  leave_out("descriptions of classes", unsaid);
}

// If only one of two equivalent classes has a superclass, makes the other class its child. This
// does not add classes of other vocabularies as nodes.
void RdfGraph::join_equal(std::int32_t one, std::int32_t other) {
  if (thing(one).has_class_above) std::swap(one, other);
  if (!thing(one).is_class || thing(one).has_class_above || !thing(other).has_class_above) return;
  edges_.push_back({one, other, predicate(kRdfSubClassOf), RdfGroup::classes});
}

void RdfGraph::drop_nameless() {
  std::int64_t nameless = 0;
  std::erase_if(edges_, [&](const RdfEdge& edge) {
    if (names_.is_blank(edge.child) || names_.is_blank(edge.parent)) {
      if (edge.group != RdfGroup::others) ++nameless;
      return true;
    }
    const RdfGroup reported = words_[static_cast<std::size_t>(edge.relation)].group;
    if (reported == RdfGroup::classes || reported == RdfGroup::subclasses) {
      thing(edge.child).is_class = thing(edge.parent).is_class = true;
    }
    return is_rdf_everything(names_[edge.child]) || is_rdf_everything(names_[edge.parent]);
  });
  leave_out("relations of nodes without a name", nameless);
}

// Chooses SKOS concepts or ontology classes, whichever has more edges, since a thesaurus may have a
// few classes and an ontology a few concepts. Unknown relations count only if there is no ontology.
void RdfGraph::choose_edges() {
  std::array<std::int64_t, kGroups> counts{}, dropped{};
  for (const RdfEdge& edge : edges_) ++counts[static_cast<std::size_t>(edge.group)];
  const auto count = [&](RdfGroup group) { return counts[static_cast<std::size_t>(group)]; };
  const std::int64_t classes = count(RdfGroup::classes);
  const std::int64_t concepts = count(RdfGroup::concepts) + count(RdfGroup::transitive);
  const bool has_concepts = std::ranges::any_of(things_, &RdfThing::is_concept);
  const bool has_classes = std::ranges::any_of(things_, &RdfThing::is_class);
  thesaurus_ = concepts >= classes && (concepts > 0 || has_concepts);
  const std::int64_t members = count(RdfGroup::members);
  const bool related = static_cast<std::int64_t>(edges_.size()) >
                       members + count(RdfGroup::individuals) + count(RdfGroup::properties);
  const auto is_typed = [&](const RdfEdge& edge) {
    return thing(edge.parent).is_class && !thing(edge.child).is_class;
  };
  std::vector<bool> has_broader(things_.size(), false);
  for (const RdfEdge& edge : edges_) {
    if (edge.group == RdfGroup::concepts) has_broader[static_cast<std::size_t>(edge.child)] = true;
  }
  const auto keeps = [&](const RdfEdge& edge) {
    switch (edge.group) {
      case RdfGroup::transitive:
        return !has_broader[static_cast<std::size_t>(edge.child)];
      case RdfGroup::classes:
        return !thesaurus_;
      case RdfGroup::others:
        return thesaurus_ ? concepts > 0 : classes == 0;
      case RdfGroup::individuals:
        return (!related && !has_concepts && members == 0) ||
               (!thesaurus_ && classes > 0 && is_typed(edge));
      case RdfGroup::members:
        return !related;
      case RdfGroup::instances:
        return count(RdfGroup::subclasses) == 0 || is_typed(edge);
      case RdfGroup::properties:
        return !related && !has_concepts && !has_classes && count(RdfGroup::individuals) == 0;
      default:
        return true;
    }
  };
  std::erase_if(edges_, [&](const RdfEdge& edge) {
    const bool drops = !all_relations_ && !keeps(edge);
    if (drops) ++dropped[static_cast<std::size_t>(edge.group)];
    return drops;
  });
  for (std::size_t g = 0; g < kGroups; ++g)
    leave_out(rdf_group_title(RdfGroup{static_cast<std::uint8_t>(g)}), dropped[g]);
}

std::string RdfGraph::relation_name(std::int32_t predicate) {
  const std::string& address = predicates_[predicate];
  const std::string_view known = words_[static_cast<std::size_t>(predicate)].relation;
  if (!known.empty()) return std::string(known);
  const std::string_view name = rdf_local_name(address);
  const std::string& label = thing(number(address)).label;
  if (is_rdf_number(name) && !label.empty()) return label;
  return name.empty() ? address : std::string(name);
}

// Names the relations, and merges edges that are stated twice or in both directions.
void RdfGraph::name_relations() {
  std::vector<std::int32_t> named(predicates_.size(), -1);
  for (RdfEdge& edge : edges_) {
    std::int32_t& relation = named[static_cast<std::size_t>(edge.relation)];
    if (relation < 0) relation = relations_.number(relation_name(edge.relation));
    edge.relation = relation;
  }
  const auto key = [](const RdfEdge& edge) {
    return std::tuple(edge.child, edge.parent, edge.relation);
  };
  std::ranges::sort(edges_, {}, key);
  const auto same = [&](const RdfEdge& a, const RdfEdge& b) { return key(a) == key(b); };
  edges_.erase(std::unique(edges_.begin(), edges_.end(), same), edges_.end());
}

void RdfGraph::choose_nodes() {
  const bool ontology =
      edges_.empty() || std::ranges::any_of(edges_, [](const RdfEdge& edge) {
        return edge.group == RdfGroup::classes || edge.group == RdfGroup::individuals;
      });
  for (std::size_t i = 0; i < things_.size(); ++i) {
    RdfThing& thing = things_[i];
    thing.is_node = thesaurus_ ? thing.is_concept : thing.is_class && ontology;
    if (thing.is_node) {
      const std::string& name = names_[static_cast<std::int32_t>(i)];
      thing.is_node = !name.starts_with(kRdfBlank) && !is_rdf_everything(name);
    }
  }
  drawn_ = relations_.size() == 1;
  for (const RdfEdge& edge : edges_) {
    thing(edge.child).is_linked = thing(edge.parent).is_linked = true;
    drawn_ = drawn_ && edge.group == RdfGroup::others;
  }
}

}  // namespace spiraltorch::io
