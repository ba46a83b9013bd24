// The public queries about a node's relatives. They resolve names, predict with `Relatives`, and
// compare the prediction with a hierarchy if one is given.
#include <algorithm>
#include <functional>
#include <unordered_set>

#include "base/checks.hpp"
#include "base/json.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "embed/query/point_table.hpp"
#include "embed/query/relatives.hpp"
#include "embed/state.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/embed/guess.hpp"

namespace spiraltorch {
namespace {

using Truth = std::vector<std::string> (Hierarchy::*)(std::string_view) const;

// Adds the hierarchy's true result to a prediction. A null `query` asks for the lowest common
// ancestors, which `Hierarchy`'s own method would refuse to compute in a graph with a cycle.
void compare_with_truth(EmbeddingGuess& guess, const char* function, const Hierarchy& hierarchy,
                        Truth query) {
  for (const std::string& name : guess.of) {
    if (hierarchy.contains(name)) continue;
    fail(Errc::out_of_range, function,
         text("the hierarchy lacks '", shown(name), "': pass that of the embedding"));
  }
  const NodeIds truth =
      query != nullptr ? hierarchy.indices((hierarchy.*query)(guess.of.front()))
                       : graph_of(hierarchy).lowest_common_ancestors(hierarchy.indices(guess.of));
  const std::unordered_set<std::int32_t> all(truth.begin(), truth.end());
  std::unordered_set<std::int32_t> left = all;  // two names may be one node, after `collapse`
  std::vector<bool>& in_hierarchy = guess.in_hierarchy.emplace();
  for (const auto& [name, distance] : guess.nodes) {
    const std::int32_t node = hierarchy.contains(name) ? hierarchy.index(name) : -1;
    in_hierarchy.push_back(all.contains(node));
    left.erase(node);
  }
  std::vector<std::string>& missing = guess.missing.emplace();
  for (const std::int32_t node : truth) {
    if (!left.contains(node)) continue;
    missing.push_back(hierarchy.nodes()[at(node)]);
    guess.missing_labels.push_back(hierarchy.label(node));
  }
}

// Wraps a method of `Relatives` as the prediction function of a query about one node.
auto of_one(Relatives::Rows (Relatives::*query)(std::int64_t) const) {
  return
      [query](const Relatives& all, const Relatives::Rows& of) { return (all.*query)(of.front()); };
}

// Formats an `EmbeddingGuess` as text and as JSON, with the hierarchy's true answer beside the
// prediction if there is one.

// Formats a distance as a table cell: "  8.2134  ".
std::string distance_cell(double distance) {
  const std::string number = fixed(distance, 4);
  return std::string(8 - std::min<std::size_t>(8, number.size()), ' ') + number + "  ";
}

// The label of the i-th name, if it has one: "Dogs (3)".
std::string display_name(const std::string& name, const std::vector<std::string>& labels,
                         std::size_t i) {
  return label_and_name(i < labels.size() ? labels[i] : name, name);
}

std::string more_line(std::size_t count) {
  return count == 0 ? "" : text("          and ", count, " more\n");
}

}  // namespace

// A query's name, and the functions that compute its prediction and its true result.
struct HierarchyEmbedding::Question {
  const char* function;
  const char* title;
  std::function<Relatives::Rows(const Relatives&, const Relatives::Rows& of)> guess;
  Truth truth;
};

EmbeddingGuess HierarchyEmbedding::guessed(const Question& question, List<std::string> names,
                                           const Hierarchy* hierarchy) const {
  const State now = finite(question.function);
  check_hyperbolic(question.function);
  const EmbeddedNodes& nodes = *now->nodes;
  EmbeddingGuess out{.question = question.title};
  Relatives::Rows of;
  for (const std::string& name : names) {
    of.push_back(now->index(name, question.function));
    out.of.push_back(nodes.names[static_cast<std::size_t>(of.back())]);
    out.of_labels.push_back(nodes.label(of.back()));
  }
  const PointTable points = this->places(now);
  const Relatives relatives(*now, points, radius(), rule_for(options_, *now));
  for (const std::int64_t row : question.guess(relatives, of)) {
    out.nodes.emplace_back(nodes.names[static_cast<std::size_t>(row)],
                           points.distance(of.front(), row));
    out.labels.push_back(nodes.label(row));
  }
  if (hierarchy != nullptr) compare_with_truth(out, question.function, *hierarchy, question.truth);
  return out;
}

bool HierarchyEmbedding::is_ancestor(std::string_view ancestor, std::string_view node) const {
  const State now = finite("is_ancestor");
  check_hyperbolic("is_ancestor");
  const std::int64_t above = now->index(ancestor, "is_ancestor"),
                     below = now->index(node, "is_ancestor");
  const PointTable points = places(now);
  return Relatives(*now, points, radius(), rule_for(options_, *now)).is_ancestor(above, below);
}

EmbeddingGuess HierarchyEmbedding::closest_parents(std::string_view name, std::int64_t k,
                                                   const Hierarchy* hierarchy) const {
  check_count("closest_parents", "k", k, 1);
  const auto guess = [k](const Relatives& relatives, const Relatives::Rows& of) {
    return relatives.parents(of.front(), k);
  };
  return guessed({"closest_parents", "closest parents", guess, &Hierarchy::parents},
                 {std::string(name)}, hierarchy);
}

EmbeddingGuess HierarchyEmbedding::ancestors(std::string_view name,
                                             const Hierarchy* hierarchy) const {
  return guessed({"ancestors", "ancestors", of_one(&Relatives::ancestors), &Hierarchy::ancestors},
                 {std::string(name)}, hierarchy);
}

EmbeddingGuess HierarchyEmbedding::children(std::string_view name,
                                            const Hierarchy* hierarchy) const {
  return guessed({"children", "children", of_one(&Relatives::children), &Hierarchy::children},
                 {std::string(name)}, hierarchy);
}

EmbeddingGuess HierarchyEmbedding::descendants(std::string_view name,
                                               const Hierarchy* hierarchy) const {
  return guessed(
      {"descendants", "descendants", of_one(&Relatives::descendants), &Hierarchy::descendants},
      {std::string(name)}, hierarchy);
}

EmbeddingGuess HierarchyEmbedding::lowest_common_ancestor(List<std::string> names,
                                                          const Hierarchy* hierarchy) const {
  require(!names.empty(), Errc::empty_input, "lowest_common_ancestor", "names must not be empty");
  const auto guess = [](const Relatives& relatives, const Relatives::Rows& of) {
    const std::int64_t found = relatives.lowest_common_ancestor(of);
    return found < 0 ? Relatives::Rows{} : Relatives::Rows{found};
  };
  return guessed({"lowest_common_ancestor", "lowest common ancestor", guess, nullptr}, names,
                 hierarchy);
}

std::vector<std::string> EmbeddingGuess::names() const {
  std::vector<std::string> out;
  out.reserve(nodes.size());
  for (const auto& [name, distance] : nodes) out.push_back(name);
  return out;
}

std::optional<std::string> EmbeddingGuess::best() const {
  if (nodes.empty()) return {};
  return nodes.front().first;
}

std::string EmbeddingGuess::text(std::size_t most) const {
  std::string out = question + " of ";
  for (std::size_t i = 0; i < of.size(); ++i) {
    if (i > 0) out += i + 1 < of.size() ? ", " : " and ";
    out += display_name(of[i], of_labels, i);
  }
  out += ", inferred from the geometry";
  out += nodes.empty() ? ": none\n" : "\n";
  const std::size_t shown = std::min(most, nodes.size());
  for (std::size_t i = 0; i < shown; ++i) {
    out += distance_cell(nodes[i].second);
    if (in_hierarchy) out += (*in_hierarchy)[i] ? "both       " : "inferred   ";
    out += display_name(nodes[i].first, labels, i) + '\n';
  }
  out += more_line(nodes.size() - shown);
  if (!missing) return out;
  const std::size_t missed = std::min(most, missing->size());
  for (std::size_t i = 0; i < missed; ++i) {
    out += "          hierarchy  " + display_name((*missing)[i], missing_labels, i) + '\n';
  }
  return out + more_line(missing->size() - missed);
}

std::string EmbeddingGuess::json() const {
  Json guessed = Json::array();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto& [name, distance] = nodes[i];
    Json node{
        {"name", name}, {"distance", distance}, {"label", i < labels.size() ? labels[i] : name}};
    if (in_hierarchy) node.set("in_hierarchy", static_cast<bool>((*in_hierarchy)[i]));
    guessed.push_back(std::move(node));
  }
  Json out{{"question", question}, {"of", of}, {"of_labels", of_labels}, {"guessed", guessed}};
  if (missing) {
    out.set("missing", *missing);
    out.set("missing_labels", missing_labels);
  }
  return out.dump({.spaced = true, .repair = true});
}

}  // namespace spiraltorch
