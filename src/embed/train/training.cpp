#include "embed/train/training.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <span>

#include "embed/device_copy.hpp"
#include "embed/goal.hpp"
#include "embed/query/point_table.hpp"
#include "runtime/calls/embed.hpp"
#include "runtime/calls/embed_draws.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch {
namespace {

// Shuffles the items for an epoch by Fisher-Yates, with a separate random stream for each epoch.
std::vector<std::int32_t> shuffled(std::vector<std::int32_t> items, std::uint64_t seed,
                                   std::int64_t epoch) {
  for (std::size_t i = items.size(); i > 1; --i) {
    check_interrupt();
    const auto words = philox_block(seed, (std::uint64_t{3} << 62) + i,
                                    static_cast<std::uint32_t>(epoch), PhiloxDomain::embedding);
    const auto j = static_cast<std::size_t>((std::uint64_t{words[0]} * i) >> 32);
    std::swap(items[i - 1], items[j]);
  }
  return items;
}

std::vector<std::int32_t> items_of(const NodeRows& links, bool grouped) {
  std::vector<std::int32_t> items;
  if (!grouped) {
    items.resize(links.ids.size());
    std::iota(items.begin(), items.end(), 0);
    return items;
  }
  for (std::int32_t i = 0; std::cmp_less(i + 1, links.offsets.size()); ++i) {
    if (links.size(i) > 0) items.push_back(i);
  }
  return items;
}

}  // namespace

TrainingLinks links_for(std::string_view op, const Hierarchy& hierarchy,
                        const EmbeddingOptions& options) {
  TrainingLinks out(op, hierarchy, options.closure);
  if (puts_parents_first(options)) out.mark_parents(hierarchy);
  return out;
}

EmbeddingTable table_on(DeviceId device, const std::vector<double>& points,
                        const EmbeddingOptions& options) {
  const std::vector<float> narrow = rounded_points(points, options.dim);
  const Tensor table(std::ssize(points) / options.dim, options.dim, std::span<const float>(narrow),
                     kOnHost);
  return {table.to(device), options.dtype == "float64" ? points : std::vector<double>()};
}

EmbeddingProgress EpochClock::after(std::int64_t epoch, double loss) const {
  const std::chrono::duration<double> spent = std::chrono::steady_clock::now() - began_;
  const double each = spent.count() / static_cast<double>(epoch - first_);
  return {epoch, epochs_, loss, static_cast<double>(pairs_) / each,
          each * static_cast<double>(epochs_ - epoch)};
}

EmbeddingTraining::EmbeddingTraining(const TrainingLinks& links, const EmbeddingOptions& options,
                                     const Schedule& schedule)
    : links_(links),
      options_(options),
      schedule_(schedule),
      weighted_(options.sampling_power > 0),
      device_(resolve_device("HierarchyEmbedding", options.device)),
      offsets_(to_buffer(device_, links.links.offsets)),
      linked_(to_buffer(device_, links.links.ids)) {
  std::vector<double> weights;
  if (weighted_) weights = degree_weights(links.links, options.sampling_power);
  if (schedule.mode == TrainingMode::batch) {
    weights.resize(static_cast<std::size_t>(links.nodes()));
    std::partial_sum(weights.begin(), weights.end(), weights.begin());
    items_ = items_of(links.links, options.grouped);
    most_linked_ = most_linked_of(links.links.offsets);
    if (weighted_ && !device_.is_cpu()) last_words_ = to_buffer(device_, last_words_of(weights));
  } else {
    preorder_ = to_buffer(device_, links.forest.preorder);
    sizes_ = to_buffer(device_, links.forest.sizes);
    direct_ = to_buffer(device_, links.direct);
  }
  weights_ = to_buffer(device_, weights);
}

EmbeddingTable EmbeddingTraining::table_of(const std::vector<double>& points) const {
  return table_on(device_, points, options_);
}

double EmbeddingTraining::scale() const {
  return options_.manifold == "euclidean" ? 1.0 : 1.0 / std::sqrt(-options_.curvature);
}

double EmbeddingTraining::epoch(EmbeddingTable& table, std::int64_t epoch) const {
  const double sum =
      schedule_.mode == TrainingMode::batch ? batch_epoch(table, epoch) : pool_epoch(table, epoch);
  return sum / static_cast<double>(pairs());
}

double EmbeddingTraining::batch_epoch(EmbeddingTable& table, std::int64_t epoch) const {
  const auto order = to_buffer(device_, shuffled(items_, options_.seed, epoch));
  const auto loss = Buffer::allocate(device_, sizeof(double));
  const auto count = std::ssize(items_);
  std::vector in{operand(*offsets_, {1, links_.nodes() + 1}, ElementType::i64),
                 operand(*linked_, {1, pairs()}, ElementType::i32),
                 operand(*order, {1, count}, ElementType::i32),
                 operand(*weights_, {1, links_.nodes()}, ElementType::f64)};
  if (last_words_) in.push_back(operand(*last_words_, {1, links_.nodes()}, ElementType::i32));
  const std::array out{detail::operand_of(table.narrow), operand(*loss, {1, 1}, ElementType::f64)};
  launch(OpId::embed_train, in, out,
         EmbedTrainCall{.rate = schedule_.rate(epoch),
                        .scale = scale(),
                        .seed = options_.seed,
                        .epoch = epoch,
                        .batch = schedule_.batch,
                        .negatives = schedule_.negatives,
                        .grouped = options_.grouped,
                        .weighted = weighted_ && epoch < schedule_.burn_in,
                        .most_linked = most_linked_});
  double sum = 0.0;
  download(*loss, 0, &sum, sizeof sum);
  return sum;
}

double EmbeddingTraining::pool_epoch(EmbeddingTable& table, std::int64_t epoch) const {
  const bool wide = !table.wide.empty();
  const auto nodes = links_.nodes();
  const auto loss = Buffer::allocate(device_, sizeof(double));
  const auto doubles = wide ? table.wide.copy_on(device_) : nullptr;
  const std::array in{operand(*offsets_, {1, nodes + 1}, ElementType::i64),
                      operand(*linked_, {1, pairs()}, ElementType::i32),
                      operand(*preorder_, {1, nodes}, ElementType::i32),
                      operand(*sizes_, {1, nodes}, ElementType::i32),
                      operand(*weights_, {1, weighted_ ? nodes : 0}, ElementType::f64),
                      operand(*direct_, {1, std::ssize(links_.direct)}, ElementType::i32)};
  const std::array out{wide ? operand(*doubles, table.narrow.shape(), ElementType::f64)
                            : detail::operand_of(table.narrow),
                       operand(*loss, {1, 1}, ElementType::f64), detail::operand_of(table.narrow)};
  const bool euclidean = options_.manifold == "euclidean";
  launch(OpId::embed_pools, in, std::span(out).first(wide ? 3 : 2),
         EmbedPoolsCall{.rate = schedule_.rate(epoch),
                        .scale = scale(),
                        .power = schedule_.loss_power,
                        .unit = euclidean ? 1.0 / kEuclideanUnit : 1.0,
                        .parent = schedule_.parent,
                        .seed = options_.seed,
                        .epoch = epoch,
                        .negatives = schedule_.negatives,
                        .local = schedule_.local(epoch),
                        .grouped = options_.grouped,
                        .weighted = weighted_ && epoch < schedule_.burn_in,
                        .euclidean = euclidean});
  if (wide) table.wide = WidePoints(doubles);  // the kernel has written the float32 table, too
  double sum = 0.0;
  download(*loss, 0, &sum, sizeof sum);
  return sum;
}

LinkTraining::LinkTraining(std::string_view op, const Hierarchy& hierarchy,
                           const EmbeddingOptions& options)
    : options_(with_goal(options)),
      links_(links_for(op, hierarchy, options_)),
      schedule_(options_, hierarchy.len()),
      training_(links_, options_, schedule_) {}

EmbeddingTable LinkTraining::start(std::string_view op) const {
  return training_.table_of(initial_points(op, links_, options_, schedule_));
}

}  // namespace spiraltorch
