#include "hierarchy/cycles.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Removes the cycles of a hierarchy, by merging strongly connected components or by dropping back
// edges.
namespace spiraltorch {
namespace {

using Ids = std::vector<std::int32_t>;

// Strongly connected components (Tarjan 1972), without recursion. Each is represented by its lowest
// id.
class StrongComponents {
 public:
  StrongComponents(const NodeRows& parents, std::size_t nodes)
      : parents_(parents),
        index_(nodes, -1),
        low_(nodes, 0),
        on_stack_(nodes, false),
        representative_(nodes, 0) {
    for (std::int32_t i = 0; std::cmp_less(i, nodes); ++i) {
      if (index_[at(i)] < 0) visit(i);
    }
  }
  [[nodiscard]] const Ids& representatives() const { return representative_; }

 private:
  void enter(std::int32_t node) {
    check_interrupt();
    index_[at(node)] = low_[at(node)] = next_++;
    stack_.push_back(node);
    on_stack_[at(node)] = true;
    calls_.emplace_back(node, 0);
  }

  void leave(std::int32_t node) {
    if (low_[at(node)] != index_[at(node)]) return;
    const auto above = std::find(stack_.rbegin(), stack_.rend(), node);  // near the top
    const auto first = above.base() - 1;
    const std::int32_t lowest = *std::min_element(first, stack_.end());
    for (auto member = first; member != stack_.end(); ++member) {
      representative_[at(*member)] = lowest;
      on_stack_[at(*member)] = false;
    }
    stack_.erase(first, stack_.end());
  }

  void visit(std::int32_t root) {
    enter(root);
    while (!calls_.empty()) {
      auto& [node, next] = calls_.back();
      const auto row = parents_.row(node);
      if (next < row.size()) {
        const std::int32_t parent = row[next++];
        if (index_[at(parent)] < 0) {
          enter(parent);
        } else if (on_stack_[at(parent)]) {
          low_[at(node)] = std::min(low_[at(node)], index_[at(parent)]);
        }
        continue;
      }
      const std::int32_t done = node;
      calls_.pop_back();
      leave(done);
      if (!calls_.empty()) {
        const std::int32_t caller = calls_.back().first;
        low_[at(caller)] = std::min(low_[at(caller)], low_[at(done)]);
      }
    }
  }

  const NodeRows& parents_;
  Ids index_, low_;
  std::vector<bool> on_stack_;
  Ids representative_, stack_;
  std::vector<std::pair<std::int32_t, std::size_t>> calls_;
  std::int32_t next_ = 0;
};

// "5 nodes in cycles merged into 2: 'a', 'b', 'c' and others".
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

// Adds the edges between merged nodes; `ids` maps the old nodes to them. Of parallel edges only the
// first is added, and they are not reported as duplicates.
void add_merged_edges(const Hierarchy& h, const Ids& ids, HierarchyBuilder& to) {
  EdgeTable seen;
  for (const Edge& e : h.edges()) {
    const std::int32_t child = ids[at(e.child)], parent = ids[at(e.parent)];
    if (child == parent || seen.find(to.edges(), child, parent) >= 0) continue;
    to.distinct_edge(child, parent, e.weight);
    seen.add_last(to.edges());
  }
}

// `read` is the reader's report, which is preserved.
Hierarchy collapse(const Hierarchy& h, HierarchyReport read) {
  const Ids representatives = strong_components(rows_of_parents(h));
  HierarchyBuilder builder("without_cycles");
  Ids ids(representatives.size(), -1);
  for (std::int32_t i = 0; std::cmp_less(i, representatives.size()); ++i) {
    if (representatives[at(i)] != i) continue;
    ids[at(i)] = builder.node(h.nodes()[at(i)]);
    if (h.label(i) != h.nodes()[at(i)]) builder.names().set_label(ids[at(i)], h.label(i));
  }
  for (std::int32_t i = 0; std::cmp_less(i, representatives.size());
       ++i) {  // the other members' names become aliases
    if (representatives[at(i)] == i) continue;
    const std::int32_t representative = ids[at(i)] = ids[at(representatives[at(i)])];
    builder.names().add_alias(representative, h.nodes()[at(i)]);
    if (h.label(i) != h.nodes()[at(i)]) builder.names().add_alias(representative, h.label(i));
  }
  builder.add_further_texts(h.parts(), ids);
  add_merged_edges(h, ids, builder);
  if (builder.edges().empty()) builder.root(0);  // the hierarchy was nothing but cycles
  read.warnings.push_back(describe_merges(h.nodes(), representatives));
  builder.report() = std::move(read);  // `finish` updates the counts
  return builder.finish();
}

// Finds back edges by depth-first search from the roots (Tarjan 1972). A part that no root reaches
// is entered at a node of its cycle.
class BackEdgeSearch {
 public:
  explicit BackEdgeSearch(const Hierarchy& h)
      : edges_(h.edges()),
        children_(list_child_edges(h)),
        parents_(rows_of_parents(h)),
        state_(h.nodes().size(), kNew),
        back_edges_(edges_.size(), false) {
    const auto nodes = static_cast<std::int32_t>(state_.size());
    for (std::int32_t i = 0; i < nodes; ++i) {
      if (parents_.size(i) == 0) visit(i);
    }
    for (std::int32_t i = 0; i < nodes; ++i) {
      if (state_[at(i)] == kNew) visit(find_cycle_entry(i));
    }
  }
  [[nodiscard]] const std::vector<bool>& back_edges() const { return back_edges_; }

 private:
  enum : unsigned char { kNew, kClimbed, kOpen, kDone };

  // The indices of the edges to each node's children.
  static NodeRows list_child_edges(const Hierarchy& h) {
    std::vector<EdgeEnd> ends;
    ends.reserve(h.edges().size());
    for (const Edge& e : h.edges())
      ends.push_back({e.parent, static_cast<std::int32_t>(ends.size())});
    return rows_by(h.len(), ends, &EdgeEnd::node, &EdgeEnd::edge);
  }

  // Follows first parents until a node repeats, and returns that node.
  std::int32_t find_cycle_entry(std::int32_t node) {
    for (;;) {
      state_[at(node)] = kClimbed;
      const std::int32_t parent = parents_.row(node)[0];
      if (state_[at(parent)] != kNew) return node;
      node = parent;
    }
  }

  void visit(std::int32_t top) {
    state_[at(top)] = kOpen;
    calls_.emplace_back(top, 0);
    while (!calls_.empty()) {
      check_interrupt();
      auto& [node, next] = calls_.back();
      const auto row = children_.row(node);
      if (next == row.size()) {
        state_[at(node)] = kDone;
        calls_.pop_back();
        continue;
      }
      const std::int32_t edge = row[next++];
      const std::int32_t child = edges_[at(edge)].child;
      if (state_[at(child)] == kOpen) {
        back_edges_[at(edge)] = true;
      } else if (state_[at(child)] != kDone) {
        state_[at(child)] = kOpen;
        calls_.emplace_back(child, 0);
      }
    }
  }

  const std::vector<Edge>& edges_;
  NodeRows children_, parents_;
  std::vector<unsigned char> state_;
  std::vector<bool> back_edges_;  // whether each edge is one
  std::vector<std::pair<std::int32_t, std::size_t>> calls_;
};

}  // namespace

std::vector<std::int32_t> strong_components(const NodeRows& parents) {
  return StrongComponents(parents, parents.offsets.size() - 1).representatives();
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
  const BackEdgeSearch search(*this);
  Hierarchy out;
  out.names_ = names_;
  out.report_ = report_;
  std::string first;
  std::int64_t dropped = 0;
  for (std::size_t i = 0; i < edges_.size(); ++i) {
    const Edge& e = edges_[i];
    if (!search.back_edges()[i]) {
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
