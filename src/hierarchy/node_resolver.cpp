// Resolves a text to the nodes that it names, as an id, a label, a synonym or a path. All name
// resolution goes through this file.
#include <set>

#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

// Pseudo-parents that specify where a path may begin.
constexpr std::int32_t kAtRoot = -1, kAtAnyNode = -2;

// Whether a path's steps are ids, labels or both. The library writes only the first two kinds of
// path, so they take precedence over mixed paths.
enum class StepKinds : std::uint8_t { ids, labels, mixed };

std::span<const std::int32_t> row_of_text(const NameTable& texts, const NodeRows& rows,
                                          std::string_view text) {
  const std::int32_t row = may_compose(text) ? texts.find(composed(text)) : texts.find(text);
  return row < 0 ? std::span<const std::int32_t>() : rows.row(row);
}

void add_named_children(const Hierarchy& h, std::int32_t parent, std::string_view step,
                        StepKinds kinds, NodeIds& out) {
  const NodeGraph& graph = graph_of(h);
  const LabelIndex& index = labels_of(h);
  const auto add = [&](std::int32_t node) {
    const auto above = graph.parents.row(node);
    const bool is_child = parent < 0 ? above.empty() : std::ranges::count(above, parent) > 0;
    if (is_child || parent == kAtAnyNode) out.push_back(node);
  };
  if (kinds != StepKinds::labels) {
    if (const auto node = HierarchyBuilder::names_of(h)->find_id(step); node >= 0) add(node);
  }
  if (kinds == StepKinds::mixed)
    std::ranges::for_each(row_of_text(index.synonyms, index.synonym_nodes, step), add);
  if (kinds == StepKinds::ids) return;
  const auto namesakes = row_of_text(index.labels, index.nodes, step);
  const auto below = parent == kAtAnyNode ? namesakes
                     : parent == kAtRoot  ? std::span(graph.roots)
                                          : graph.children.row(parent);
  for (const std::int32_t node : below.size() < namesakes.size() ? below : namesakes) {
    if (index.label_of[at(node)] == index.label_of[at(namesakes[0])]) add(node);
  }
}

// Restores the '>' of a label, which a written path replaces by "›".
std::string with_plain_angles(std::string_view step) {
  constexpr std::string_view kAngle = "›";
  std::string out = composed(step);
  for (auto i = out.find(kAngle); i != out.npos; i = out.find(kAngle, i))
    out.replace(i, kAngle.size(), ">");
  return out;
}

// Adds the children that a step names. Also accepts the steps that `Hierarchy::table` writes:
// "Other (17)" and "Weight › 5 kg".
void add_step_ends(const Hierarchy& h, std::int32_t parent, std::string_view step, StepKinds kinds,
                   NodeIds& out) {
  const std::size_t before = out.size();
  add_named_children(h, parent, step, kinds, out);
  const bool has_angle = step.find("›") != step.npos;
  if (kinds == StepKinds::ids || parent == kAtAnyNode || (!has_angle && !step.ends_with(')')))
    return;

  const std::string plain = with_plain_angles(step);
  NodeIds found;
  int brackets = 32;  // limits the brackets in an id, since each costs a pass over the step
  for (auto open = step.rfind(" ("); open != step.npos && step.ends_with(')') && brackets-- > 0;
       open = step.substr(0, open).rfind(" (")) {
    const std::string_view id = step.substr(open + 2, step.size() - open - 3);
    add_named_children(h, parent, id, StepKinds::ids, found);
    if (has_angle) add_named_children(h, parent, with_plain_angles(id), StepKinds::ids, found);
  }
  for (const std::int32_t node : found) {
    const std::string written = text(short_label(h, node), " (", h.nodes()[at(node)], ')');
    if (with_plain_angles(written) != plain ||
        (out.size() > before && !labels_of(h).has_twin[at(node)]))
      continue;
    out.resize(before);
    return out.push_back(node);
  }

  if (!has_angle || out.size() > before) return;
  const NodeGraph& graph = graph_of(h);
  for (const std::int32_t node :
       parent == kAtRoot ? std::span(graph.roots) : graph.children.row(parent)) {
    if (with_plain_angles(short_label(h, node)) == plain) out.push_back(node);
  }
}

// A name may contain a separator, so up to `most` consecutive parts of one text are tried as a
// step.
NodeIds follow_path(const Hierarchy& h, List<std::string_view> parts, std::size_t most,
                    std::int32_t start, StepKinds kinds) {
  std::vector<NodeIds> reached(parts.size() + 1);  // the nodes reached before each part
  reached[0] = {start};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    check_interrupt();
    NodeIds& nodes = reached[i];
    sort_distinct(nodes);
    for (std::size_t j = i; j < std::min(i + most, parts.size()) && !nodes.empty(); ++j) {
      if (i == 0 && j + 1 == parts.size()) break;  // a path has at least two steps
      const auto step = io::trimmed({parts[i].data(), parts[j].data() + parts[j].size()});
      for (const auto parent : nodes) add_step_ends(h, parent, step, kinds, reached[j + 1]);
    }
  }
  return std::move(reached.back());
}

NodeIds best_path_ends(const Hierarchy& h, List<std::string_view> parts, std::size_t most) {
  for (const std::int32_t start : {kAtRoot, kAtAnyNode}) {
    for (const StepKinds kinds : {StepKinds::ids, StepKinds::labels, StepKinds::mixed}) {
      if (NodeIds ends = follow_path(h, parts, most, start, kinds); !ends.empty()) return ends;
    }
  }
  return {};
}

std::vector<std::string_view> path_parts(std::string_view path, List<std::string_view> separators) {
  std::vector<std::string_view> out;
  std::size_t begin = 0;
  for (std::size_t i = 0; i < path.size(); i = std::max(i + 1, begin)) {
    const auto found =
        std::ranges::find_if(separators, [&](auto s) { return path.substr(i).starts_with(s); });
    if (found == separators.end()) continue;
    out.push_back(path.substr(begin, i - begin));
    begin = i + found->size();
  }
  out.push_back(path.substr(begin));
  return out;
}

}  // namespace

LabelIndex::LabelIndex(const Hierarchy& hierarchy)
    : has_twin(hierarchy.nodes().size()), is_path_checked(has_twin.size()) {
  const auto count_parts = [this](std::string_view text) {
    most_parts = std::max(most_parts, at(std::ranges::count(text, '>')) + 1);
  };
  const auto names = HierarchyBuilder::names_of(hierarchy);
  std::set<std::pair<std::int32_t, std::int32_t>> others;
  const auto add_synonym = [&](std::int32_t node, std::string_view text) {
    const std::string whole = composed(text);
    if (whole != labels[label_of[at(node)]]) others.emplace(synonyms.intern(whole), node);
  };
  std::vector<EdgeEnd> pairs;
  labels.reserve(hierarchy.nodes().size());
  for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
    const std::string_view label = short_label(hierarchy, node), whole = hierarchy.label(node);
    label_of.push_back(may_compose(label) ? labels.intern(composed(label)) : labels.intern(label));
    pairs.push_back({label_of.back(), node});
    if (label != whole && whole != (*names)[node]) add_synonym(node, whole);
  }
  nodes = rows_by(labels.size(), pairs, &EdgeEnd::node, &EdgeEnd::edge);
  for (const auto& [other, node] : names->synonyms()) add_synonym(node, names->others()[other]);
  pairs.clear();
  for (const auto& [synonym, node] : others) pairs.push_back({synonym, node});
  synonym_nodes = rows_by(synonyms.size(), pairs, &EdgeEnd::node, &EdgeEnd::edge);
  synonyms_of = rows_by(hierarchy.size(), pairs, &EdgeEnd::edge, &EdgeEnd::node);
  std::ranges::for_each(names->names(), count_parts);
  std::ranges::for_each(names->others().names(), count_parts);

  const NodeGraph& graph = graph_of(hierarchy);
  std::vector<std::pair<std::int32_t, std::int32_t>> last(at(labels.size()), {kAtAnyNode, 0});
  for (std::int32_t parent = kAtRoot; parent < hierarchy.size(); ++parent) {
    for (const auto node : parent < 0 ? std::span(graph.roots) : graph.children.row(parent)) {
      const auto [above, other] = std::exchange(last[at(label_of[at(node)])], {parent, node});
      if (above == parent) has_twin[at(node)] = has_twin[at(other)] = true;
    }
  }
}

std::vector<NodeMatch> Hierarchy::resolve(std::string_view text) const {
  if (!names_) return {};
  std::vector<NodeMatch> out;
  const std::int32_t id = names_->find_id(text);
  if (id >= 0) out.push_back({id, MatchKind::id});
  const LabelIndex& known = labels_of(*this);
  for (const std::int32_t node : row_of_text(known.labels, known.nodes, text)) {
    if (node != id) out.push_back({node, MatchKind::label});
  }
  for (const std::int32_t node : row_of_text(known.synonyms, known.synonym_nodes, text)) {
    if (node != id) out.push_back({node, MatchKind::synonym});
  }
  if (text.find('>') == std::string_view::npos) {
    NodeIds roots;  // the written path of a root has only one step
    if (out.empty()) add_step_ends(*this, kAtRoot, text, StepKinds::labels, roots);
    for (const std::int32_t root : roots) out.push_back({root, MatchKind::path});
    return out;
  }
  const auto before = std::ssize(out);
  for (const auto node : best_path_ends(*this, path_parts(text, {">"}), known.most_parts)) {
    if (std::ranges::count(out.begin(), out.begin() + before, node, &NodeMatch::node) == 0)
      out.push_back({node, MatchKind::path});
  }
  return out;
}

NodeIds nodes_meant(const Hierarchy& hierarchy, std::string_view text,
                    List<std::string_view> separators) {
  constexpr std::size_t kMostParts = 256;  // the most parts in one name
  if (const auto id = HierarchyBuilder::names_of(hierarchy)->find_id(text); id >= 0) return {id};
  NodeIds out;
  const std::vector<NodeMatch> matches = hierarchy.resolve(text);
  for (const NodeMatch& match : matches) {
    // A node's label takes precedence over other nodes' synonyms, translations and notations.
    if (match.kind != MatchKind::synonym || matches[0].kind != MatchKind::label)
      out.push_back(match.node);
  }
  if (!out.empty() || separators.empty()) return out;
  return best_path_ends(hierarchy, path_parts(text, separators), kMostParts);
}

NodeIds nodes_at_path(const Hierarchy& hierarchy, List<std::string_view> steps) {
  return steps.size() == 1 ? nodes_meant(hierarchy, steps[0]) : best_path_ends(hierarchy, steps, 1);
}

std::int32_t Hierarchy::index(std::string_view name, std::string_view op) const {
  if (const std::int32_t node = names_ ? names_->find(name) : -1; node >= 0) return node;
  const NodeIds found = nodes_meant(*this, name);
  if (found.size() == 1) return found[0];
  if (!found.empty()) {
    fail(Errc::out_of_range, op,
         text("'", shown(name), "' is a label that several nodes have; use the id or path of one: ",
              listed_candidates(*this, found)));
  }
  const std::string_view last = io::trimmed(name.substr(name.rfind('>') + 1));
  fail(Errc::out_of_range, op,
       text("name: got '", shown(name), "', expected one of the ", len(), " nodes",
            did_you_mean(last, labels_of(*this).labels.names())));
}

std::vector<std::int32_t> Hierarchy::indices(List<std::string_view> names,
                                             std::string_view op) const {
  NodeIds out = names_ ? names_->find_all(names) : NodeIds(names.size(), -1);
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (out[i] < 0) out[i] = index(names[i], op);
  }
  return out;
}

bool Hierarchy::contains(std::string_view name) const {
  if (!names_) return false;
  if (names_->find_id(name) >= 0) return true;
  // Reject a label that many nodes share, without listing them.
  const LabelIndex& known = labels_of(*this);
  if (names_->find_any(name) == NodeNames::kSeveral &&
      row_of_text(known.labels, known.nodes, name).size() != 1)
    return false;
  return nodes_meant(*this, name).size() == 1;
}

}  // namespace spiraltorch
