// `extend`, `add` and `place`: compare a changed hierarchy with the embedding's, place new and
// relinked nodes among the fixed others, optionally refine, and publish the new state.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/goal.hpp"
#include "embed/grow/fixed_points.hpp"
#include "embed/grow/growing_table.hpp"
#include "embed/grow/insertion.hpp"
#include "embed/method.hpp"
#include "embed/query/point_table.hpp"
#include "embed/train/schedule.hpp"
#include "embed/train/training.hpp"
#include "embed/train/training_lock.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_graph.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

// the largest sample of the moving nodes, and likewise of all nodes
constexpr std::int64_t kMaxSampled = 2048;

// Adds an evenly spaced sample of at most kMaxSampled nodes.
void add_sample(const std::vector<std::int32_t>& nodes, std::set<std::int32_t>& chosen) {
  const std::int64_t step = (std::ssize(nodes) + kMaxSampled - 1) / kMaxSampled;
  for (std::int64_t i = 0; i < std::ssize(nodes); i += step) chosen.insert(nodes[at(i)]);
}

// The acceptance test of refinement: the average precision of a table on a fixed sample of nodes.
// `extend` discards a pass that lowers it.

/// Scores a table by what its embedding was trained for: the average precision of ancestors, of
/// parents, or of both with the goal "parent". A large hierarchy is scored on a fixed sample.
class Precision {
 public:
  /// `nodes` are those whose points are about to move.
  Precision(const Hierarchy& hierarchy, const NodeRows& links, const EmbeddingOptions& options,
            const std::vector<std::int32_t>& nodes)
      : flat_(options.manifold == "euclidean") {
    std::vector<std::int32_t> all(links.offsets.size() - 1);
    std::iota(all.begin(), all.end(), 0);
    std::set<std::int32_t> sample;
    add_sample(nodes, sample);
    add_sample(all, sample);
    const std::vector<std::int32_t> chosen(sample.begin(), sample.end());
    relations_.push_back(links_of(links, chosen));
    if (!puts_parents_first(options)) return;
    relations_.push_back(links_of(TrainingLinks("extend", hierarchy, false).links, chosen));
  }
  [[nodiscard]] double score(const EmbeddingTable& table) const {
    const PointTable points(table.narrow.to({}), table.wide, 1.0, flat_);
    double sum = 0.0;
    for (const NodeRows& links : relations_) {
      if (links.ids.empty()) continue;
      const std::vector<double> each = precisions_of(points, links);
      sum = std::accumulate(each.begin(), each.end(), sum);
    }
    return sum;
  }

 private:
  bool flat_;
  std::vector<NodeRows> relations_;
};

using Ids = std::vector<std::int64_t>;

constexpr std::int64_t kPassesOverOthers = 3;

void check_refinement(const ExtendOptions& options) {
  check_word("extend", "refine", options.refine, {"none", "near", "all"});
  check_count("extend", "epochs", options.epochs.value_or(1), 1);
  if (options.epochs && options.refine == "none") {
    fail(Errc::invalid_value, "extend",
         text("epochs: got ", *options.epochs, " without refinement, expected refine 'near' or ",
              "'all' beside them"));
  }
}

// Whether the loss uses all ancestors, or only parents.
bool uses_closure(std::string_view op, const EmbeddingOptions& options) {
  require(options.goal != "distances", Errc::unsupported, op,
          "an embedding with the goal 'distances' cannot grow: fit it to the new hierarchy");
  return options.closure;
}

NodeRows links_of(std::string_view op, const Hierarchy& hierarchy, bool closure) {
  return closure ? ancestors_of(op, hierarchy) : TrainingLinks(op, hierarchy, false).links;
}

// Builds the whole hierarchy when only the new edges are given.
Hierarchy with_new_edges(const EmbeddingState& former, const Hierarchy& more,
                         const ExtendOptions& options) {
  if (!former.hierarchy && options.refine != "none") {
    fail(
        Errc::invalid_value, "extend",
        text("refine: got '", options.refine, "' with new edges alone for an embedding that lacks ",
             "its hierarchy, expected 'none' (or extend it by the former hierarchy first: ",
             "--before)"));
  }
  return grow::with_edges("extend", former, more);
}

void check_new_name(std::string_view op, const EmbeddedNodes& nodes, const std::string& name) {
  require(!name.empty(), Errc::invalid_value, op, "the name is empty");
  (void)HierarchyBuilder(op).node(name);  // rejects invalid text
  const bool is_known = nodes.table->find(name) >= 0;
  const bool is_ascii = std::ranges::all_of(name, [](char c) { return (c & 0x80) == 0; });
  if (!is_known && is_ascii) return;
  const std::string whole = composed(name);
  const auto is_same = [&](const std::string& other) {
    return other == whole || (may_compose(other) && composed(other) == whole);
  };
  if (!is_known && std::ranges::none_of(nodes.names, is_same)) return;
  fail(Errc::invalid_value, op,
       text("name: got '", shown(name), "', which a node has",
            is_known ? "" : " in another Unicode form", ", expected a new one"));
}

// The nodes of both hierarchies whose ancestors (or, without `closure`, parents) have changed.
std::vector<std::int32_t> find_relinked_nodes(const Hierarchy& former, const NodeRows& are,
                                              const Ids& before, bool closure) {
  const NodeRows were = links_of("extend", former, closure);
  std::vector<std::int32_t> now(former.nodes().size(), -1);  // the new row of each former row
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (before[i] >= 0) now[at(before[i])] = static_cast<std::int32_t>(i);
  }
  std::vector<std::int32_t> out, a, b;
  for (std::int32_t node = 0; std::cmp_less(node, before.size()); ++node) {
    check_interrupt();
    if (before[at(node)] < 0) continue;
    a.clear();
    b.clear();
    for (const std::int32_t id : were.row(static_cast<std::int32_t>(before[at(node)]))) {
      if (now[at(id)] >= 0) a.push_back(now[at(id)]);
    }
    std::sort(a.begin(), a.end());
    for (const std::int32_t id : are.row(node)) {
      if (before[at(id)] >= 0) b.push_back(id);
    }
    if (a != b) out.push_back(node);
  }
  return out;
}

// The nodes, their parents, and the children of all these, in this order.
std::vector<std::int32_t> find_families(const Hierarchy& hierarchy,
                                        const std::vector<std::int32_t>& order,
                                        const std::vector<std::int32_t>& nodes) {
  std::vector<char> in(hierarchy.nodes().size(), 0);
  for (const std::int32_t node : nodes) in[at(node)] = 1;
  for (const Edge& e : hierarchy.edges()) {
    if (in[at(e.child)] == 1 && in[at(e.parent)] == 0) in[at(e.parent)] = 2;
  }
  for (const Edge& e : hierarchy.edges()) {
    const char above = in[at(e.parent)];
    if ((above == 1 || above == 2) && in[at(e.child)] == 0) in[at(e.child)] = 3;
  }
  std::vector<std::int32_t> out;
  for (const std::int32_t node : order) {
    if (in[at(node)] != 0) out.push_back(node);
  }
  return out;
}

// Tries to improve each node's point, and returns the nodes that moved.
std::vector<std::int32_t> improve(grow::GrowingTable& rows,
                                  const std::vector<std::int32_t>& nodes) {
  LongCall call("refine", std::ssize(nodes));
  std::vector<std::int32_t> moved;
  for (const std::int32_t node : nodes) {
    if (rows.improve(node)) moved.push_back(node);
    call.advance();
  }
  return moved;
}

// Refines the table, and returns the result of the last pass that improved its score. A pass can
// lower the score, because each move only estimates its effect on other nodes, and that estimate
// fails if most ranks are bad.
EmbeddingTable refine_table(grow::GrowingTable& rows, const std::vector<std::int32_t>& nodes,
                            std::int64_t passes, const Precision& precision) {
  EmbeddingTable best = rows.table();
  double most = precision.score(best);
  for (std::int64_t pass = 0; pass < passes && !improve(rows, nodes).empty(); ++pass) {
    EmbeddingTable next = rows.table();
    const double now = precision.score(next);
    if (now < most) break;
    most = now;
    best = std::move(next);
  }
  return best;
}

EmbeddingGrowth diff_states(const EmbeddingState& former, const EmbeddingState& now,
                            const Ids& before) {
  EmbeddingGrowth out;
  const PointTable were(former.table.narrow.to({}), former.table.wide, 1.0, false);
  const PointTable are(now.table.narrow.to({}), now.table.wide, 1.0, false);
  std::vector<char> stays(former.nodes->names.size(), 0);
  for (std::size_t i = 0; i < before.size(); ++i) {
    const std::string& name = now.nodes->names[i];
    if (before[i] < 0) {
      out.added.push_back(name);
      continue;
    }
    stays[at(before[i])] = 1;
    if (were.point(before[i]) != are.point(static_cast<std::int64_t>(i))) out.moved.push_back(name);
  }
  for (std::size_t i = 0; i < stays.size(); ++i) {
    if (stays[i] == 0) out.removed.push_back(former.nodes->names[i]);
  }
  return out;
}

// Reuses the former search index if the former rows are a prefix of the new table.
void reuse_index(const EmbeddingState& former, const Ids& before, EmbeddingState& next) {
  const auto count = std::ssize(former.nodes->names);
  if (std::ssize(before) < count) return;
  for (std::int64_t i = 0; i < count; ++i) {
    if (before[at(i)] != i) return;
  }
  if (std::ssize(before) == count) {
    next.tree = former.tree;
  } else {
    next.tree->follow(*former.tree, next.table);
  }
}

// Returns the names with one appended. They are shared with the grown hierarchy, if there is one.
std::shared_ptr<const EmbeddedNodes> with_name(const EmbeddedNodes& nodes, const std::string& name,
                                               const Hierarchy* grown) {
  if (grown != nullptr) {
    return std::make_shared<EmbeddedNodes>(nodes, HierarchyBuilder::names_of(*grown));
  }
  const auto all = std::make_shared<NameTable>(*nodes.table);
  all->add(name);
  return std::make_shared<EmbeddedNodes>(nodes, all);
}

// Builds the links when there is no hierarchy: only the last node is linked, to these parents and
// children.
NodeRows direct_links(std::int64_t nodes, const Ids& parents, const Ids& children) {
  NodeRows out{Ids(at(nodes) + 1, 0), {}};
  for (const std::int64_t c : children) out.offsets[at(c) + 1] = 1;
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  out.ids.assign(children.size(), static_cast<std::int32_t>(nodes - 1));
  out.ids.insert(out.ids.end(), parents.begin(), parents.end());
  out.offsets.back() = std::ssize(out.ids);
  return out;
}

Ids rows_of(const EmbeddingState& state, List<std::string> names) {
  std::set<std::int64_t> rows;
  for (const std::string& name : names) rows.insert(state.index(name));
  return {rows.begin(), rows.end()};
}

// Rejects a new node if one of its (sorted) children is an ancestor of one of its parents.
void check_no_cycle(std::string_view op, const Hierarchy& hierarchy, const Ids& parents,
                    const Ids& children) {
  if (children.empty()) return;
  const NodeGraph& graph = graph_of(hierarchy);
  for (const std::int64_t parent : parents) {
    for (const std::int32_t node : graph.reach(graph.parents, static_cast<std::int32_t>(parent))) {
      if (!std::ranges::binary_search(children, std::int64_t{node})) continue;
      fail(Errc::invalid_value, op,
           text("children: got '", shown(hierarchy.nodes()[at(node)]),
                "', an ancestor of the parent '", shown(hierarchy.nodes()[at(parent)]),
                "', expected no cycle (leave out one of the two)"));
    }
  }
}

// A node that is being added, with its links.
struct NewNode {
  Ids parents, children;
  // The hierarchy including the new node; null if the embedding has none.
  std::shared_ptr<const Hierarchy> hierarchy;
  NodeRows links;

  NewNode(std::string_view op, const EmbeddingState& now, const std::string& name,
          List<std::string> above, List<std::string> below, bool closure)
      : parents(rows_of(now, above)), children(rows_of(now, below)) {
    Ids both;
    std::ranges::set_intersection(parents, children, std::back_inserter(both));
    if (!both.empty()) {
      fail(Errc::invalid_value, op,
           text("children: got '", shown(now.nodes->names[at(both.front())]),
                "', which is among the parents, expected others"));
    }
    if (now.hierarchy == nullptr) {
      links = direct_links(std::ssize(now.nodes->names) + 1, parents, children);
      return;
    }
    if (closure) check_no_cycle(op, *now.hierarchy, parents, children);
    hierarchy = std::make_shared<const Hierarchy>(
        grow::with_node(op, *now.hierarchy, name, parents, children));
    links = links_of(op, *hierarchy, closure);
  }

  // Places the node. Returns a state without names, whose last row is its point.
  [[nodiscard]] EmbeddingState placed(const EmbeddingState& now,
                                      const EmbeddingOptions& options) const {
    Ids before(links.offsets.size() - 1);
    std::iota(before.begin(), before.end(), 0);
    const auto node = static_cast<std::int32_t>(std::exchange(before.back(), -1));
    EmbeddingState out{nullptr, {}, now.epochs_done};
    out.by_tiles = now.by_tiles;
    out.epochs_planned = now.epochs_planned;
    out.hierarchy = hierarchy;
    if (now.inexact_nodes) {
      construct::grow_constructed(now, before, {links, hierarchy == nullptr, {&node, 1}}, options,
                                  out);
      return out;
    }
    grow::GrowingTable rows(now.table, before, links, options);
    rows.place(node);
    out.table = rows.table();
    return out;
  }
};

// Returns the ancestor counts after growth. Without a hierarchy, new nodes come after the former
// ones and have no count.
AncestorCounts counts_after(const EmbeddingState& former, const EmbeddingState& next,
                            const EmbeddingOptions& options) {
  if (next.inexact_nodes == 0) return nullptr;
  if (!next.hierarchy || (!former.counts && !next.inexact_nodes)) return former.counts;
  return ancestor_counts(options, rows_of_parents(*next.hierarchy));
}

void warn_if_inexact(std::string_view op, const EmbeddingState& former,
                     const EmbeddingState& next) {
  const std::int64_t more = next.inexact_nodes.value_or(0) - former.inexact_nodes.value_or(0);
  if (more <= 0) return;
  warn_model(
      text('[', op, "] up to ", more,
           " more nodes are not exact: a new node has no exact position while the old points stay "
           "(extend with refine 'all' constructs all points again)"));
}

// A changed hierarchy, and its nodes that need new points.
struct Extension {
  const EmbeddingState& former;
  const Hierarchy& whole;
  const EmbeddingOptions& model;
  const ExtendOptions& options;
  NodeRows links = links_of("extend", whole, model.closure);
  std::vector<std::int32_t> order = training_order("extend", whole, model.closure);

  [[nodiscard]] std::vector<std::int32_t> nodes_without_point(const Ids& retained) const {
    std::vector<std::int32_t> out;
    std::ranges::copy_if(order, std::back_inserter(out),
                         [&](std::int32_t node) { return retained[at(node)] < 0; });
    return out;
  }

  void place_by_ranks(const Ids& retained, EmbeddingState& next) const {
    const std::vector<std::int32_t> new_nodes = nodes_without_point(retained);
    LongCall call("extend", std::ssize(new_nodes));
    grow::GrowingTable rows(former.table, retained, links, model);
    for (const std::int32_t node : new_nodes) {
      rows.place(node);
      call.advance();
    }
    // New nodes are improved once their descendants are placed. Only those that moved get a second
    // pass.
    const std::vector<std::int32_t> moved = improve(rows, new_nodes);
    if (!moved.empty()) (void)improve(rows, moved);
    if (options.refine == "none") {
      next.table = rows.table();
      return;
    }
    const auto nodes = options.refine == "all" ? order : find_families(whole, order, new_nodes);
    if (puts_parents_first(model)) rows.set_parents(rows_of_parents(whole));
    next.table = refine_table(rows, nodes, options.epochs.value_or(kPassesOverOthers),
                              Precision(whole, links, model, nodes));
  }

  // Marks more nodes for placement: a leaf that gets children needs a larger cap, and the
  // descendants of a new node must move into that node's cap.
  void release_neighbours(Ids& retained) const {
    const NodeRows below = transpose(links);
    const auto is_new = [&](std::int32_t node) { return retained[at(node)] < 0; };
    for (const std::int32_t node : order) {
      const bool was_leaf = below.size(node) > 0 && std::ranges::all_of(below.row(node), is_new);
      if (was_leaf || std::ranges::any_of(links.row(node), is_new)) retained[at(node)] = -1;
    }
  }

  void place_in_caps(Ids retained, EmbeddingState& next) const {
    if (options.epochs) warn_usage("[extend] epochs is ignored with a constructed embedding");
    if (options.refine == "all") {
      EmbeddingOptions again = model;
      again.method = EmbeddingMethod::construct;
      next = state_of(construct_by_method("extend", whole, again), whole, again);
      return;
    }
    if (options.refine == "near") release_neighbours(retained);
    const std::vector<std::int32_t> new_nodes = nodes_without_point(retained);
    const LongCall call("extend", std::ssize(new_nodes));
    const bool is_partial = options.add && !former.hierarchy;
    construct::grow_constructed(former, retained, {links, is_partial, new_nodes}, model, next);
  }
};

}  // namespace

std::string to_text(const EmbeddingGrowth& g) {
  return text("EmbeddingGrowth(added=", g.added.size(), ", removed=", g.removed.size(),
              ", moved=", g.moved.size(), ")");
}

EmbeddingGrowth HierarchyEmbedding::extend(const Hierarchy& hierarchy,
                                           const ExtendOptions& options) {
  constexpr const char* kOp = "extend";
  check_refinement(options);
  const TrainingLock lock(current_.in_training, kOp);
  const NoGrad guard;
  const ScopedThreadCount threads(options_.threads);
  const State former = finite(kOp);
  require(hierarchy.size() > 0, Errc::empty_input, kOp, "the hierarchy has no nodes");
  std::optional<Hierarchy> joined;
  if (options.add) joined = with_new_edges(*former, hierarchy, options);
  const Hierarchy& whole = joined ? *joined : hierarchy;
  const Ids before =
      grow::former_rows(*former->nodes, whole, options.add ? nullptr : former->hierarchy.get());
  const bool closure = uses_closure(kOp, options_);
  const Extension extension{*former, whole, options_, options};
  Ids retained = before;
  if (former->hierarchy) {
    for (const std::int32_t node :
         find_relinked_nodes(*former->hierarchy, extension.links, before, closure)) {
      retained[at(node)] = -1;
    }
  }
  EmbeddingState next{std::make_shared<const EmbeddedNodes>(whole), {}, former->epochs_done};
  next.by_tiles = former->by_tiles;
  next.epochs_planned = former->epochs_planned;
  former->inexact_nodes ? extension.place_in_caps(std::move(retained), next)
                        : extension.place_by_ranks(retained, next);
  if (*next.nodes == *former->nodes) next.nodes = former->nodes;
  // Do not store the new edges alone, since they are not the whole hierarchy.
  if (!options.add || former->hierarchy) next.hierarchy = std::make_shared<const Hierarchy>(whole);
  next.counts = counts_after(*former, next, options_);
  check_finite(kOp, next);
  if (options.refine != "all") warn_if_inexact(kOp, *former, next);
  EmbeddingGrowth out = diff_states(*former, next, before);
  if (out.moved.empty()) reuse_index(*former, before, next);
  current_.set(std::make_shared<const EmbeddingState>(std::move(next)));
  return out;
}

std::int64_t HierarchyEmbedding::add(const std::string& name, List<std::string> parents,
                                     List<std::string> children) {
  constexpr const char* kOp = "add";
  const TrainingLock lock(current_.in_training, kOp);
  const NoGrad guard;
  const State former = finite(kOp);
  check_new_name(kOp, *former->nodes, name);
  const NewNode new_node(kOp, *former, name, parents, children, uses_closure(kOp, options_));
  EmbeddingState next = new_node.placed(*former, options_);
  warn_if_inexact(kOp, *former, next);
  next.nodes = with_name(*former->nodes, name, new_node.hierarchy.get());
  next.counts = counts_after(*former, next, options_);
  check_finite(kOp, next);
  next.tree->follow(*former->tree, next.table);
  current_.set(std::make_shared<const EmbeddingState>(std::move(next)));
  return std::ssize(former->nodes->names);
}

Tensor HierarchyEmbedding::place(List<std::string> parents, List<std::string> children) const {
  const NoGrad guard;
  const State now = finite("place");
  std::string name = "(the new node)";
  while (now->nodes->find(name) >= 0) name += ' ';
  const NewNode new_node("place", *now, name, parents, children, uses_closure("place", options_));
  const Tensor table = new_node.placed(*now, options_).table.narrow;
  return vectors_of(table.row(table.rows() - 1));
}

}  // namespace spiraltorch
