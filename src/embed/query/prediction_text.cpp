// Formats an `EmbeddingGuess` as text and as JSON, with the hierarchy's true answer beside the
// prediction if there is one.
#include <algorithm>

#include "base/json.hpp"
#include "base/number_text.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/guess.hpp"

namespace spiraltorch {
namespace {

// "  8.2134  "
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
