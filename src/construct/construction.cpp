#include "construct/construction.hpp"

#include <algorithm>
#include <utility>

#include "base/long_call.hpp"
#include "construct/core.hpp"
#include "construct/placement.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::construct {
namespace {

// The root's level for each unit of its need predicts success.
constexpr double kSafeRate = 0.8;
constexpr double kHopelessRate = 0.45;
constexpr double kLeastCoreRate = 0.6;
// Ancestors outside the spanning tree, for each node and dimension, beyond which training wins.
constexpr std::int64_t kMostExtraAncestors = 3;
constexpr double kStartRim = 5;   // of the core, before the descent
constexpr double kCoreInset = 2;  // the core stays this far inside the leaves
// From this size on, training stays below `kLargeMap`, and is slow.
constexpr std::int64_t kLargeHierarchy = 20'000;
constexpr double kLargeMap = 0.965;
constexpr double kNearlyExactMap = 0.998;

class Builder {
 public:
  Builder(const SpanningTree& tree, const Options& options, Effort effort)
      : tree_(tree), options_(options), effort_(effort) {}

  // A deep tree needs leaves farther out, and a long chain at its top norms near 0.
  [[nodiscard]] Construction build_forest() {
    const double rim = precision_.rim, deep = precision_.deep_rim;
    Construction best;
    for (const Levels scale : {Levels{rim, 2}, {deep, 2}, {deep, 1e4}, {deep, 1e6}}) {
      if (rate(scale) < (scale.rim == rim ? kSafeRate : kHopelessRate)) continue;
      const LongCall call("construct", scaffold_.size());
      index_.clear();
      if (!place_caps(index_, set_norms(scale), placement())) continue;
      Construction next = certified();
      if (next.certificate.inexact == 0) return next;
      if (!best.has_points() || next.certificate.least_map > best.certificate.least_map) {
        best = std::move(next);
      }
      if (effort_ != Effort::exact && tree_.size() >= kLargeHierarchy &&
          best.beats_training(tree_.size())) {
        break;
      }
    }
    return best.has_points() ? std::move(best) : no_room();
  }

  [[nodiscard]] Construction build_graph() {
    const Levels usual{precision_.rim, 2};
    const Levels scale = rate(usual) < kSafeRate ? Levels{precision_.deep_rim, 2} : usual;
    if (effort_ != Effort::utmost && (options_.dim < 4 || rate(scale) < kLeastCoreRate)) {
      return no_room();
    }
    const auto core = std::ranges::count(scaffold_.rows, true, &Scaffold::Row::in_core);
    const LongCall call("construct", scaffold_.size() + core);
    (void)place_caps(index_, set_norms({kStartRim, 2}), {precision_, options_.seed, true});
    std::vector<float> levels = scaffold_.need;
    for (std::size_t row = 1; row < levels.size(); ++row) {
      levels[row] *= static_cast<float>(hanging_rate(options_.dim));
      const Scaffold::Row& own = scaffold_.rows[row];
      if (!own.in_core || own.node == Scaffold::kAnchor)
        index_.norms[row] = scale.norm(levels[row]);
    }
    fit_core(index_, tree_, scale.rim - kCoreInset);
    return place_caps(index_, levels, placement()) ? certified() : no_room();
  }

 private:
  [[nodiscard]] double rate(Levels scale) const { return scale.of_root() / scaffold_.need[0]; }

  [[nodiscard]] PlacementOptions placement() const {
    const std::int64_t share = effort_ == Effort::utmost ? tree_.size() / 4 : tree_.size() / 50;
    return {precision_, options_.seed, false, 4 + (effort_ == Effort::exact ? 0 : share)};
  }

  [[nodiscard]] Construction no_room() const {
    std::vector<std::int32_t> depths(tree_.order().size(), 0);
    for (const std::int32_t node : tree_.order()) {
      const std::int32_t parent = tree_.parent()[at(node)];
      if (parent >= 0) depths[at(node)] = depths[at(parent)] + 1;
    }
    return {.obstacle = text(options_.dim, options_.dim == 1 ? " dimension" : " dimensions", " in ",
                             options_.dtype, " cannot hold the caps of ", tree_.size(),
                             " nodes of depth ", std::ranges::max(depths))};
  }

  std::vector<float> set_norms(Levels scale) {
    std::vector<float> levels = scale.assign(scaffold_);
    parallel_for(scaffold_.size() - 1, 1 << 14, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        index_.norms[at(i + 1)] = scale.norm(levels[at(i + 1)]);
      }
    });
    return levels;
  }

  [[nodiscard]] Construction certified() const {
    Construction out;
    out.certificate = options_.dtype == "float64" ? write(out.wide) : write(out.narrow);
    return out;
  }

  template <class T>
  Certificate write(std::vector<T>& points) const {
    const std::int64_t dim = options_.dim;
    points = large_list<T>(at(tree_.size() * dim));
    parallel_for(scaffold_.size(), 1 << 12, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t row = std::max<std::int64_t>(begin, 1); row < end; ++row) {
        const std::int32_t node = scaffold_.rows[at(row)].node;
        if (node >= 0) index_.caps.get_point(row, index_.norms[at(row)], &points[at(node * dim)]);
      }
    });
    return certify(points.data(), index_, tree_, precision_);
  }

  const SpanningTree& tree_;
  const Options& options_;
  Effort effort_;
  const Precision precision_ = Precision::of(options_.dtype == "float64");
  const Scaffold scaffold_{tree_, options_.dim, precision_.rim};
  CapIndex index_{scaffold_, options_.dim};
};

}  // namespace

bool Construction::beats_training(std::int64_t nodes) const {
  return has_points() &&
         certificate.least_map >= (nodes >= kLargeHierarchy ? kLargeMap : kNearlyExactMap);
}

Construction construct(NodeRows parents, std::vector<std::int32_t> order, const Options& options,
                       Effort effort) {
  if (options.dim < 2) return {.obstacle = "caps need at least 2 dimensions"};
  const double allowed = static_cast<double>(kMostExtraAncestors * std::ssize(order)) *
                         static_cast<double>(options.dim);
  const auto most_extra = static_cast<std::int64_t>(
      effort == Effort::utmost ? kMostPairs : std::min<double>(allowed, kMostPairs));
  const SpanningTree tree(parents, std::move(order), most_extra);
  parents = {};
  if (tree.is_dense()) {
    return {.obstacle =
                text("too many nodes have several parents for ", options.dim, " dimensions")};
  }
  Builder builder(tree, options, effort);
  return tree.joins().empty() ? builder.build_forest() : builder.build_graph();
}

}  // namespace spiraltorch::construct
