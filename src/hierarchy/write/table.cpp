// `Hierarchy::table`: the rows of each layout, for files and data frames alike.
#include <algorithm>
#include <deque>
#include <numeric>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/write/formats.hpp"
#include "hierarchy/write/notes.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch {
namespace write {
namespace {

using Row = ResultTable::Row;
using Visitor = ResultTable::Visitor;
constexpr auto kInteger = ResultTable::Type::integer, kBoolean = ResultTable::Type::boolean;

std::vector<std::string> cells_of(const NodeNotes& notes, std::int32_t node) {
  std::vector<std::string> out;
  for (const auto& [key, texts] : notes) out.push_back(texts.contains(node) ? texts.at(node) : "");
  for (std::string& cell : out) std::ranges::replace(cell, '\t', ' ');  // A tab would end a cell.
  return out;
}

// A row for each node, with '|' between its parents.
ResultTable concept_table(const Hierarchy& h) {
  NodeNotes notes = concept_columns_of(h);
  ResultTable out{{{"id"}, {"parent"}}};
  for (const auto& [key, texts] : notes) out.columns.push_back({key});
  out.for_each_row = [h, notes = std::move(notes)](const Visitor& visit) {
    for (std::int32_t node = 0; node < h.size(); ++node) {
      check_interrupt();
      const std::string parents = join(names_at(h, graph_of(h).parents.row(node)), "|");
      const std::vector<std::string> cells = cells_of(notes, node);
      Row row{h.nodes()[at(node)], parents};
      row.insert(row.end(), cells.begin(), cells.end());
      visit(row);
    }
  };
  return out;
}

// A row for each edge and each root. Columns besides id and parent appear only if needed.
ResultTable edge_table(const Hierarchy& h) {
  constexpr std::int32_t kNone = -1;
  std::vector<Edge> edges = h.edges();
  for (const std::int32_t root : h.indices(h.roots())) edges.push_back({root, kNone});
  // Put a row with a label first, and leave a label empty if it equals the name. Both help readers
  // to detect the label column.
  const auto labelled = std::ranges::find_if(
      edges, [&h](const Edge& e) { return h.label(e.child) != h.nodes()[at(e.child)]; });
  const bool has_labels = labelled != edges.end(), has_weights = is_weighted(h);
  if (has_labels) std::rotate(edges.begin(), labelled, labelled + 1);
  NodeNotes notes = notes_of(h);
  ResultTable out{{{"id"}, {"parent"}}};
  if (has_labels) out.columns.insert(out.columns.begin() + 1, {"label"});
  if (has_weights) out.columns.push_back({"weight", ResultTable::Type::number});
  for (const auto& [key, texts] : notes) out.columns.push_back({key});
  out.for_each_row = [=, edges = std::move(edges), notes = std::move(notes)](const Visitor& visit) {
    Row row;
    for (const auto& [child, parent, weight] : edges) {
      check_interrupt();
      const std::string_view name = h.nodes()[at(child)], label = h.label(child);
      row = {name, parent == kNone ? std::string_view() : h.nodes()[at(parent)]};
      if (has_labels) row.emplace(row.begin() + 1, label == name ? std::string_view() : label);
      if (has_weights) row.emplace_back(weight);
      const std::vector<std::string> lists = cells_of(notes, child);
      row.insert(row.end(), lists.begin(), lists.end());
      visit(row);
    }
  };
  return out;
}

void check_table_size(double size, std::string_view what) {
  if (size <= static_cast<double>(kMostPairs)) return;
  fail(Errc::out_of_memory, "table",
       text("the table would have more than ", kMostPairs, " ", what,
            ": use the layout 'edges', or a subtree"));
}

// The paths from the roots to all nodes.
struct RootPaths {
  RootPaths(const Hierarchy& given, bool joined)
      : h(given), are_joined(joined), children(rows_of_children(h)) {
    const NodeRows parents = rows_of_parents(h);
    const NodeIds order = topological_order("table", h, parents);
    for (const std::int64_t depth : longest_paths(order, parents))
      levels = std::max(levels, at(depth) + 1);
    std::vector<double> counts(order.size());  // the number of paths to each node
    double rows = 0;
    for (const std::int32_t node : order) {
      if (parents.size(node) == 0) roots.push_back(node);
      counts[at(node)] = parents.size(node) == 0 ? 1 : 0;
      for (const std::int32_t parent : parents.row(node)) counts[at(node)] += counts[at(parent)];
      rows += counts[at(node)];
    }
    check_table_size(rows * static_cast<double>(levels), "cells (paths times levels)");
    // Put isolated nodes last, since readers detect the layout from the first rows.
    std::stable_partition(roots.begin(), roots.end(),
                          [&](auto root) { return children.size(root) > 0; });
    steps.resize(order.size());
    for (std::int32_t node = 0; node < h.size(); ++node) set_step(node, short_label(h, node));
    if (!h.has_labels() && !has_other_steps) return;  // names are unique
    std::vector<std::size_t> hashes(steps.size());
    std::ranges::transform(steps, hashes.begin(), [](std::string_view step) {
      return std::hash<std::string_view>()(may_compose(step) ? composed(step) : step);
    });
    distinguish(roots, hashes);
    for (std::int32_t node = 0; node < h.size(); ++node) distinguish(children.row(node), hashes);
  }

  // In a joined path, a label's '>' must not look like a separator.
  void set_step(std::int32_t node, std::string_view step) {
    if (are_joined && (step.ends_with('>') || step.find("> ") != step.npos)) {
      std::string& own = other_steps.emplace_back(step);
      for (auto i = own.find('>'); i != own.npos; i = own.find('>', i)) own.replace(i, 1, "›");
      step = own;
    }
    steps[at(node)] = step;
    has_other_steps = has_other_steps || step.data() != h.label(node).data();
  }

  // Appends the id to each sibling whose label is not unique, so that a path identifies one node.
  void distinguish(std::span<const std::int32_t> siblings, const std::vector<std::size_t>& hashes) {
    if (siblings.size() < 2) return;
    std::vector<std::pair<std::size_t, std::int32_t>> sorted;
    sorted.reserve(siblings.size());
    for (const std::int32_t node : siblings) sorted.emplace_back(hashes[at(node)], node);
    std::ranges::sort(sorted);
    const auto is_repeated = [&](std::size_t i) {
      return i > 0 && i < sorted.size() && sorted[i - 1].first == sorted[i].first;
    };
    if (std::ranges::adjacent_find(sorted, {}, [](auto s) { return s.first; }) == sorted.end())
      return;
    std::unordered_set<std::string_view> new_steps;
    const auto add_id = [&](std::int32_t node) {
      set_step(node, other_steps.emplace_back(
                         text(short_label(h, node), " (", h.nodes()[at(node)], ')')));
      new_steps.insert(steps[at(node)]);
    };
    NodeIds unique;
    for (std::size_t i = 0; i < sorted.size(); ++i) {
      is_repeated(i) || is_repeated(i + 1) ? add_id(sorted[i].second)
                                           : unique.push_back(sorted[i].second);
    }

    // A step with an appended id may collide with a longer label, so process short labels first.
    std::ranges::sort(unique, {}, [this](std::int32_t node) { return steps[at(node)].size(); });
    for (const std::int32_t node : unique) {
      if (new_steps.contains(steps[at(node)])) add_id(node);
    }
  }

  Hierarchy h;
  bool are_joined;
  NodeRows children;
  NodeIds roots;
  std::size_t levels = 0;
  std::vector<std::string_view> steps;  ///< each node's text in a path
  std::deque<std::string> other_steps;  ///< owns the steps that differ from labels
  bool has_other_steps = false;         ///< whether a step differs from its node's label
};

// Visits the paths in depth-first order.
void visit_paths(const RootPaths& paths, const Visitor& visit) {
  const std::vector<std::string>& names = paths.h.nodes();
  Row steps, row;
  std::string joined;
  const auto enter = [&](std::int32_t node, bool) {
    check_interrupt();
    // Prefetch the children, which are scattered in memory.
    for (const std::int32_t child : paths.children.row(node)) {
      __builtin_prefetch(&names[at(child)]);
      __builtin_prefetch(&paths.children.offsets[at(child)]);
      __builtin_prefetch(paths.steps[at(child)].data());
    }
    steps.emplace_back(paths.steps[at(node)]);
    row.assign(1, names[at(node)]);
    if (paths.has_other_steps) row.emplace_back(paths.h.label(node));
    if (paths.are_joined) {
      joined.clear();
      for (const auto& step : steps)
        joined.append(joined.empty() ? "" : " > ") += std::get<0>(step);
      row.emplace_back(joined);
    } else {
      row.insert(row.end(), steps.begin(), steps.end());
      row.resize(row.size() + paths.levels - steps.size());
      row.insert(row.end(), {std::int64_t{std::ssize(steps) - 1}, paths.children.size(node) == 0});
    }
    visit(row);
  };
  for (const std::int32_t root : paths.roots)
    walk_tree(paths.children, root, enter, [&steps](std::int32_t) { steps.pop_back(); });
}

// The layout "levels" or, if `are_joined`, "paths".
ResultTable path_table(const Hierarchy& h, bool are_joined) {
  const auto paths = std::make_shared<const RootPaths>(h, are_joined);
  ResultTable out{{{"id"}}, [paths](const Visitor& visit) { visit_paths(*paths, visit); }};
  if (paths->has_other_steps) out.columns.push_back({"label"});
  if (are_joined) {
    out.columns.push_back({"path"});
  } else {
    for (std::size_t i = 1; i <= paths->levels; ++i) out.columns.push_back({text("level_", i)});
    out.columns.insert(out.columns.end(), {{"depth", kInteger}, {"is_leaf", kBoolean}});
  }
  return out;
}

// Calls `visit(ancestor, node, shortest distance)`, by a breadth-first search from each node.
template <class Visit>
void for_each_ancestor(const NodeRows& parents, Visit visit) {
  NodeIds reached_from(parents.offsets.size() - 1, -1);
  std::vector<std::pair<std::int32_t, std::int64_t>> queue;
  for (std::int32_t node = 0; node < std::ssize(reached_from); ++node) {
    check_interrupt();
    queue = {{node, 0}};
    for (std::size_t i = 0; i < queue.size(); ++i) {
      const auto [ancestor, distance] = queue[i];
      visit(ancestor, node, distance);
      for (const std::int32_t next : parents.row(ancestor)) {
        if (std::exchange(reached_from[at(next)], node) != node)
          queue.emplace_back(next, distance + 1);
      }
    }
  }
}

ResultTable closure_table(const Hierarchy& h) {
  const NodeRows parents = rows_of_parents(h);
  // The longest paths give a lower bound on the number of rows, which is exact for trees.
  const auto depths = longest_paths(topological_order("table", h, parents), parents);
  check_table_size(std::accumulate(depths.begin(), depths.end(), static_cast<double>(h.size())),
                   "rows");
  if (std::ssize(h.edges()) + std::ranges::count(depths, 0) > h.size())
    for_each_ancestor(parents, [rows = 0.0](auto...) mutable { check_table_size(++rows, "rows"); });
  ResultTable out{{{"ancestor"}, {"descendant"}, {"distance", kInteger}}};
  out.for_each_row = [h, parents](const Visitor& visit) {
    const std::vector<std::string>& names = h.nodes();
    Row row(3);
    for_each_ancestor(parents, [&](std::int32_t above, std::int32_t node, std::int64_t distance) {
      row[0] = names[at(above)];
      row[1] = names[at(node)];
      row[2] = distance;
      visit(row);
    });
  };
  return out;
}

}  // namespace

void check_layout(std::string_view layout) {
  if (io::is_listed("edges levels paths closure concepts", layout)) return;
  fail(Errc::invalid_value, "table",
       text("layout: got '", shown(layout),
            "', expected edges, levels, paths, closure or concepts"));
}

}  // namespace write

ResultTable Hierarchy::table(std::string_view layout) const {
  write::check_layout(layout);
  if (layout == "edges") return write::edge_table(*this);
  if (layout == "concepts") return write::concept_table(*this);
  return layout == "closure" ? write::closure_table(*this)
                             : write::path_table(*this, layout == "paths");
}

}  // namespace spiraltorch
