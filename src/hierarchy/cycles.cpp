#include "hierarchy/cycles.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Removes the cycles of a hierarchy, by merging strongly connected components or by dropping back
// edges.
namespace spiraltorch {
namespace {

using Ids = std::vector<std::int32_t>;

// Returns a text such as "5 nodes in cycles merged into 2: 'a', 'b', 'c' and others".
std::string describe_merges(const std::vector<std::string>& names, const Ids& representatives) {
  constexpr std::int64_t kShown = 3;
  Ids sizes(representatives.size(), 0);
  for (const std::int32_t representative : representatives) ++sizes[at(representative)];
  const auto groups = std::count_if(sizes.begin(), sizes.end(), [](auto size) { return size > 1; });
  std::string first;
  std::int64_t count = 0;
  for (std::size_t i = 0; i < representatives.size(); ++i) {
    if (sizes[at(representatives[i])] < 2 || count++ >= kShown) continue;
    first += text(first.empty() ? "'" : ", '", shown(names[i]), "'");
  }
  return text(count, " nodes in cycles merged into ", groups, ": ", first,
              count > kShown ? " and others" : "");
}

// Adds the edges between merged nodes; `ids` maps each old node to its merged node. Only the first
// of several parallel edges is added, and the others are not reported as duplicates.
void add_merged_edges(const Hierarchy& h, const Ids& ids, HierarchyBuilder& to) {
  EdgeTable seen;
  for (const Edge& e : h.edges()) {
    const std::int32_t child = ids[at(e.child)], parent = ids[at(e.parent)];
    if (child == parent || seen.find(to.edges(), child, parent) >= 0) continue;
    to.distinct_edge(child, parent, e.weight);
    seen.add_last(to.edges());
  }
}

// Turns the preferred labels of a merged concept into alternative labels, unless its representative
// has the same ones. The merged concept's IRI is lost.
HierarchyParts with_demoted_labels(HierarchyParts parts, const Ids& representatives) {
  if (!parts.statements || parts.statements->rows.empty()) return parts;
  const Statements& known = *parts.statements;
  const auto out = std::make_shared<Statements>(known);
  for (Statements::Row& row : out->rows) {
    if (row.node < 0 || representatives[at(row.node)] == row.node) continue;
    const auto is_same = [&row](const Statements::Row& own) {
      return own.role == row.role && own.value == row.value && own.tag == row.tag;
    };
    if (std::ranges::any_of(known.rows_of(representatives[at(row.node)]), is_same)) continue;
    if (row.role == TextRole::preferred) row.role = TextRole::alternative;
    if (const std::string& iri = known.terms[row.property]; iri.ends_with("#prefLabel"))
      row.property = out->terms.intern(iri.substr(0, iri.rfind('#')) + "#altLabel");
  }
  for (std::int32_t i = 0; i < std::ssize(representatives); ++i)
    out->left_out["concepts that were merged into others"] += representatives[at(i)] != i ? 1 : 0;
  parts.statements = out;
  return parts;
}

// Merges each cycle into one node. `read` is the reader's report, which is preserved.
Hierarchy collapse(const Hierarchy& h, HierarchyReport read) {
  const Ids representatives = strong_components(rows_of_parents(h));
  HierarchyBuilder builder("without_cycles");
  Ids ids(representatives.size(), -1);
  for (std::int32_t i = 0; std::cmp_less(i, representatives.size()); ++i) {
    if (representatives[at(i)] != i) continue;
    ids[at(i)] = builder.node(h.nodes()[at(i)]);
    if (h.label(i) != h.nodes()[at(i)]) builder.names().set_label(ids[at(i)], h.label(i));
  }
  for (std::int32_t i = 0; i < h.size(); ++i) {  // the other members' names become aliases
    if (representatives[at(i)] == i) continue;
    const std::int32_t representative = ids[at(i)] = ids[at(representatives[at(i)])];
    builder.names().add_alias(representative, h.nodes()[at(i)]);
    if (h.label(i) != h.nodes()[at(i)]) builder.names().add_alias(representative, h.label(i));
  }
  builder.add_further_texts(with_demoted_labels(h.parts(), representatives), ids);
  add_merged_edges(h, ids, builder);
  if (builder.edges().empty()) builder.root(0);  // the hierarchy was nothing but cycles
  read.warnings.push_back(describe_merges(h.nodes(), representatives));
  builder.report() = std::move(read);  // `finish` updates the counts
  return builder.finish();
}

// Finds back edges by depth-first search from the roots (Tarjan 1972). A part that no root reaches
// is entered at a node of its cycle.
std::vector<bool> find_back_edges(const Hierarchy& h, const NodeRows& parents) {
  enum State : std::uint8_t { kNew, kClimbed, kOpen, kDone };
  std::vector<EdgeEnd> ends;
  ends.reserve(h.edges().size());
  for (const Edge& e : h.edges())
    ends.push_back({e.parent, static_cast<std::int32_t>(ends.size())});
  const NodeRows child_edges = rows_by(h.size(), ends, &EdgeEnd::node, &EdgeEnd::edge);
  std::vector<State> state(h.nodes().size(), kNew);
  std::vector<bool> out(ends.size(), false);
  std::vector<std::pair<std::int32_t, std::size_t>> calls;
  const auto visit = [&](std::int32_t top) {
    state[at(top)] = kOpen;
    calls.emplace_back(top, 0);
    while (!calls.empty()) {
      check_interrupt();
      auto& [node, next] = calls.back();
      const auto row = child_edges.row(node);
      if (next == row.size()) {
        state[at(node)] = kDone;
        calls.pop_back();
        continue;
      }
      const std::int32_t edge = row[next++];
      const std::int32_t child = h.edges()[at(edge)].child;
      if (state[at(child)] == kOpen) {
        out[at(edge)] = true;
      } else if (state[at(child)] != kDone) {
        state[at(child)] = kOpen;
        calls.emplace_back(child, 0);
      }
    }
  };
  for (std::int32_t i = 0; i < h.size(); ++i) {
    if (parents.size(i) == 0) visit(i);
  }
  for (std::int32_t i = 0; i < h.size(); ++i) {
    std::int32_t entry = -1;  // found by following first parents until a node repeats
    for (std::int32_t up = i; state[at(up)] == kNew; up = parents.row(up)[0]) {
      state[at(up)] = kClimbed;
      entry = up;
    }
    if (entry >= 0) visit(entry);
  }
  return out;
}

}  // namespace

// Finds the strongly connected components by Tarjan's algorithm (1972), without recursion.
std::vector<std::int32_t> strong_components(const NodeRows& parents) {
  const std::size_t nodes = parents.offsets.size() - 1;
  Ids index(nodes, -1), low(nodes), stack;
  Ids out(nodes, -1);  // -1 until a node leaves the stack
  std::vector<std::pair<std::int32_t, std::size_t>> calls;
  std::int32_t entered = 0;
  const auto enter = [&](std::int32_t node) {
    check_interrupt();
    index[at(node)] = low[at(node)] = entered++;
    stack.push_back(node);
    calls.emplace_back(node, 0);
  };
  const auto leave = [&](std::int32_t node) {
    calls.pop_back();
    if (low[at(node)] != index[at(node)]) {
      std::int32_t& callers = low[at(calls.back().first)];
      callers = std::min(callers, low[at(node)]);
      return;
    }
    // The node is near the top of the stack, so search from there.
    const auto first = std::find(stack.rbegin(), stack.rend(), node).base() - 1;
    const std::int32_t lowest = *std::min_element(first, stack.end());
    for (const std::int32_t member : std::span(first, stack.end())) out[at(member)] = lowest;
    stack.erase(first, stack.end());
  };
  for (std::int32_t root = 0; std::cmp_less(root, nodes); ++root) {
    if (index[at(root)] < 0) enter(root);
    while (!calls.empty()) {
      auto& [node, next] = calls.back();
      const auto row = parents.row(node);
      if (next == row.size()) {
        leave(node);
      } else if (const std::int32_t parent = row[next++]; index[at(parent)] < 0) {
        enter(parent);
      } else if (out[at(parent)] < 0) {
        low[at(node)] = std::min(low[at(node)], index[at(parent)]);
      }
    }
  }
  return out;
}

bool shares_rows(const std::vector<std::int64_t>& rows) {
  return std::unordered_set<std::int64_t>(rows.begin(), rows.end()).size() < rows.size();
}

Hierarchy joined_by(const Hierarchy& hierarchy, const std::vector<std::int64_t>& rows,
                    const std::vector<std::string>& names) {
  HierarchyBuilder builder("evaluate");
  std::vector<std::int32_t> ids;
  ids.reserve(rows.size());
  for (const std::int64_t row : rows) {
    ids.push_back(builder.node(names[at(row)]));
  }
  add_merged_edges(hierarchy, ids, builder);
  return builder.finish();
}

Hierarchy Hierarchy::without_cycles(CyclePolicy cycles) const {
  const NodeRows parents = rows_of_parents(*this);
  if (placed_order(*this, parents).size() == nodes().size()) return *this;
  if (cycles == CyclePolicy::collapse) return collapse(*this, report_);
  if (cycles == CyclePolicy::raise) (void)topological_order("without_cycles", *this, parents);
  const std::vector<bool> is_back_edge = find_back_edges(*this, parents);
  Hierarchy out;
  out.names_ = names_;
  out.report_ = report_;
  std::string first;
  std::int64_t dropped = 0;
  for (std::size_t i = 0; i < edges_.size(); ++i) {
    const Edge& e = edges_[i];
    if (!is_back_edge[i]) {
      out.edges_.push_back(e);
    } else if (dropped++ == 0) {
      first = text("'", shown(nodes()[at(e.child)]), "' -> '", shown(nodes()[at(e.parent)]), "'");
    }
  }
  out.report_.edges = std::ssize(out.edges_);
  out.report_.warnings.push_back(text(dropped, dropped == 1 ? " edge" : " edges",
                                      " that closed a cycle left out: ", first,
                                      dropped == 1 ? "" : " and others"));
  return out;
}

}  // namespace spiraltorch
