#include "spiraltorch/ops/edge_split.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/base/word_stream.hpp"
#include "spiraltorch/ops/sparse.hpp"

namespace spiraltorch {
namespace {

using EdgeEnds = std::vector<std::int64_t>;  // two for each edge

constexpr const char* kSplitEdges = "split_edges";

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

// Draws different pairs without an edge. Each round keeps the new ones of a sample.
EdgeEnds draw_negatives(const SparseMatrix& graph, std::int64_t count, WordStream& random) {
  std::set<SparseMatrix::NodePair> seen;
  EdgeEnds out;
  while (std::ssize(seen) < count) {
    check_interrupt();
    const EdgeEnds drawn = graph.sample_negative_edges(count, random.word()).data();
    for (std::size_t i = 0; i < drawn.size() && std::ssize(seen) < count; i += 2) {
      if (seen.insert(std::minmax(drawn[i], drawn[i + 1])).second)
        out.insert(out.end(), {drawn[i], drawn[i + 1]});
    }
  }
  return out;
}

IndexTensor edge_rows(const EdgeEnds& ends) {
  return IndexTensor::from_values(std::ssize(ends) / 2, 2, ends);
}

}  // namespace

EdgeSplit split_edges(const IndexTensor& edges, const EdgeSplitOptions& options) {
  const auto [ends, nodes] = detail::read_edges(kSplitEdges, edges, options.nodes);
  std::vector<LinkedPair> pairs = linked_pairs(ends, options.directed);
  const std::size_t tested = held_out_pairs("test", options.test, pairs.size());
  const std::size_t held = tested + held_out_pairs("validation", options.validation, pairs.size());
  require(held < pairs.size(), Errc::invalid_value, kSplitEdges,
          "no edge is left for training: validation and test must add up to less than 1");

  // Deal the shuffled pairs to the test, validation and training edges.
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

  // Draw the negatives of both parts together, so that they differ.
  const std::int64_t wanted = (std::ssize(test) + std::ssize(validation)) / 2;
  if (const std::int64_t free = nodes * (nodes - 1) / 2 - std::ssize(pairs); free < wanted) {
    fail(Errc::invalid_value, kSplitEdges,
         text("only ", free, " pairs of nodes lack an edge, and ", wanted,
              " negatives are needed: hold out fewer edges"));
  }
  const EdgeEnds negatives = draw_negatives(SparseMatrix::from_edges(edges, nodes), wanted, random);
  const auto middle = negatives.begin() + std::ssize(test);

  // Count the held-out edges of which the training edges say nothing.
  std::vector<bool> is_trained(at(nodes), false);
  for (const std::int64_t node : train) is_trained[at(node)] = true;
  std::int64_t isolated = 0;
  for (const EdgeEnds* part : {&test, &validation}) {
    for (std::size_t i = 0; i < part->size(); i += 2)
      isolated += is_trained[at((*part)[i])] && is_trained[at((*part)[i + 1])] ? 0 : 1;
  }
  if (isolated > 0) {
    warn(text("split_edges: ", isolated, " of ", wanted,
              " held-out edges end at an isolated node, which has no training edge. Only features "
              "can predict them, and features such as the degree would mark them as negative"));
  }
  return {edge_rows(train),
          edge_rows(validation),
          edge_rows(test),
          edge_rows({middle, negatives.end()}),
          edge_rows({negatives.begin(), middle}),
          nodes,
          isolated};
}

}  // namespace spiraltorch
