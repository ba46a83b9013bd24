// Training of a sharded embedding. Each rank initialises and updates its own points with the
// distributed tile engine, after a check that the planned memory fits its host.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/long_call.hpp"
#include "base/per_thread.hpp"
#include "base/process_limits.hpp"
#include "embed/goal.hpp"
#include "embed/method.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "embed/train/distributed_checks.hpp"
#include "embed/train/tiles/distributed_engine.hpp"
#include "embed/train/tiles/training.hpp"
#include "embed/train/training_lock.hpp"
#include "embed/unused_options.hpp"
#include "sharded/state.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/process.hpp"

namespace spiraltorch::distributed {
namespace {

// The construction for a sharded embedding. Every rank knows the edges, so rank 0 constructs all
// points, as one process does, and sends each to the rank that owns it.

struct ConstructedShard {
  ShardPoints points;          ///< this rank's points
  std::int64_t inexact_nodes;  ///< summed over all ranks
  bool is_final;               ///< whether the points are used without training
};

constexpr std::int64_t kNodesPerExchange = 1 << 18;

struct Outcome {
  bool has_points, is_final;
  std::int64_t inexact_nodes;
};

ShardPoints scatter_points(const ShardedEmbedding::State& state,
                           const construct::Construction& built) {
  Group& group = state.group();
  const Skeleton& skeleton = state.tree->skeleton;
  ShardPoints own(state.options, std::ssize(state.tree->nodes));
  const auto all = built.wide.empty() ? std::as_bytes(std::span(built.narrow))
                                      : std::as_bytes(std::span(built.wide));
  const std::vector<std::uint16_t> owners = skeleton.owners(tiles::partition_of(group));
  Packets out = group.empty_packets(), in;
  std::int64_t row = 0;
  for (std::int64_t first = 0; first < skeleton.size(); first += kNodesPerExchange) {
    const std::int64_t end =
        all.empty() ? first : std::min(skeleton.size(), first + kNodesPerExchange);
    for (std::int64_t node = first; node < end; ++node) {
      out[owners[at(node)]].put_list(all.subspan(at(node) * own.row_bytes(), own.row_bytes()));
    }
    group.exchange(out, in);
    while (!in[0].is_read()) own.set(row++, in[0].take_text().data());
  }
  return own;
}

// Constructs the points; every rank must call it. Returns nothing, with a warning, if the method
// "auto" cannot construct points.
std::optional<ConstructedShard> construct_shards(const ShardedEmbedding::State& state) {
  const NodeRows& parents = state.tree->skeleton.parents;
  construct::Construction built;
  Packets packets = state.group().gather_results([&](Packet& own) {
    if (state.group().rank() > 0) return;
    built = construct_by_method(parents, placed_order(parents, transpose(parents)), state.options);
    if (!built.has_points()) warn_of_training(built.obstacle, state.options);
    own.put(Outcome{built.has_points(), is_final(built, state.tree->skeleton.size(), state.options),
                    built.certificate.inexact});
  });
  const auto outcome = packets[0].take<Outcome>();
  if (!outcome.has_points) return {};
  return ConstructedShard{scatter_points(state, built), outcome.inexact_nodes, outcome.is_final};
}

using State = ShardedEmbedding::State;

EmbeddingOptions resolve_tile_options(EmbeddingOptions o) {
  if (o.method.empty()) o.method = EmbeddingMethod::train;
  if (o.device == "auto") o.device = "cpu";
  if (o.mode == "auto" && !constructs(o)) o.mode = "tiles";
  check_embedding_options(o);
  require(o.grouped && o.manifold != "euclidean" && o.sampling_power == 0, Errc::unsupported,
          "ShardedEmbedding",
          "got manifold 'euclidean', grouped false or a sampling_power, expected none of them");
  if ((o.mode == "tiles" || o.mode == "auto") && o.device == "cpu" && o.init == "tree" &&
      o.closure && o.goal != "distances")
    return o;
  fail(Errc::unsupported, "ShardedEmbedding",
       text("got device '", o.device, "', mode '", o.mode, "', init '", o.init, "', closure ",
            o.closure ? "true" : "false", " and goal '", o.goal,
            "', expected 'cpu', 'tiles', 'tree', true and another goal than 'distances'"));
}

EmbeddingOptions training_options(const EmbeddingOptions& given) {
  EmbeddingOptions out = with_goal(given);
  out.mode = EmbeddingMode::tiles;
  return out;
}

// Estimates the cost of an epoch. The cost model assumes a tree with short names.
Cost epoch_cost(const State& state, const Schedule& schedule, const Cluster& cluster) {
  const Skeleton& s = state.tree->skeleton;
  const Workload work{.nodes = s.size(),
                      .ancestors = static_cast<double>(s.pairs) / static_cast<double>(s.size()),
                      .dim = state.options.dim,
                      .negatives = tiles::draws_of(schedule, state.options.dim),
                      .dtype = state.options.dtype};
  Cost out = cost("sharded embedding", state.group().ranks(), work, cluster);
  out.memory_bytes +=
      static_cast<double>(4 * (std::ssize(s.parents.ids) - s.size()) + state.tree->long_name_bytes);
  return out;
}

// Checks that the planned memory fits. The ranks of one host share its memory, but a cgroup limit
// may apply to a single rank.
void check_host_memory(Group& group, std::string_view op, double bytes) {
  const std::string host = system::process_space();
  Packet own;
  own.put_list(host);
  double here = 0;
  for (Packet& from : group.gather(own)) here += from.take_text() == host ? bytes : 0;
  if (group_limits().memory_bytes > 0) here = bytes;
  group.alike([&] {
    if (here <= static_cast<double>(usable_memory())) return;
    fail(Errc::out_of_memory, op,
         text("memory: got a plan of ", std::ceil(here), " bytes on this host, expected at most ",
              usable_memory(), ": take more hosts or fewer dimensions"));
  });
}

std::string embedding_facts(const State& state) {
  return text("a sharded hierarchy with the checksum ", state.tree->checksum, '\n',
              facts_of(state.options));
}

class ShardTraining {
 public:
  ShardTraining(State& state, std::string_view op) : state_(state), op_(op) {
    check_host_memory(group_, op, epoch_cost(state, schedule_, {}).memory_bytes);
    const std::vector<std::int32_t> by_node = rows_by_node();
    rows_.resize(tree_.nodes.size());
    for (std::int64_t i = 0; i < std::ssize(rows_); ++i) {
      rows_[at(i)] = by_node[at(forest_.preorder[at(partition_.position(i))])];
    }
  }

  // Initialises this rank's points. A point's direction depends on its ancestors, so ancestors that
  // other ranks own get temporary rows after this rank's rows.
  void start() {
    std::vector<std::int32_t> rows = rows_by_node();
    auto count = static_cast<std::int32_t>(tree_.nodes.size());
    for (std::int32_t node : tree_.nodes) {
      while ((node = forest_.parent[at(node)]) >= 0 && rows[at(node)] < 0) rows[at(node)] = count++;
    }
    const std::int64_t dim = options_.dim;
    const std::vector<double> wide =
        tree_points(forest_, dim, schedule_.init_radius, options_.seed, {rows, count});
    const std::vector<float> narrow =
        options_.dtype == "float64" ? std::vector<float>() : rounded_points(wide, dim);
    ShardPoints points(options_, std::ssize(rows_));
    for (std::int64_t i = 0; i < points.rows(); ++i) {
      narrow.empty() ? points.set(i, &wide[at(i * dim)]) : points.set(i, &narrow[at(i * dim)]);
    }
    state_.restart(std::move(points), {});
  }

  bool run(const ProgressCallback& progress) {
    return options_.dtype == "float64" ? run_in<double>(progress) : run_in<float>(progress);
  }

 private:
  [[nodiscard]] std::vector<std::int32_t> rows_by_node() const {
    std::vector<std::int32_t> out(forest_.preorder.size(), -1);
    std::int32_t row = 0;
    for (const std::int32_t node : tree_.nodes) out[at(node)] = row++;
    return out;
  }

  [[nodiscard]] tiles::Plan own_tiles() const {
    const NodeRows& parents = tree_.skeleton.parents;
    const bool marks = puts_parents_first(options_);
    const auto links = [&](std::int32_t node, std::vector<tiles::Link>& out) {
      auto& ancestors = per_thread<std::vector<std::int32_t>, ShardTraining>();
      find_ancestors(parents, node, ancestors);
      for (const std::int32_t a : ancestors)
        out.push_back({a, marks && std::ssize(out) < parents.size(node)});
    };
    return {forest_, links, tiles::draws_of(schedule_, options_.dim), partition_};
  }

  template <class T>
  bool run_in(const ProgressCallback& progress) {
    const Skeleton& skeleton = tree_.skeleton;
    tiles::DistributedEngine<T> engine(group_, own_tiles(), forest_, rows_, options_.dim);
    auto* table = reinterpret_cast<T*>(state_.points->row(0));
    const std::int64_t epochs = state_.epochs_planned = schedule_.total();
    const EpochClock clock(state_.epochs_done, epochs, skeleton.pairs);
    LongCall training("fit", state_.epochs_done, epochs);
    while (state_.epochs_done < epochs) {
      const auto epoch =
          tiles::epoch_of(options_, schedule_, skeleton.size(), skeleton.pairs, state_.epochs_done);
      const double loss = engine.find_forces(table, epoch) / static_cast<double>(skeleton.pairs);
      group_.alike([&] {
        if (engine.are_finite()) return;
        fail(Errc::non_finite, op_,
             text("epoch ", epoch.number + 1,
                  ": got forces that are not finite, expected finite ones"));
      });
      {
        const NoInterrupt whole;
        engine.move(table, epoch);
        state_.index.reset();
        ++state_.epochs_done;
      }
      training.advance();
      const bool stops = progress && !progress(clock.after(state_.epochs_done, loss));
      if (group_.agree("the end of an epoch", stops)) break;
    }
    return state_.epochs_done >= epochs;
  }

  State& state_;
  std::string_view op_;
  Group& group_ = state_.group();
  const ShardedHierarchy::Parts& tree_ = *state_.tree;
  const Forest& forest_ = tree_.skeleton.forest;
  const tiles::Partition partition_ = tiles::partition_of(group_);
  const EmbeddingOptions options_ = training_options(state_.options);
  const Schedule schedule_{options_, tree_.skeleton.size()};
  const ScopedThreadCount threads_{options_.threads};
  std::vector<std::int32_t> rows_;  // indexed by local position
};

}  // namespace

ShardPoints::ShardPoints(const EmbeddingOptions& options, std::int64_t rows)
    : rows_(rows),
      dim_(options.dim),
      is_wide_(options.dtype == "float64"),
      memory_(Buffer::allocate({}, at(rows) * row_bytes())) {}

KernelOperand ShardPoints::table(std::int64_t rows) const {
  return operand(*memory_, {rows, dim_}, is_wide_ ? ElementType::f64 : ElementType::f32);
}

std::vector<double> ShardPoints::widened() const {
  const auto all = [this](const auto* first) {
    return std::vector<double>(first, first + rows_ * dim_);
  };
  return is_wide_ ? all(static_cast<double*>(memory_->native()))
                  : all(static_cast<float*>(memory_->native()));
}

void State::restart(ShardPoints start, std::optional<std::int64_t> inexact) {
  points = std::move(start);
  inexact_nodes = inexact;
  index.reset();
  epochs_done = epochs_planned = 0;
}

void State::together(std::string_view op, const std::string& facts,
                     const std::function<void()>& work) const {
  group().together(op, text(embedding_facts(*this), epochs_done.load(), " epochs done\n", facts),
                   [&] {
                     group().same([&] {
                       require(points.has_value(), Errc::empty_input, op,
                               "the embedding is not fitted: call fit or load first");
                     });
                     work();
                   });
}

HierarchyEmbedding State::embedding_of(const std::vector<NodeText>& names, const ShardPoints& some,
                                       bool is_whole) const {
  const auto* narrow = reinterpret_cast<const float*>(some.row(0));
  EmbeddingTable table =
      options.dtype == "float64"
          ? table_on({}, some.widened(), options)
          : EmbeddingTable{{some.rows(), options.dim,
                            std::span(narrow, at(some.rows() * options.dim)), kOnHost},
                           {}};
  HierarchyBuilder nodes("gather");
  for (const NodeText& node : names) node.add_to(nodes);
  nodes.root(0);
  EmbeddingState out{std::make_shared<const EmbeddedNodes>(nodes.finish()), std::move(table),
                     epochs_done};
  out.epochs_planned = epochs_planned;
  if (inexact_nodes) out.inexact_nodes = std::min(*inexact_nodes, some.rows());
  if (is_whole && inexact_nodes != 0) out.counts = ancestor_counts(options, tree->skeleton.parents);
  return EmbeddingState::embedding(options, std::move(out));
}

ShardedEmbedding::ShardedEmbedding(const ShardedHierarchy& hierarchy, EmbeddingOptions options)
    : state_(std::shared_ptr<State>(
          new State{hierarchy.parts_, resolve_tile_options(std::move(options))})) {}

bool ShardedEmbedding::fit(const ProgressCallback& progress) {
  const TrainingLock lock(state_->in_training, "fit");
  warn_of_unused_options("fit", state_->options);
  std::optional<ConstructedShard> built;
  double constructed = 0;
  const auto keep_construction = [&] {
    warn_of_inexact_nodes(built->inexact_nodes, state_->tree->skeleton.size(), options());
    return true;
  };
  if (constructs(options())) {
    state_->group().together("fit", embedding_facts(*state_),
                             [&] { built = construct_shards(*state_); });
  }
  if (built) {
    state_->restart(built->points, built->inexact_nodes);
    if (built->is_final) return keep_construction();
    constructed = evaluate(kComparedNodes).map;
  }
  bool is_done = false;
  state_->group().together("fit", embedding_facts(*state_), [&] {
    ShardTraining training(*state_, "fit");
    training.start();
    is_done = training.run(progress);
  });
  if (built && is_done && !training_wins(evaluate(kComparedNodes).map, constructed, options())) {
    state_->restart(built->points, built->inexact_nodes);
    return keep_construction();
  }
  return is_done;
}

bool ShardedEmbedding::resume(const ProgressCallback& progress) {
  const TrainingLock lock(state_->in_training, "resume");
  bool is_done = false;
  state_->together("resume", "", [&] {
    is_done = state_->inexact_nodes || ShardTraining(*state_, "resume").run(progress);
  });
  return is_done;
}

std::string ShardedEmbedding::plan(const Cluster& cluster) const {
  const Skeleton& s = state_->tree->skeleton;
  const int ranks = state_->group().ranks();
  const Schedule schedule(training_options(options()), s.size());
  const tiles::Partition first{0, static_cast<std::uint32_t>(ranks)};
  return text(
      constructs(options()) ? "Rank 0 constructs all points, at about 8 × (dim + 6) bytes a node. "
                              "If that fails, the ranks train as follows.\n"
                            : "",
      "Nodes: ", s.size(), ". Edges: ", s.parents.ids.size(),
      ". Roots: ", std::ranges::count(s.forest.parent, -1), ". Links to ancestors: ", s.pairs,
      ".\nRanks: ", ranks, ". Each owns up to ", first.count(s.size()),
      " nodes with their names, links and points of ", options().dim,
      " dimensions.\nEpochs: ", schedule.total(),
      ". In each a rank fetches the points that its nodes meet, and sends the forces back.\n",
      epoch_cost(*state_, schedule, cluster).text(schedule.total()));
}

const EmbeddingOptions& ShardedEmbedding::options() const noexcept { return state_->options; }
std::int64_t ShardedEmbedding::epochs_done() const noexcept { return state_->epochs_done; }

std::optional<std::int64_t> ShardedEmbedding::exact_nodes() const noexcept {
  if (!state_->inexact_nodes) return {};
  return state_->tree->skeleton.size() - *state_->inexact_nodes;
}

std::string ShardedEmbedding::repr() const {
  return text("ShardedEmbedding(dim=", options().dim, ", nodes=", state_->tree->skeleton.size(),
              ", world_size=", state_->group().ranks(), ')');
}

}  // namespace spiraltorch::distributed
