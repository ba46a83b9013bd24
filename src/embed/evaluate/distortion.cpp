// `evaluate_distances`: average and worst-case distortion of embedded distances against
// shortest-path lengths. The optimal scale is a weighted median, found by two histogram passes.
#include "spiraltorch/embed/distortion.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/checks.hpp"
#include "base/index.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "embed/train/distances/paths.hpp"
#include "hierarchy/cycles.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch {
namespace {

// The most pairs held in memory and evaluated by default: all pairs of 6,325 nodes.
constexpr std::int64_t kMaxPairs = 20'000'000;
// The first Philox block of this file's random stream. The stream of training for the goal
// "distances" begins at 6 << 60.
constexpr std::uint64_t kBlocks = std::uint64_t{7} << 60;
constexpr float kNone = -1.0F;  // marks a pair without a path

// Returns all nodes, with a random sample of size `sample` first.
std::vector<std::int32_t> shuffle_prefix(std::int64_t nodes, std::int64_t sample,
                                         std::uint64_t seed) {
  std::vector<std::int32_t> out(at(nodes));
  std::iota(out.begin(), out.end(), 0);
  for (std::size_t i = 0; i < at(sample); ++i) shuffle_step(out, i, seed, kBlocks);
  return out;
}

// The ratios of embedded distance to path length, for all pairs (i, j) with i < `from` and i < j.
// Only one batch of nodes is held in memory, so each pass recomputes the other batches.
class Ratios {
 public:
  Ratios(const PointTable& table, std::span<const std::int64_t> rows, const PathLengths& paths,
         std::vector<std::int32_t> order, std::int64_t from)
      : table_(table), rows_(rows), paths_(paths), order_(std::move(order)), from_(from) {
    batch_.reserve(at(std::min(pairs_before(from), kMaxPairs)));
  }

  template <class Visit>
  void for_each(Visit visit) {
    constexpr std::size_t kBetweenChecks = std::size_t{1} << 20;
    for (std::int64_t first = 0; first < from_; first = end_) {
      if (first != first_) measure_from(first);
      for (std::size_t i = 0; i < batch_.size(); ++i) {
        if (i % kBetweenChecks == 0) check_interrupt();
        if (batch_[i] >= 0) visit(batch_[i]);
      }
    }
  }

 private:
  [[nodiscard]] std::int64_t pairs_before(std::int64_t i) const {
    return i * (std::ssize(order_) - 1) - i * (i - 1) / 2;
  }

  void measure_from(std::int64_t first) {
    const std::int64_t before = pairs_before(first);
    first_ = first;
    end_ = first + 1;
    while (end_ < from_ && pairs_before(end_ + 1) - before <= kMaxPairs) ++end_;
    batch_.resize(at(pairs_before(end_) - before));
    parallel_for(end_ - first, 1, [&](std::int64_t begin, std::int64_t end) {
      std::vector<double> lengths(at(paths_.vertices()));
      for (std::int64_t i = first + begin; i < first + end; ++i) {
        const std::int32_t node = order_[at(i)];
        paths_.lengths_from(node, lengths);
        float* ratio = batch_.data() + (pairs_before(i) - before);
        for (const std::int32_t other : std::span(order_).subspan(at(i) + 1)) {
          const double length = lengths[at(other)];
          const double apart = table_.distance(rows_[at(node)], rows_[at(other)]);
          *ratio++ = length > 0 ? static_cast<float>(apart / length) : kNone;
        }
      }
    });
  }

  const PointTable& table_;
  std::span<const std::int64_t> rows_;
  const PathLengths& paths_;
  std::vector<std::int32_t> order_;
  std::int64_t from_;
  std::int64_t first_ = -1, end_ = 0;  // the nodes of the batch
  std::vector<float> batch_;
};

// A histogram bin of ratios that share 16 bits. Sorting positive floats by their bit patterns sorts
// them by value.
struct Bin {
  std::int64_t count = 0;
  double sum = 0.0;

  void add(float ratio) {
    ++count;
    sum += static_cast<double>(ratio);
  }
};
constexpr std::uint32_t kBins = 1U << 16U;

// Finds the bin in which the cumulative sum of ratios passes `rest`, and subtracts the earlier bins
// from `rest`.
std::uint32_t find_median_bin(std::span<const Bin> bins, double& rest) {
  std::uint32_t found = 0;
  for (std::uint32_t i = 0; i < kBins; ++i) {
    if (bins[i].count == 0) continue;
    found = i;
    if (bins[i].sum > rest) break;
    rest -= bins[i].sum;
  }
  return found;
}

// Returns Σ|ratio/scale − 1|. No bin may have ratios on both sides of the scale.
double deviation(std::span<const Bin> bins, double scale) {
  double sum = 0.0;
  for (const Bin& bin : bins) sum += std::abs(bin.sum / scale - static_cast<double>(bin.count));
  return sum;
}

// The deviation is smallest when the scale is the median of the ratios, each weighted by its value.
// One pass finds the upper 16 bits of that median, and a second pass the lower 16.
DistanceEvaluation summarise(Ratios& ratios) {
  DistanceEvaluation out;
  std::vector<Bin> coarse(kBins), fine(kBins);
  float least = std::numeric_limits<float>::infinity(), most = 0.0F;
  ratios.for_each([&](float ratio) {
    coarse[std::bit_cast<std::uint32_t>(ratio) / kBins].add(ratio);
    least = std::min(least, ratio);
    most = std::max(most, ratio);
  });
  double half = 0.0;
  for (const Bin& bin : coarse) {
    out.pairs += bin.count;
    half += bin.sum / 2;
  }
  if (out.pairs == 0) return out;
  out.worst_distortion = least > 0 ? static_cast<double>(most) / static_cast<double>(least)
                                   : std::numeric_limits<double>::infinity();
  if (!(most > 0)) {  // all nodes coincide
    out.average_distortion = 1.0;
    return out;
  }
  const std::uint32_t upper = find_median_bin(coarse, half);
  ratios.for_each([&](float ratio) {
    const auto bits = std::bit_cast<std::uint32_t>(ratio);
    if (bits / kBins == upper) fine[bits % kBins].add(ratio);
  });
  coarse[upper] = {};
  out.scale =
      static_cast<double>(std::bit_cast<float>(upper * kBins + find_median_bin(fine, half)));
  out.average_distortion =
      (deviation(coarse, out.scale) + deviation(fine, out.scale)) / static_cast<double>(out.pairs);
  return out;
}

DistanceEvaluation measure_distortion(const PointTable& table, const EmbeddedNodes& nodes,
                                      const Hierarchy& hierarchy,
                                      std::optional<std::int64_t> sample, std::uint64_t seed) {
  const std::vector<std::int64_t> rows = rows_in(nodes, hierarchy);
  if (shares_rows(rows)) {
    return measure_distortion(table, nodes, joined_by(hierarchy, rows, nodes.names), sample, seed);
  }
  const std::int64_t count = hierarchy.size();
  // the last node has no later node to pair with
  const std::int64_t all = std::max<std::int64_t>(1, count - 1);
  const bool few = all <= 2 * kMaxPairs / count;
  const std::int64_t from =
      std::min(all, sample.value_or(few ? all : std::max<std::int64_t>(1, kMaxPairs / count)));
  const PathLengths paths(hierarchy);
  Ratios ratios(table, rows, paths, shuffle_prefix(count, from < all ? from : 0, seed), from);
  DistanceEvaluation out = summarise(ratios);
  if (out.pairs == 0)
    warn_model("there are no connected nodes to evaluate, so the scores say nothing");
  out.scale /= paths.unit();
  out.sampled = from < all;
  return out;
}

}  // namespace

DistanceEvaluation HierarchyEmbedding::evaluate_distances(const Hierarchy& hierarchy,
                                                          std::optional<std::int64_t> sample,
                                                          std::uint64_t seed) const {
  constexpr const char* kName = "evaluate_distances";
  const State now = finite(kName);
  check_count(kName, "sample", sample.value_or(1), 1);
  require(hierarchy.size() > 0, Errc::empty_input, kName, "the hierarchy has no nodes");
  return measure_distortion(places(now), *now->nodes, hierarchy, sample, seed);
}

std::string to_text(const DistanceEvaluation& e) {
  return text("DistanceEvaluation(average_distortion=", e.average_distortion,
              ", worst_distortion=", e.worst_distortion, ", scale=", e.scale, ", pairs=", e.pairs,
              ")");
}

}  // namespace spiraltorch
