#include "spiraltorch/ops/edge_split.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "base/word_stream.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/sparse.hpp"

namespace spiraltorch {
namespace {

using EdgeEnds = std::vector<std::int64_t>;  // two nodes for each edge

constexpr const char* kSplitEdges = "split_edges";

constexpr const char* kTranspose = "Transpose an edge_index, a row of sources and a row of targets";

// A graph with one numbering for all nodes. If it is bipartite, the targets follow the sources.
struct GraphToSplit {
  EdgeEnds ends;
  std::int64_t nodes;
  std::int64_t first_target;  // 0 unless the graph is bipartite
};

GraphToSplit read_graph(const IndexTensor& edges, const EdgeSplitOptions& options) {
  if (!options.targets) {
    auto [ends, nodes] = detail::read_edges(kSplitEdges, edges, options.nodes, kTranspose);
    return {std::move(ends), nodes, 0};
  }

  require(options.nodes.has_value(), Errc::invalid_value, kSplitEdges,
          "a bipartite graph needs its number of sources in `nodes`");
  const std::array counts{*options.nodes, *options.targets};
  check_count(kSplitEdges, "the number of sources", counts[0], 1, INT32_MAX);
  check_count(kSplitEdges, "the number of targets", counts[1], 1, INT32_MAX - counts[0]);
  EdgeEnds ends = detail::read_edges(kSplitEdges, edges, INT32_MAX, kTranspose).ends;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    if (ends[i] >= counts[i % 2]) {
      fail(Errc::out_of_range, kSplitEdges,
           text(i % 2 == 0 ? "source" : "target", " of edge ", i / 2, ": got ", ends[i],
                ", expected an index in [0, ", counts[i % 2], "): number each kind from 0"));
    }
    ends[i] += i % 2 == 0 ? 0 : counts[0];
  }
  return {std::move(ends), counts[0] + counts[1], counts[0]};
}

// Whether the graph looks bipartite: no node is in both columns of the edge list. `sorts_ends` puts
// each edge's smaller node first. Each column needs several nodes, so a star does not count.
bool has_two_kinds(const GraphToSplit& graph, bool sorts_ends) {
  std::vector<unsigned char> columns(at(graph.nodes));  // one bit for each column
  for (std::size_t i = 0; i < graph.ends.size(); i += 2) {
    const std::size_t first = sorts_ends && graph.ends[i] > graph.ends[i + 1] ? 1 : 0;
    columns[at(graph.ends[i + first])] |= 1U;
    columns[at(graph.ends[i + 1 - first])] |= 2U;
  }
  return std::ranges::count(columns, 3) == 0 && std::ranges::count(columns, 1) > 1 &&
         std::ranges::count(columns, 2) > 1;
}

// Two different nodes, the smaller first, and the directions in which they are linked.
struct LinkedPair {
  SparseMatrix::NodePair nodes;
  bool forward, backward;
};

std::vector<LinkedPair> linked_pairs(const EdgeEnds& ends, bool directed) {
  std::vector<LinkedPair> all;
  for (std::size_t i = 0; i < ends.size(); i += 2) {
    const bool backward = directed && ends[i] > ends[i + 1];
    if (ends[i] != ends[i + 1])
      all.push_back({std::minmax(ends[i], ends[i + 1]), !backward, backward});
  }
  std::ranges::sort(all, {}, &LinkedPair::nodes);

  std::vector<LinkedPair> out;
  for (const LinkedPair& pair : all) {
    if (out.empty() || out.back().nodes != pair.nodes) out.push_back(pair);
    out.back().forward |= pair.forward;
    out.back().backward |= pair.backward;
  }
  return out;
}

std::size_t held_out_pairs(const char* name, double fraction, std::size_t pairs) {
  check_range(kSplitEdges, name, fraction, 0.0, 1.0);
  const auto count = static_cast<std::size_t>(fraction * static_cast<double>(pairs) + 1e-9);
  if (count > 0 || fraction == 0.0) return count;
  fail(Errc::invalid_value, kSplitEdges,
       text(name, ": ", fraction, " of ", pairs, " edges is none: pass a larger fraction, or 0"));
}

IndexTensor edge_rows(EdgeEnds ends, std::int64_t first_target = 0) {
  for (std::size_t i = 1; i < ends.size(); i += 2) {
    ends[i] -= first_target;
  }
  return IndexTensor::from_values(std::ssize(ends) / 2, 2, ends);
}

// Returns the matrix whose unoccupied positions are the possible negatives. For a bipartite graph,
// rows are sources and columns are targets. If that matrix is square, a full column is appended,
// because the diagonal of a square matrix is never sampled.
SparseMatrix taken_positions(const GraphToSplit& graph) {
  if (graph.first_target == 0) return SparseMatrix::from_edges(edge_rows(graph.ends), graph.nodes);

  Shape shape{graph.first_target, graph.nodes - graph.first_target};
  EdgeEnds ends = graph.ends;
  if (shape.rows == shape.cols) {
    for (std::int64_t source = 0; source < shape.rows; ++source) {
      ends.insert(ends.end(), {source, graph.nodes});
    }
    ++shape.cols;
  }
  const IndexTensor edges = edge_rows(std::move(ends), graph.first_target);
  return SparseMatrix::from_coo(ops::slice_indices(edges, {}, {0, 1}),
                                ops::slice_indices(edges, {}, {1, 2}),
                                Tensor::ones(edges.rows(), 1), shape);
}

// Draws distinct node pairs without an edge. Each round samples pairs and keeps the new ones.
EdgeEnds draw_negatives(const GraphToSplit& graph, std::int64_t count, bool directed,
                        WordStream& random) {
  const SparseMatrix taken = taken_positions(graph);
  std::set<SparseMatrix::NodePair> seen;
  EdgeEnds out;
  while (std::ssize(seen) < count) {
    check_interrupt();
    const EdgeEnds drawn = taken.sample_negative_edges(count, random.word()).data();
    for (std::size_t i = 0; i < drawn.size() && std::ssize(seen) < count; i += 2) {
      const SparseMatrix::NodePair pair{drawn[i], graph.first_target + drawn[i + 1]};
      const SparseMatrix::NodePair sorted = std::minmax(pair.first, pair.second);
      if (seen.insert(sorted).second) {
        // Put the smaller node first, as in undirected edges, or the order would reveal negatives.
        const auto [a, b] = directed ? pair : sorted;
        out.insert(out.end(), {a, b});
      }
    }
  }
  return out;
}

// Counts the pairs with a node that is in none of the `known` edges.
std::int64_t count_unknown_pairs(const GraphToSplit& graph, const EdgeEnds& known,
                                 const EdgeEnds& pairs) {
  std::vector<bool> is_known(at(graph.nodes), false);
  for (const std::int64_t node : known) is_known[at(node)] = true;
  std::int64_t count = 0;
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    count += is_known[at(pairs[i])] && is_known[at(pairs[i + 1])] ? 0 : 1;
  }
  return count;
}

// Numbers the nodes that occur in edges from 0, in their order. Returns their former numbers.
std::vector<std::int64_t> close_gaps(GraphToSplit& graph) {
  std::vector<std::int64_t> numbers = graph.ends;
  std::ranges::sort(numbers);
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  for (std::int64_t& node : graph.ends)
    node = std::ranges::lower_bound(numbers, node) - numbers.begin();
  graph.nodes = std::ssize(numbers);
  return numbers;
}

void check_free_pairs(const GraphToSplit& graph, std::int64_t linked, std::int64_t wanted) {
  const std::int64_t sources = graph.first_target;
  const std::int64_t all =
      sources == 0 ? graph.nodes * (graph.nodes - 1) / 2 : sources * (graph.nodes - sources);
  if (all - linked < wanted) {
    fail(Errc::invalid_value, kSplitEdges,
         text("only ", all - linked, " pairs of nodes lack an edge, and ", wanted,
              " negatives are needed: hold out fewer edges"));
  }
}

// Unless the caller has counted the nodes, a number that is in no edge is no node.
EdgeEnds negatives_among_nodes(GraphToSplit graph, std::int64_t linked, std::int64_t wanted,
                               const EdgeSplitOptions& options, WordStream& random) {
  const auto numbers = options.nodes ? std::vector<std::int64_t>() : close_gaps(graph);
  check_free_pairs(graph, linked, wanted);
  EdgeEnds out = draw_negatives(graph, wanted, options.directed, random);
  if (numbers.empty()) return out;
  for (std::int64_t& node : out) node = numbers[at(node)];
  return out;
}

}  // namespace

EdgeSplit split_edges(const IndexTensor& edges, const EdgeSplitOptions& options) {
  const GraphToSplit graph = read_graph(edges, options);
  std::vector<LinkedPair> pairs = linked_pairs(graph.ends, options.directed);
  const std::size_t tested = held_out_pairs("test", options.test, pairs.size());
  const std::size_t held = tested + held_out_pairs("validation", options.validation, pairs.size());
  require(held < pairs.size(), Errc::invalid_value, kSplitEdges,
          "no edge is left for training: validation and test must add up to less than 1");
  if (held > 0 && !options.targets && (has_two_kinds(graph, false) || has_two_kinds(graph, true))) {
    fail(Errc::invalid_value, kSplitEdges,
         "the graph is bipartite, and negatives that join two nodes of one kind would inflate the "
         "score. Number each kind from 0, and pass nodes=(sources, targets), or `targets` in C++");
  }

  // Split the shuffled pairs into test, validation and training edges.
  WordStream random(detail::seed_or_drawn(options.seed), 0, PhiloxDomain::split);
  shuffle_in_place(pairs.data(), pairs.size(), random);
  std::array<EdgeEnds, 3> parts;
  auto& [test, validation, train] = parts;
  for (std::size_t i = 0; i < pairs.size(); ++i) {
    EdgeEnds& part = i < tested ? test : i < held ? validation : train;
    const auto [a, b] = pairs[i].nodes;
    if (pairs[i].forward) part.insert(part.end(), {a, b});
    if (pairs[i].backward) part.insert(part.end(), {b, a});
  }

  // Draw the test and validation negatives together, so that they are distinct.
  const std::int64_t wanted = (std::ssize(test) + std::ssize(validation)) / 2;
  const EdgeEnds negatives =
      negatives_among_nodes(graph, std::ssize(pairs), wanted, options, random);
  const auto middle = negatives.begin() + std::ssize(test);

  // Count the held-out edges with a node that has no training edge.
  const std::int64_t isolated =
      count_unknown_pairs(graph, train, test) + count_unknown_pairs(graph, train, validation);
  if (isolated > 0) {
    warn_data(
        text("[split_edges] ", isolated, " of ", wanted,
             " held-out edges end at an isolated node, which has no training edge. Only features "
             "can predict them, and features such as the degree would mark them as negative"));
  }
  return {edge_rows(std::move(train), graph.first_target),
          edge_rows(std::move(validation), graph.first_target),
          edge_rows(std::move(test), graph.first_target),
          edge_rows({middle, negatives.end()}, graph.first_target),
          edge_rows({negatives.begin(), middle}, graph.first_target),
          graph.nodes,
          isolated};
}

}  // namespace spiraltorch
