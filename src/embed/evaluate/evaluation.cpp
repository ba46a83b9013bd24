#include "embed/evaluate/evaluation.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <utility>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "embed/device_copy.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/cycles.hpp"
#include "runtime/peers.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/runtime/kernel.hpp"

// Evaluates reconstruction and link prediction: a kernel computes the ranks, and the metrics are
// derived from them.
namespace spiraltorch {
namespace {

// Maps the rows of a hierarchy's nodes to the given ids, and sorts them.
NodeRows renamed(const NodeRows& rows, const std::vector<std::int64_t>& ids, std::int64_t nodes) {
  const auto id = [&](std::int32_t i) { return ids[static_cast<std::size_t>(i)]; };
  NodeRows out{std::vector<std::int64_t>(static_cast<std::size_t>(nodes) + 1, 0),
               std::vector<std::int32_t>(rows.ids.size())};
  const auto count = static_cast<std::int32_t>(ids.size());
  for (std::int32_t i = 0; i < count; ++i) {
    out.offsets[static_cast<std::size_t>(id(i)) + 1] = rows.size(i);
  }
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  for (std::int32_t i = 0; i < count; ++i) {
    check_interrupt();
    const auto row = rows.row(i);
    const auto to = out.ids.begin() + out.offsets[static_cast<std::size_t>(id(i))];
    std::ranges::transform(row, to,
                           [&](std::int32_t k) { return static_cast<std::int32_t>(id(k)); });
    std::sort(to, to + std::ssize(row));
  }
  return out;
}

// Ranks each node's linked nodes, leaving its `known` nodes out of the ranking. The kernel reads
// both lists from one array, with their offsets as two rows.
NodeRanks rank(const KernelOperand& table, NodeRows links, const NodeRows* known,
               std::vector<std::int64_t> depths) {
  const DeviceId device = table.buffer->device();
  const auto nodes = static_cast<std::size_t>(table.rows);
  std::vector<std::int64_t> offsets = links.offsets;
  std::vector<std::int32_t> linked = links.ids;
  if (known != nullptr) {
    for (const std::int64_t o : known->offsets) offsets.push_back(o + std::ssize(links.ids));
    linked.insert(linked.end(), known->ids.begin(), known->ids.end());
  }
  const auto offsets_there = to_buffer(device, offsets);
  const auto linked_there = to_buffer(device, linked);
  const auto sums = Buffer::allocate(device, nodes * sizeof(std::int64_t));
  const auto precisions = Buffer::allocate(device, nodes * sizeof(double));
  const Shape line{1, table.rows};
  const Shape offset_rows{known == nullptr ? 1 : 2, table.rows + 1};
  const std::array in{table, operand(*offsets_there, offset_rows, ElementType::i64),
                      operand(*linked_there, {1, std::ssize(linked)}, ElementType::i32)};
  const std::array out{operand(*sums, line, ElementType::i64),
                       operand(*precisions, line, ElementType::f64)};
  launch(OpId::embed_ranks, {.in = in, .out = out, .scalars = {}, .ints = {}});
  NodeRanks ranked{.links = std::move(links),
                   .sums = std::vector<std::int64_t>(nodes),
                   .precisions = std::vector<double>(nodes),
                   .depths = std::move(depths)};
  download(*sums, 0, ranked.sums.data(), nodes * sizeof(std::int64_t));
  download(*precisions, 0, ranked.precisions.data(), nodes * sizeof(double));
  return ranked;
}

// Like `rank`, but divides the nodes among the peers in round-robin order.
NodeRanks rank_among(const Peers& peers, const KernelOperand& table, NodeRows links,
                     std::vector<std::int64_t> depths) {
  const std::vector<std::int32_t> nodes = linked_nodes(links);
  std::vector<std::int32_t> own;
  for (std::int64_t i = peers.rank; i < std::ssize(nodes); i += peers.count)
    own.push_back(nodes[static_cast<std::size_t>(i)]);
  NodeRanks out = rank(table, links_of(links, own), nullptr, std::move(depths));
  Packet found;
  for (const std::int32_t node : own) {
    found.put(out.sums[static_cast<std::size_t>(node)]);
    found.put(out.precisions[static_cast<std::size_t>(node)]);
  }
  Packets all = peers.gather(found);
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    out.sums[static_cast<std::size_t>(nodes[i])] = all[i % all.size()].take<std::int64_t>();
    out.precisions[static_cast<std::size_t>(nodes[i])] = all[i % all.size()].take<double>();
  }
  out.links = std::move(links);
  return out;
}

// Returns the length of the longest path from a root to each node, along the links of `a` and `b`.
// A node in or below a cycle is never reached and gets -1.
std::vector<std::int64_t> depths_along(const NodeRows& a, const NodeRows& b) {
  NodeRows parents{{0}, {}};
  for (std::int32_t node = 0; node + 1 < std::ssize(a.offsets); ++node) {
    for (const auto row : {a.row(node), b.row(node)})
      parents.ids.insert(parents.ids.end(), row.begin(), row.end());
    parents.offsets.push_back(std::ssize(parents.ids));
  }
  const std::vector<std::int32_t> order = placed_order(parents, transpose(parents));
  const std::vector<std::int64_t> longest = longest_paths(order, parents);
  std::vector<std::int64_t> depths(longest.size(), -1);
  for (const std::int32_t node : order) depths[at(node)] = longest[at(node)];
  return depths;
}

EmbeddingEvaluation evaluated(const PointTable& places, const EmbeddedNodes& nodes,
                              const Hierarchy& hierarchy, std::optional<std::int64_t> sample,
                              std::uint64_t seed, Ranked ranked) {
  const std::vector<std::int64_t> rows = rows_in(nodes, hierarchy);
  if (shares_rows(rows)) {
    return evaluated(places, nodes, joined_by(hierarchy, rows, nodes.names), sample, seed, ranked);
  }
  return rank_ancestors("evaluate", places, hierarchy, rows, sample, seed, ranked).figures();
}

// Refuses test edges that were trained on, since their scores do not measure prediction.
void check_leakage(const EmbeddedNodes& nodes, const Hierarchy& fitted, const Hierarchy& test) {
  const std::vector<std::int64_t> fitted_rows = rows_in(nodes, fitted);
  const std::vector<std::int64_t> test_rows = rows_in(nodes, test);
  std::vector<std::pair<std::int64_t, std::int64_t>> seen;
  seen.reserve(fitted.edges().size());
  for (const Edge& edge : fitted.edges())
    seen.emplace_back(fitted_rows[at(edge.child)], fitted_rows[at(edge.parent)]);
  std::ranges::sort(seen);

  const auto leaked = std::ranges::count_if(test.edges(), [&](const Edge& edge) {
    return std::ranges::binary_search(
        seen, std::pair(test_rows[at(edge.child)], test_rows[at(edge.parent)]));
  });
  if (leaked == 0) return;
  fail(Errc::invalid_value, "evaluate_links",
       text("the embedding was fitted to ", leaked, " of the ", test.edges().size(),
            " edges of test, so its scores would be too good: fit it to train alone"));
}

// Held-out edges that do not follow from the known ones by transitivity.
struct NewLinks {
  NodeRows links;
  NodeRows known_ancestors;  // only of the nodes that have such an edge
};

NewLinks find_new_links(const NodeRows& known, const NodeRows& held_out) {
  NewLinks out{{{0}, {}}, {{0}, {}}};
  auto& [links, ancestors] = out;
  std::vector<std::int32_t> reached_from(known.offsets.size() - 1, -1);
  for (std::int32_t node = 0; node < std::ssize(reached_from); ++node) {
    if (held_out.size(node) > 0) append_ancestors(known, node, reached_from, ancestors.ids);
    for (const std::int32_t parent : held_out.row(node)) {
      if (reached_from[at(parent)] != node) links.ids.push_back(parent);
    }

    if (std::ssize(links.ids) == links.offsets.back()) {
      ancestors.ids.resize(at(ancestors.offsets.back()));
    }
    std::sort(ancestors.ids.begin() + ancestors.offsets.back(), ancestors.ids.end());
    links.offsets.push_back(std::ssize(links.ids));
    ancestors.offsets.push_back(std::ssize(ancestors.ids));
  }
  return out;
}

EmbeddingEvaluation links_evaluated(const PointTable& places, const EmbeddedNodes& nodes,
                                    const Hierarchy& train, const Hierarchy& test) {
  const std::vector<std::string>& names = nodes.names;
  const std::vector<std::int64_t> train_rows = rows_in(nodes, train),
                                  test_rows = rows_in(nodes, test);
  if (shares_rows(train_rows) || shares_rows(test_rows)) {
    return links_evaluated(places, nodes, joined_by(train, train_rows, names),
                           joined_by(test, test_rows, names));
  }
  const NodeRows known = renamed(rows_of_parents(train), train_rows, std::ssize(names));
  NodeRows held_out = renamed(rows_of_parents(test), test_rows, std::ssize(names));
  for (std::int32_t u = 0; u < std::ssize(names); ++u) {
    check_interrupt();
    for (const std::int32_t parent : held_out.row(u)) {
      if (!std::ranges::binary_search(known.row(u), parent)) continue;
      fail(Errc::invalid_value, "evaluate_links",
           text("test: got the edge '", names[at(u)], "', '", names[at(parent)],
                "', which train has as well, expected held-out edges"));
    }
  }
  std::vector<std::int64_t> depths = depths_along(known, held_out);
  for (std::size_t u = 0; u < depths.size(); ++u) {
    if (depths[u] >= 0) continue;
    fail(Errc::invalid_value, "evaluate_links",
         text("edges of train and test: got a cycle in or above '", names[u], "', expected none"));
  }

  // Score all held-out edges, and then those that the transitive closure would miss.
  NewLinks fresh = find_new_links(known, held_out);
  EmbeddingEvaluation out = rank(places.table(), std::move(held_out), &known, depths).figures();
  if (out.pairs == 0) return out;
  out.implied_fraction =
      static_cast<double>(out.pairs - std::ssize(fresh.links.ids)) / static_cast<double>(out.pairs);
  if (fresh.links.ids.empty()) return out;
  const EmbeddingEvaluation rest =
      rank(places.table(), std::move(fresh.links), &fresh.known_ancestors, std::move(depths))
          .figures();
  out.not_implied = {rest.mean_rank, rest.map, rest.nodes, rest.pairs};
  return out;
}

}  // namespace

std::vector<std::int64_t> rows_in(const EmbeddedNodes& nodes, const Hierarchy& hierarchy) {
  std::vector<std::int64_t> rows;
  rows.reserve(hierarchy.nodes().size());
  for (const std::string& name : hierarchy.nodes()) {
    check_interrupt();
    rows.push_back(nodes.index(name));
  }
  return rows;
}

void check_sample(std::optional<std::int64_t> sample) {
  check_count("evaluate", "sample", sample.value_or(1), 1);
}

std::vector<std::int32_t> linked_nodes(const NodeRows& links) {
  std::vector<std::int32_t> out;
  out.reserve(links.offsets.size());
  for (std::int32_t node = 0; node + 1 < std::ssize(links.offsets); ++node) {
    if (links.size(node) > 0) out.push_back(node);
  }
  return out;
}

NodeRows links_of(const NodeRows& links, const std::vector<std::int32_t>& nodes) {
  NodeRows out{std::vector<std::int64_t>(links.offsets.size()), {}};
  for (const std::int32_t node : nodes) {
    const auto row = links.row(node);
    out.ids.insert(out.ids.end(), row.begin(), row.end());
    out.offsets[static_cast<std::size_t>(node) + 1] = std::ssize(row);
  }
  std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
  return out;
}

void shuffle_step(std::vector<std::int32_t>& nodes, std::size_t i, std::uint64_t seed,
                  std::uint64_t first_block) {
  const auto words = philox_block(seed, first_block + i, 0, PhiloxDomain::embedding);
  const std::uint64_t word = (std::uint64_t{words[0]} << 32) | words[1];
  std::swap(nodes[i], nodes[i + static_cast<std::size_t>(word % (nodes.size() - i))]);
}

bool draw_sample(std::vector<std::int32_t>& nodes, std::optional<std::int64_t> sample,
                 std::uint64_t seed) {
  if (!sample || *sample >= std::ssize(nodes)) return false;
  for (std::size_t i = 0; std::cmp_less(i, *sample); ++i) {
    shuffle_step(nodes, i, seed, std::uint64_t{1} << 61);
  }
  nodes.resize(static_cast<std::size_t>(*sample));
  nodes.shrink_to_fit();
  std::ranges::sort(nodes);
  return true;
}

void RankSums::add(std::int64_t depth, std::int64_t pairs, std::int64_t ranks, double precision) {
  for (EmbeddingEvaluation::Level* level : {&all_, &per_depth_[depth]}) {
    level->mean_rank += static_cast<double>(ranks);
    level->map += precision;
    level->pairs += pairs;
    ++level->nodes;
  }
}

EmbeddingEvaluation RankSums::figures(bool sampled) const {
  if (all_.pairs == 0) warn_model("there are no edges to evaluate, so mean_rank and map are NaN");
  const auto divide = [](auto& sums) {
    sums.mean_rank /= static_cast<double>(sums.pairs);
    sums.map /= static_cast<double>(sums.nodes);
  };
  EmbeddingEvaluation out{all_.mean_rank, all_.map, all_.nodes, all_.pairs, sampled, per_depth_};
  divide(out);
  for (auto& [depth, level] : out.per_depth) divide(level);
  return out;
}

EmbeddingEvaluation NodeRanks::figures() const {
  RankSums all;
  for (const std::int32_t node : linked_nodes(links)) {
    all.add(depths[at(node)], links.size(node), sums[at(node)], precisions[at(node)]);
  }
  return all.figures(sampled);
}

NodeRanks rank_ancestors(std::string_view op, const PointTable& places, const Hierarchy& hierarchy,
                         const std::vector<std::int64_t>& rows, std::optional<std::int64_t> sample,
                         std::uint64_t seed, Ranked ranked) {
  const Peers* peers = Peers::take();
  const std::int64_t nodes = places.table().rows;
  NodeRows links =
      renamed(ranked == Ranked::parents ? rows_of_parents(hierarchy) : ancestors_of(op, hierarchy),
              rows, nodes);
  std::vector<std::int32_t> requested = linked_nodes(links);
  const bool sampled = draw_sample(requested, sample, seed);
  if (sampled) links = links_of(links, requested);
  std::vector<std::int64_t> depths(static_cast<std::size_t>(nodes), 0);
  const std::vector<std::int64_t> theirs = hierarchy.depths();
  for (std::size_t i = 0; i < rows.size(); ++i) {
    depths[static_cast<std::size_t>(rows[i])] = theirs[i];
  }
  NodeRanks out = peers != nullptr
                      ? rank_among(*peers, places.table(), std::move(links), std::move(depths))
                      : rank(places.table(), std::move(links), nullptr, std::move(depths));
  out.sampled = sampled;
  return out;
}

std::vector<double> precisions_of(const PointTable& places, NodeRows links) {
  return rank(places.table(), std::move(links), nullptr, {}).precisions;
}

EmbeddingEvaluation HierarchyEmbedding::evaluate(const Hierarchy& hierarchy,
                                                 std::optional<std::int64_t> sample,
                                                 std::uint64_t seed,
                                                 const std::string& relation) const {
  const State now = finite("evaluate");
  check_sample(sample);
  check_word("evaluate", "relation", relation, {"ancestors", "parents"});
  return evaluated(places(now, false), *now->nodes, hierarchy, sample, seed,
                   relation == "parents" ? Ranked::parents : Ranked::ancestors);
}

EmbeddingEvaluation HierarchyEmbedding::evaluate_links(const Hierarchy& train,
                                                       const Hierarchy& test) const {
  const State now = finite("evaluate_links");
  if (now->inexact_nodes) {
    warn_model(
        "[evaluate_links] constructed points store the given edges and what these imply, so judge "
        "them by the other pairs. Training with the goal 'links' gives those a better mean rank");
  }
  EmbeddingEvaluation result = links_evaluated(places(now, false), *now->nodes, train, test);
  // Refuse leakage from the fitted hierarchy. Edges shared with `train` were rejected earlier.
  if (now->hierarchy && now->hierarchy.get() != &train) {
    check_leakage(*now->nodes, *now->hierarchy, test);
  }
  return result;
}

}  // namespace spiraltorch
