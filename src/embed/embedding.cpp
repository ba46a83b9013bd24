#include "spiraltorch/embed/embedding.hpp"

#include <array>
#include <bit>
#include <span>
#include <utility>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "base/no_fork.hpp"
#include "embed/goal.hpp"
#include "embed/method.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "embed/train/distances/training.hpp"
#include "embed/train/distributed_checks.hpp"
#include "embed/train/tiles/training.hpp"
#include "embed/train/training_lock.hpp"
#include "embed/unused_options.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch {
namespace {

using Nodes = std::shared_ptr<const EmbeddedNodes>;

const Nodes& no_nodes() {
  static const Nodes kNone = std::make_shared<const EmbeddedNodes>();
  return kNone;
}

// The present ones where the hierarchy has the same.
Nodes nodes_of(const Hierarchy& hierarchy, Nodes present) {
  EmbeddedNodes nodes(hierarchy);
  if (nodes == *present) return present;
  return std::make_shared<const EmbeddedNodes>(std::move(nodes));
}

std::unique_ptr<const EpochTraining> training_for(std::string_view op, const Hierarchy& hierarchy,
                                                  const EmbeddingOptions& options,
                                                  distributed::Group* group) {
  if (options.goal == "distances") return distance_training(hierarchy, options);
  if (trains_in_tiles(options)) return tiles::training(op, hierarchy, options, group);
  return std::make_unique<const LinkTraining>(op, hierarchy, options);
}

// A sum, so that the order of the edges plays no part. Only the goal "distances" reads weights.
std::string checksum_of_edges(const Hierarchy& hierarchy, const EmbeddingOptions& options) {
  const bool weighted = options.goal == "distances";
  std::uint64_t sum = 0;
  for (const Edge& e : hierarchy.edges()) {
    const std::array ends{e.child, e.parent};
    sum += checksum_of(std::as_bytes(std::span(ends)),
                       weighted ? std::bit_cast<std::uint64_t>(e.weight) : 0);
  }
  return hex_digits(sum);
}

void check_coordinates(std::string_view op, const EmbeddingState& state, std::string_view when = {},
                       std::string_view advice = {}) {
  const Tensor& unit = state.table.narrow;
  const std::int64_t bad = ops::first_non_finite(unit), row = bad / unit.cols();
  if (bad < 0) return;
  fail(Errc::non_finite, op,
       text("coordinates of '", state.nodes->names[at(row)], "'", when, ": got ",
            unit.at(row, bad % unit.cols()), ", expected finite numbers", advice));
}

}  // namespace

HierarchyEmbedding EmbeddingState::embedding(const EmbeddingOptions& options,
                                             EmbeddingState state) {
  HierarchyEmbedding out(options);
  out.current_.set(std::make_shared<const EmbeddingState>(std::move(state)));
  return out;
}

std::string EmbeddingState::edges_checksum(const EmbeddingOptions& options) const {
  return hierarchy ? checksum_of_edges(*hierarchy, options) : stored_checksum;
}

HierarchyEmbedding::State HierarchyEmbedding::Current::get() const {
  const ForkSafeLock lock(mutex_);
  return state_;
}

void HierarchyEmbedding::Current::set(State next) {
  const ForkSafeLock lock(mutex_);
  if (lent_ && (!next || next->nodes != state_->nodes)) {
    lent_before_.push_back(state_->nodes);
    lent_ = false;
  }
  state_.swap(next);
}

Nodes HierarchyEmbedding::Current::nodes() const {
  const State state = get();
  return state ? state->nodes : no_nodes();
}

const EmbeddedNodes& HierarchyEmbedding::Current::lend() const noexcept {
  const ForkSafeLock lock(mutex_);
  lent_ = state_ != nullptr;
  return lent_ ? *state_->nodes : *no_nodes();
}

HierarchyEmbedding::HierarchyEmbedding(EmbeddingOptions options) : options_(std::move(options)) {
  if (options_.method.empty()) options_.method = EmbeddingMethod::train;
  options_ = checked_with_fallback(std::move(options_));
}

std::int64_t HierarchyEmbedding::epochs_done() const noexcept {
  const State now = current_.get();
  return now ? now->epochs_done : 0;
}

HierarchyEmbedding::State HierarchyEmbedding::fitted(std::string_view op) const {
  State now = current_.get();
  require(now != nullptr, Errc::empty_input, op,
          "the embedding is not fitted: call fit or load first");
  return now;
}

HierarchyEmbedding::State HierarchyEmbedding::finite(std::string_view op) const {
  State now = fitted(op);
  check_finite(op, *now);
  return now;
}

// A loaded table may hold what a training would have refused.
void HierarchyEmbedding::check_finite(std::string_view op, const EmbeddingState& state) const {
  if (state.cache->is_finite || state.tree->is_there()) return;  // a tree has finite points
  check_coordinates(op, state);
  state.cache->is_finite = true;
}

std::string HierarchyEmbedding::repr() const {
  const std::int64_t nodes = size(), exact = exact_nodes().value_or(nodes);
  return text("HierarchyEmbedding(dim=", options_.dim, ", manifold='", options_.manifold,
              "', curvature=", options_.curvature, ", nodes=", nodes,
              exact < nodes ? text(", exact_nodes=", exact) : "", ")");
}

bool HierarchyEmbedding::fit(const Hierarchy& hierarchy, const ProgressCallback& progress) {
  const TrainingLock turn(current_.in_training, "fit");
  warn_of_unused_options("fit", options_);
  return train("fit", hierarchy, nullptr, progress);
}

bool HierarchyEmbedding::resume(const Hierarchy& hierarchy, const ProgressCallback& progress) {
  const TrainingLock turn(current_.in_training, "resume");
  State now = fitted("resume");
  if (hierarchy.nodes() != now->nodes->names) {
    fail(Errc::invalid_value, "resume",
         text("hierarchy: got ", hierarchy.len(), " nodes that differ from the embedding's ",
              now->nodes->names.size(), ", expected the hierarchy that was trained on"));
  }
  const std::string trained_on = now->edges_checksum(options_);
  if (!trained_on.empty() && trained_on != checksum_of_edges(hierarchy, options_)) {
    fail(Errc::invalid_value, "resume",
         "hierarchy: got the embedding's nodes with other edges, expected the hierarchy that was "
         "trained on (`extend` follows a changed one, `fit` starts again)");
  }
  if (now->inexact_nodes) return true;  // constructed
  return train("resume", hierarchy, std::move(now), progress);
}

bool HierarchyEmbedding::train(std::string_view op, const Hierarchy& hierarchy, State state,
                               const ProgressCallback& progress) {
  require(hierarchy.size() > 0, Errc::empty_input, op, "the hierarchy has no nodes");
  const auto group = distributed::current_group();
  bool is_done = true;
  const auto run = [&](const ProgressCallback& each) {
    const auto epochs = [&] { return is_done = run_epochs(op, hierarchy, std::move(state), each); };
    if (state || !constructs(options_)) {
      epochs();
    } else if (auto built = construct_or_train(*this, hierarchy, epochs)) {
      built->nodes = nodes_of(hierarchy, current_.nodes());
      current_.set(std::make_shared<const EmbeddingState>(std::move(*built)));
    }
  };
  if (!group) {
    run(progress);
    return is_done;
  }
  check_division(op, *group, options_);
  const std::string facts =
      text(facts_of(options_), facts_of(hierarchy),
           state ? text(state->epochs_done, " epochs done\n", facts_of(state->table)) : "");
  group->together(op, facts, [&] {
    run([&](const EmbeddingProgress& report) {
      return !group->agree("the end of an epoch", progress && !progress(report));
    });
  });
  return is_done;
}

bool HierarchyEmbedding::run_epochs(std::string_view op, const Hierarchy& hierarchy, State state,
                                    const ProgressCallback& progress) {
  const auto group = distributed::current_group();
  const auto on_all = [&](const std::function<void()>& work) {
    group ? group->same(work) : work();
  };
  const NoGrad guard;
  const ScopedThreadCount threads(options_.threads);
  std::unique_ptr<const EpochTraining> training;
  on_all([&] { training = training_for(op, hierarchy, options_, group.get()); });
  if (!state) warn_of_unused_device(op, options_, training->device());
  const auto trained_on = std::make_shared<const Hierarchy>(hierarchy);
  const bool by_tiles = options_.goal != "distances" && trains_in_tiles(options_) &&
                        mode_of(options_) != TrainingMode::tiles;
  const AncestorCounts counts = ancestor_counts(options_, rows_of_parents(hierarchy));
  const auto replace = [&](EmbeddingState next) {
    // Resuming a finished training runs no epoch.
    next.by_tiles = state && state->epochs_done >= training->epochs() ? state->by_tiles : by_tiles;
    next.hierarchy = trained_on;
    next.counts = counts;
    next.epochs_planned = training->epochs();
    state = std::make_shared<const EmbeddingState>(std::move(next));
    current_.set(state);
  };
  // All that can fail before the first epoch runs before the former state is replaced.
  if (state) {
    const auto& [narrow, wide] = state->table;
    replace({state->nodes, {narrow.to(training->device()), wide}, state->epochs_done});
  } else {
    replace({nodes_of(hierarchy, current_.nodes()), training->start(op)});
  }
  const std::int64_t epochs = training->epochs();
  const EpochClock clock(state->epochs_done, epochs, training->pairs());
  LongCall training_call("fit", state->epochs_done, epochs);
  while (state->epochs_done < epochs) {
    // The last good state stays until this epoch is known to be good.
    EmbeddingState next{
        state->nodes, {state->table.narrow.clone(), state->table.wide}, state->epochs_done + 1};
    const double loss = training->epoch(next.table, state->epochs_done);
    on_all([&] { check_epoch(next); });
    replace(std::move(next));
    training_call.advance();
    if (progress && !progress(clock.after(state->epochs_done, loss)))
      return state->epochs_done == epochs;
  }
  return true;
}

void HierarchyEmbedding::check_epoch(const EmbeddingState& state) const {
  check_coordinates("fit", state, text(" in epoch ", state.epochs_done),
                    " (a smaller lr may help)");
}

bool HierarchyEmbedding::is_euclidean() const noexcept { return options_.manifold == "euclidean"; }

double HierarchyEmbedding::radius() const {
  return is_euclidean() ? 1.0 / kEuclideanUnit : PoincareBall(options_.curvature).radius();
}

PointTable HierarchyEmbedding::places(const State& state, bool on_host) const {
  const EmbeddingTable& table = state->table;
  if (!on_host) return {table.narrow, table.wide, radius(), is_euclidean()};
  return state->cache->places.get(
      [&] { return PointTable(table.narrow.to({}), table.wide, radius(), is_euclidean()); });
}

void HierarchyEmbedding::check_hyperbolic(std::string_view op) const {
  if (!is_euclidean()) return;
  fail(Errc::unsupported, op,
       "manifold: got 'euclidean', expected a hyperbolic embedding ('poincare' or 'lorentz')");
}

Tensor HierarchyEmbedding::vectors_of(const Tensor& unit) const {
  const detail::RecordedSpace own{options_.manifold == "lorentz", options_.curvature};
  if (!own.is_lorentz) {
    return detail::in_space(radius() == 1.0 ? unit.clone() : unit.scale(radius()),
                            is_euclidean() ? detail::KnownSpace() : own);
  }
  const std::vector<double> rows = PointTable(unit.to({}), {}, radius(), false).lorentz();
  const Tensor points(unit.rows(), unit.cols() + 1, std::span<const double>(rows));
  return detail::in_space(points, own).to(unit.device());
}

Tensor HierarchyEmbedding::vectors() const {
  const State now = fitted("vectors");
  if (options_.manifold == "lorentz") check_finite("vectors", *now);
  return vectors_of(now->table.narrow);
}

Tensor HierarchyEmbedding::vector(std::string_view name) const {
  const State now = fitted("vector");
  return vectors_of(now->table.narrow.row(now->index(name, "vector")));
}

Tensor HierarchyEmbedding::transform(List<std::string> names) const {
  const State now = fitted("transform");
  require(!names.empty(), Errc::empty_input, "transform", "give at least one node");
  const Tensor& table = now->table.narrow;
  std::vector<std::int64_t> rows;
  for (const std::string& name : names) rows.push_back(now->index(name, "transform"));
  return vectors_of(ops::index_select(
      table,
      IndexTensor::from_values(std::ssize(rows), 1, rows, ElementType::i32, table.device())));
}

std::shared_ptr<const Hierarchy> HierarchyEmbedding::hierarchy() const noexcept {
  const State now = current_.get();
  return now ? now->hierarchy : nullptr;
}

std::int64_t HierarchyEmbedding::size() const noexcept {
  return std::ssize(current_.nodes()->names);
}

const std::vector<std::string>& HierarchyEmbedding::names() const& noexcept {
  return current_.lend().names;
}

std::shared_ptr<const void> detail::names_owner(const HierarchyEmbedding& embedding) {
  return embedding.current_.nodes();
}

const std::string& HierarchyEmbedding::label(std::int64_t row) const {
  return current_.lend().label(row);
}

std::int64_t HierarchyEmbedding::index(std::string_view name) const {
  const State now = current_.get();
  return now ? now->index(name) : no_nodes()->index(name);
}

bool HierarchyEmbedding::contains(std::string_view name) const {
  const State now = current_.get();
  return now && now->find(name) >= 0;
}

std::string to_text(const EmbeddingProgress& p) {
  return text("EmbeddingProgress(epoch=", p.epoch, ", epochs=", p.epochs, ", loss=", p.loss, ")");
}

std::string to_text(const EmbeddingEvaluation& e) {
  std::string out =
      text("EmbeddingEvaluation(mean_rank=", e.mean_rank, ", map=", e.map, ", pairs=", e.pairs);
  if (e.implied_fraction) out += text(", implied_fraction=", *e.implied_fraction);
  if (const auto& rest = e.not_implied) {
    out += text(", not_implied.mean_rank=", rest->mean_rank, ", not_implied.map=", rest->map);
  }
  return out + ")";
}

}  // namespace spiraltorch
