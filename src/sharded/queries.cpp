// Evaluation and nearest-neighbour queries on a sharded embedding. The few query points are sent to
// every rank, which compares them with its own points; the results are then combined.
#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "base/checks.hpp"
#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/device_copy.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/state.hpp"
#include "embed/train/distributed_checks.hpp"
#include "hierarchy/sort_distinct.hpp"
#include "search/segmented_tree.hpp"
#include "sharded/state.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

using State = ShardedEmbedding::State;
using Ids = std::vector<std::int32_t>;

// Gathers the points and names that each rank lists in its local `rows`, and returns them on every
// rank. Entries of −1 are skipped.
GatheredPoints gather_points(const State& state, Ids rows) {
  std::erase(rows, -1);
  sort_distinct(rows);
  const std::size_t bytes = state.points->row_bytes();
  Packet own;
  for (const std::int32_t row : rows) {
    own.put(state.tree->nodes[at(row)]);
    own.put(state.points->row(row), bytes);
    NodeText::of(state.tree->names, row).put(own);
  }
  struct Entry {
    std::int32_t node;
    const std::byte* point;
    NodeText name;
  };
  std::vector<Entry> all;
  Packets packets = state.group().gather(own);
  for (Packet& from : packets) {
    while (!from.is_read())
      all.push_back({from.take<std::int32_t>(), from.take<std::byte>(bytes), NodeText::take(from)});
  }
  std::ranges::sort(all, {}, &Entry::node);
  GatheredPoints out{{state.options, std::ssize(all)}};
  for (const Entry& entry : all) {
    out.points.set(std::ssize(out.nodes), entry.point);
    out.nodes.push_back(entry.node);
    out.names.push_back(entry.name);
  }
  out.packets = std::move(packets);
  return out;
}

std::string describe_names(List<std::string> names) {
  std::string out;
  for (const std::string& name : names) out += text("the name '", name, "'\n");
  return out;
}

// Returns the node for each name. A label is accepted too, if only one node has it.
Ids find_nodes(const State& state, std::string_view op, List<std::string> names) {
  const NodeNames& known = state.tree->names;
  std::vector<std::uint32_t> sums;  // 4 per name: (count, id) of name and label matches
  for (const std::string& name : names) {
    const std::string whole = composed(name);
    const std::int32_t row = known.find_any(name);
    const bool is_name = row >= 0 && composed(known.names()[at(row)]) == whole;
    const std::uint32_t count = row >= 0 ? 1 : row == NodeNames::kSeveral ? 2 : 0;
    const auto node = static_cast<std::uint32_t>(row < 0 ? 0 : state.tree->nodes[at(row)]);
    sums.insert(sums.end(), {is_name ? count : 0, is_name ? node : 0, count, node});
  }
  state.group().add_up(sums);
  Ids nodes;
  state.group().same([&] {
    require(!names.empty(), Errc::empty_input, op, "names must not be empty");
    for (std::size_t i = 0; i < names.size(); ++i) {
      const std::uint32_t* found = &sums[4 * i + (sums[4 * i] > 0 ? 0 : 2)];
      nodes.push_back(static_cast<std::int32_t>(found[1]));
      if (found[0] == 1) continue;
      fail(Errc::out_of_range, op,
           text("name: got '", shown(names[i]),
                found[0] > 1 ? "', a label that several nodes have" : "'", ", expected one of the ",
                state.tree->skeleton.size(), " nodes"));
    }
  });
  return nodes;
}

Ids local_rows(const State& state, Ids nodes) {
  for (std::int32_t& node : nodes) node = state.tree->row_of(node);
  return nodes;
}

// For each link, nearest first, counts the table's unlinked rows that are nearer.
std::vector<std::uint32_t> count_nearer_rows(const KernelOperand& table, NodeRows links) {
  links.offsets.resize(at(table.rows) + 1, std::ssize(links.ids));
  const auto offsets = to_buffer({}, links.offsets), linked = to_buffer({}, links.ids);
  const auto sums = Buffer::allocate({}, 8 * at(table.rows)),
             precisions = Buffer::allocate({}, 8 * at(table.rows));
  const auto counts = Buffer::allocate({}, 4 * links.ids.size());
  const Shape line{1, table.rows}, pairs{1, std::ssize(links.ids)};
  const std::array in{table, operand(*offsets, {1, table.rows + 1}, ElementType::i64),
                      operand(*linked, pairs, ElementType::i32)};
  const std::array out{operand(*sums, line, ElementType::i64),
                       operand(*precisions, line, ElementType::f64),
                       operand(*counts, pairs, ElementType::i32)};
  launch(OpId::embed_ranks, {.in = in, .out = out, .scalars = {}, .ints = {}});
  const auto* first = static_cast<const std::uint32_t*>(counts->native());
  return {first, first + pairs.cols};
}

// Computes the ranking positions of some nodes' ancestors. Each process counts the nearer points in
// a table of the gathered nodes and its own remaining rows. All processes but the first then
// subtract the gathered nodes, so that each node counts once.
class AncestorRanking {
 public:
  explicit AncestorRanking(const State& state)
      : state_(state), depths_(state.tree->skeleton.depths()) {}

  // Nodes must be added in ascending order.
  void add_query(std::int32_t node) {
    constexpr std::size_t kPairsAtOnce = 1 << 15;
    find_ancestors(state_.tree->skeleton.parents, node, ancestors_);
    std::ranges::sort(ancestors_);
    queries_.emplace_back(node, ancestors_.size());
    linked_.insert(linked_.end(), ancestors_.begin(), ancestors_.end());
    if (linked_.size() >= kPairsAtOnce) rank();
  }

  EmbeddingEvaluation figures(bool sampled) {
    if (!queries_.empty()) rank();
    return sums_.figures(sampled);
  }

 private:
  [[nodiscard]] NodeRows links_among(const Ids& gathered) const {
    const auto place = [&](std::int32_t node) {
      return static_cast<std::int32_t>(std::ranges::lower_bound(gathered, node) - gathered.begin());
    };
    NodeRows out{std::vector<std::int64_t>(gathered.size() + 1), Ids(linked_.size())};
    std::ranges::transform(linked_, out.ids.begin(), place);
    for (const auto& [node, count] : queries_) out.offsets[at(place(node)) + 1] = count;
    std::partial_sum(out.offsets.begin(), out.offsets.end(), out.offsets.begin());
    return out;
  }

  [[nodiscard]] std::vector<std::uint32_t> count() const {
    const ShardPoints& own = *state_.points;
    Ids rows = linked_;
    for (const auto& entry : queries_) rows.push_back(entry.first);
    std::vector<bool> is_gathered(at(own.rows()));
    for (std::int32_t& node : rows) {
      if ((node = state_.tree->row_of(node)) >= 0) is_gathered[at(node)] = true;
    }
    const GatheredPoints gathered = gather_points(state_, rows);
    const NodeRows links = links_among(gathered.nodes);
    const ShardPoints both(state_.options, gathered.points.rows() + own.rows());
    std::int64_t filled = 0;
    for (; filled < gathered.points.rows(); ++filled) both.set(filled, gathered.points.row(filled));
    for (std::int64_t row = 0; row < own.rows(); ++row) {
      if (!is_gathered[at(row)]) both.set(filled++, own.row(row));
    }
    std::vector<std::uint32_t> before = count_nearer_rows(both.table(filled), links);
    if (state_.group().rank() > 0) {
      std::ranges::transform(before, count_nearer_rows(both.table(gathered.points.rows()), links),
                             before.begin(), std::minus());
    }
    state_.group().add_up(before);
    return before;
  }

  void rank() {
    const std::vector<std::uint32_t> all = count();
    const std::uint32_t* before = all.data();
    for (const auto& [node, pairs] : queries_) {
      std::int64_t sum = 0;
      double precision = 0;
      for (std::int64_t i = 1; i <= pairs; ++i, ++before) {
        sum += *before + 1;
        precision += static_cast<double>(i) / static_cast<double>(*before + i);
      }
      sums_.add(depths_[at(node)], pairs, sum, precision / static_cast<double>(pairs));
    }
    LongCall::step(std::ssize(queries_));
    queries_.clear();
    linked_.clear();
  }

  const State& state_;
  const Ids depths_;
  std::vector<std::pair<std::int32_t, std::int64_t>> queries_;  // node, number of ancestors
  Ids linked_, ancestors_;
  RankSums sums_;
};

// Returns this rank's nearest rows for each query point.
Ids find_nearest_rows(State& state, const ShardPoints& queries, std::int64_t k) {
  k = std::min(k, state.points->rows());
  if (k == 0) return {};
  const std::int64_t dim = state.options.dim;
  if (!state.index) state.index.emplace(search::tree_of(state.points->widened(), dim, false));
  const std::vector<double> points = queries.widened();
  Ids out(at(queries.rows() * k), -1);
  search_many(*state.index, queries.rows(), {.k = k}, search::each_row_of(points, dim),
              [&](std::size_t place, const search::Hit& hit, double) {
                out[place] = static_cast<std::int32_t>(hit.row);
              });
  return out;
}

}  // namespace

AncestorCounts count_ancestors_among(const NodeRows& parents, std::span<const std::int32_t> nodes) {
  const auto is_among = [&](std::int32_t node) { return std::ranges::binary_search(nodes, node); };
  Ids counts, ancestors;
  for (const std::int32_t node : nodes) {
    find_ancestors(parents, node, ancestors);
    counts.push_back(static_cast<std::int32_t>(std::ranges::count_if(ancestors, is_among)));
  }
  return std::make_shared<const Ids>(std::move(counts));
}

EmbeddingEvaluation ShardedEmbedding::evaluate(std::optional<std::int64_t> sample,
                                               std::uint64_t seed) const {
  check_sample(sample);
  EmbeddingEvaluation out;
  state_->together("evaluate", text("sample ", sample.value_or(0), "\nseed ", seed), [&] {
    Ids nodes = linked_nodes(state_->tree->skeleton.parents);
    const bool sampled = draw_sample(nodes, sample, seed);
    const LongCall evaluating("evaluate", std::ssize(nodes));
    AncestorRanking ranking(*state_);
    for (const std::int32_t node : nodes) ranking.add_query(node);
    out = ranking.figures(sampled);
  });
  return out;
}

// Gathers each rank's nearest points into a small embedding, and searches that for the result.
std::vector<ShardedEmbedding::Found> ShardedEmbedding::nearest_many(List<std::string> names,
                                                                    std::int64_t k) const {
  constexpr const char* kOp = "nearest";
  check_count(kOp, "k", k, 1);
  HierarchyEmbedding few;
  std::vector<std::string> resolved;
  state_->together(kOp, text(describe_names(names), "k ", k), [&] {
    const Ids nodes = find_nodes(*state_, kOp, names), queries = local_rows(*state_, nodes);
    Ids rows = find_nearest_rows(*state_, gather_points(*state_, queries).points,
                                 std::min(k, state_->tree->skeleton.size()) + 1);
    rows.insert(rows.end(), queries.begin(), queries.end());
    const GatheredPoints gathered = gather_points(*state_, std::move(rows));
    few = state_->embedding_of(gathered.names, gathered.points);
    for (const std::int32_t node : nodes) {
      resolved.push_back(
          few.names()[at(std::ranges::lower_bound(gathered.nodes, node) - gathered.nodes.begin())]);
    }
  });
  std::vector<Found> out;
  out.reserve(names.size());
  for (const std::string& name : resolved) out.push_back(few.nearest(name, k));
  return out;
}

ShardedEmbedding::Found ShardedEmbedding::nearest(const std::string& name, std::int64_t k) const {
  return nearest_many({name}, k).front();
}

HierarchyEmbedding ShardedEmbedding::gather(
    const std::optional<std::vector<std::string>>& names) const {
  HierarchyEmbedding points;
  Ids nodes;
  state_->together("gather", names ? describe_names(*names) : "all names", [&] {
    Ids rows = names ? local_rows(*state_, find_nodes(*state_, "gather", *names))
                     : Ids(state_->tree->nodes.size());
    if (!names) std::iota(rows.begin(), rows.end(), 0);
    GatheredPoints gathered = gather_points(*state_, std::move(rows));
    const bool is_whole = std::ssize(gathered.nodes) == state_->tree->skeleton.size();
    points = state_->embedding_of(gathered.names, gathered.points, is_whole);
    nodes = std::move(gathered.nodes);
  });

  // Attach the hierarchy, which `extend` needs, or the ancestor counts, which `ancestors` needs.
  EmbeddingState out = *EmbeddingState::of(points, "gather");
  if (std::ssize(nodes) == state_->tree->skeleton.size()) {
    out.hierarchy = std::make_shared<const Hierarchy>(ShardedHierarchy(state_->tree).gather());
    out.nodes = std::make_shared<const EmbeddedNodes>(*out.hierarchy);
  } else if (state_->inexact_nodes != 0) {
    out.counts = count_ancestors_among(state_->tree->skeleton.parents, nodes);
  }
  return EmbeddingState::embedding(points.options(), std::move(out));
}

EmbeddingEvaluation evaluate(const HierarchyEmbedding& embedding, const Hierarchy& hierarchy,
                             std::optional<std::int64_t> sample, std::uint64_t seed,
                             const std::string& relation, const Communicator& comm) {
  Group& group = *comm.group();
  const std::string facts =
      text(facts_of(hierarchy), facts_of(EmbeddingState::of(embedding, "evaluate")->table),
           "sample ", sample ? text(*sample) : "none", "\nseed ", seed, "\nrelation ", relation);
  EmbeddingEvaluation out;
  group.together("evaluate", facts, [&] {
    const Peers peers = group.peers();
    group.same([&] { out = embedding.evaluate(hierarchy, sample, seed, relation); });
  });
  return out;
}

}  // namespace spiraltorch::distributed
