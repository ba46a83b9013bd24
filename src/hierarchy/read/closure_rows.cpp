// Closure tables, which list each node with all its ancestors: reads their direct edges, and
// recognises a closure among edges that were read as direct ones.
#include <algorithm>
#include <utility>

#include "base/index.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::read {
namespace {

NodeRows parent_rows(const HierarchyBuilder& builder) {
  return rows_by(builder.names().size(), builder.edges(), &Edge::child, &Edge::parent);
}

}  // namespace

// Matches a closure table. Only edges that others imply are dropped, so a table of direct edges
// with these titles loses none.
Match match_closure(const Evidence& e) {
  const auto titled = [&e](const char* word) {
    return e.select_columns(
        [&](std::size_t c) { return e.words[c].has(word) && e.words[c].kind != NameKind::label; });
  };
  const Columns above = titled("ancestor"), below = titled("descendant");
  if (above.size() != 1 || below.size() != 1 || above == below || e.options.reverse) return {};
  const auto is_other_parent = [&](std::size_t c) { return !e.words[c].has("ancestor"); };
  if (std::ranges::any_of(e.parents, is_other_parent)) return {};
  if (e.any_column([&](std::size_t c) {
        return e.words[c].role == Role::relation || e.words[c].role == Role::weight;
      }))
    return {};
  TableLayout out = labelled_pair_layout(e, {below[0], above[0]});
  out.is_closure = true;
  out.depth = find_distance_column(e, {below[0], above[0]});
  return out;
}

std::optional<std::size_t> find_distance_column(const Evidence& e, const Link& link) {
  constexpr std::string_view kTitles =
      "depth distance level levels length pathlength generations hops steps minlevelsofseparation";
  for (const std::size_t c : e.usable) {
    const bool is_other = e.any_row([&](std::size_t r) {
      return (e.value(r, c) == "0") != (e.value(r, link.child) == e.value(r, link.parent));
    });
    if (io::is_listed(kTitles, e.words[c].word) && e[c].whole && !is_other) return c;
  }
  return {};
}

void keep_direct_edges(HierarchyBuilder& builder) {
  const NodeRows parents = parent_rows(builder);
  std::vector<Edge> stated;  // the edges whose stated distance is 1
  for (const Edge& e : builder.edges()) {
    if (e.weight >= 1) stated.push_back({e.child, e.parent});
  }
  const NodeRows stated_parents =
      rows_by(builder.names().size(), stated, &Edge::child, &Edge::parent);

  std::vector<Edge> direct;
  std::vector<std::int32_t> implied_for(at(builder.names().size()), -1), implied;
  for (std::int32_t node = 0; node < builder.names().size(); ++node) {
    check_interrupt();
    const auto is_implied = [&](std::int32_t above) { return implied_for[at(above)] == node; };
    if (stated_parents.size(node) == parents.size(node)) continue;

    // The depth column may hold levels rather than distances, so check that the edges of distance 1
    // reach all ancestors.
    implied.clear();
    append_ancestors(stated_parents, node, implied_for, implied);
    if (std::ranges::all_of(parents.row(node), is_implied)) continue;

    // Otherwise an ancestor is indirect if a deeper ancestor has it too.
    for (const std::int32_t near : parents.row(node)) {
      if (parents.size(near) >= parents.size(node)) continue;
      for (const std::int32_t far : parents.row(near)) {
        if (parents.size(far) < parents.size(near)) implied_for[at(far)] = node;
      }
    }
    for (const std::int32_t parent : parents.row(node)) {
      if (!is_implied(parent)) direct.push_back({node, parent});
    }
  }
  direct.insert(direct.end(), stated.begin(), stated.end());

  builder.add_skipped("indirect ancestors", std::ssize(builder.edges()) - std::ssize(direct));
  builder.replace_edges(std::move(direct));
}

bool is_transitive_closure(const HierarchyBuilder& builder, std::int64_t fewest) {
  constexpr std::int64_t kMostSteps = 1'000'000;  // enough steps to decide
  std::vector<bool> has_parent(at(builder.names().size()), false);
  for (const Edge& e : builder.edges()) has_parent[at(e.child)] = true;
  if (std::ranges::count(has_parent, true) == std::ssize(builder.edges())) return false;

  const NodeRows parents = parent_rows(builder);
  std::vector<std::int32_t> parent_of(has_parent.size(), -1);
  std::int64_t steps = 0;
  for (std::int32_t node = 0; node < builder.names().size() && steps < kMostSteps; ++node) {
    for (const std::int32_t parent : parents.row(node)) parent_of[at(parent)] = node;
    for (const std::int32_t parent : parents.row(node)) {
      for (const std::int32_t above : parents.row(parent)) {
        if (parent_of[at(above)] != node) return false;
        ++steps;
      }
    }
  }
  return steps >= fewest;
}

}  // namespace spiraltorch::read
