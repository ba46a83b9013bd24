#include "embed/grow/growing_table.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numeric>
#include <utility>

#include "embed/ball.hpp"
#include "embed/query/point_table.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/limits.hpp"

namespace spiraltorch::grow {
namespace {

// The largest norm that training allows.
double max_norm_of(const EmbeddingOptions& options) {
  return options.dtype == "float64" ? std::sqrt(1.0 - 1e-12) : kWidestRim;
}

double norm_of(std::span<const double> x) { return std::sqrt(ball::square(x)); }

// Returns a length unit for a Euclidean table, whose points may have any scale. In this unit, the
// points' root-mean-square distance from the origin is `kSteps`.
double flat_unit(const EmbeddingTable& table) {
  constexpr double kSteps = 4.0;
  const Tensor here = table.narrow.to({});
  const auto values = here.host();
  const double sum = std::accumulate(values.get(), values.get() + here.size(), 0.0,
                                     [](double s, float x) { return s + double{x} * double{x}; });
  const double unit = std::sqrt(sum / static_cast<double>(here.rows())) / kSteps;
  return unit > 0.0 ? unit : kEuclideanUnit;
}

std::size_t size_class(std::int64_t nodes) {
  return static_cast<std::size_t>(std::bit_width(static_cast<std::uint64_t>(nodes) + 1) - 1);
}

}  // namespace

GrowingTable::GrowingTable(const EmbeddingTable& former, const std::vector<std::int64_t>& before,
                           const NodeRows& links, const EmbeddingOptions& options)
    : device_(former.narrow.device()),
      dim_(options.dim),
      unit_(options.manifold == "euclidean" ? flat_unit(former) : 1.0),
      narrow_(before.size() * at(dim_)),
      wide_(former.wide.empty() ? 0 : narrow_.size()),
      fixed_(links, dim_, options.manifold == "euclidean"),
      placer_(fixed_, options.seed),
      below_(transpose(links)),
      max_norm_(max_norm_of(options)) {
  const Tensor here = former.narrow.to({});
  const auto rows = here.host();
  std::vector<double> x(at(dim_));
  for (std::int64_t node = 0; node < std::ssize(before); ++node) {
    check_interrupt();
    const std::int64_t row = before[at(node)];
    if (row < 0) continue;
    const float* from = rows.get() + row * dim_;
    std::copy_n(from, dim_, narrow_.begin() + node * dim_);
    if (wide_.empty()) {
      std::copy_n(from, dim_, x.begin());
    } else {
      std::copy_n(former.wide.values().begin() + row * dim_, dim_, x.begin());
      std::copy(x.begin(), x.end(), wide_.begin() + node * dim_);
    }
    for (double& v : x) v /= unit_;
    if (fixed_.is_flat()) max_norm_ = std::max(max_norm_, 2.0 * norm_of(x));
    fixed_.put(node, x);
  }
  if (fixed_.is_flat()) max_norm_ = std::min(max_norm_, max_norm_of(options) / unit_);
  fixed_.set_max_norm(max_norm_);
  fixed_.update_reaches();
}

void GrowingTable::put(std::int64_t node, std::vector<double> x) {
  for (double& v : x) v *= unit_;
  const std::vector<float> rounded = rounded_points(x, dim_);
  std::copy(rounded.begin(), rounded.end(), narrow_.begin() + node * dim_);
  if (wide_.empty()) {
    std::copy(rounded.begin(), rounded.end(), x.begin());
  } else {
    std::copy(x.begin(), x.end(), wide_.begin() + node * dim_);
  }
  for (double& v : x) v /= unit_;
  fixed_.put(node, x);
  const auto id = static_cast<std::int32_t>(node);
  fixed_.update_reaches({&id, 1});
  fixed_.update_reaches(below_.row(id));
}

// Computes the median norm of nodes, grouped by their number of descendants in powers of two.
void GrowingTable::measure_sizes() {
  std::array<std::vector<double>, 32> norms;
  for (std::int32_t node = 0; node < fixed_.size(); ++node) {
    if (!fixed_.has(node)) continue;
    const auto below = below_.row(node);
    const auto placed = std::ranges::count_if(below, [&](std::int32_t d) { return fixed_.has(d); });
    if (placed == 0) continue;
    norms[size_class(placed)].push_back(norm_of(fixed_.row(node)));
  }
  double last = max_norm_;
  for (std::size_t i = 0; i < norms.size(); ++i) {
    if (std::vector<double>& all = norms[i]; !all.empty()) {
      const auto middle = all.begin() + std::ssize(all) / 2;
      std::nth_element(all.begin(), middle, all.end());
      last = *middle;
    }
    norm_by_size_[i] = last;
  }
}

// Counts a search, and builds the index once the linear scans have taken about as long as building
// it.
void GrowingTable::count_search() {
  constexpr std::int64_t kSearchesBeforeIndex = 8;
  if (++searches_ == kSearchesBeforeIndex) fixed_.build_index();
}

// If a node's descendants are not yet placed, its norm is limited to the median of nodes with as
// many descendants, to leave room for them.
void GrowingTable::place(std::int64_t node) {
  count_search();
  const auto below = below_.row(static_cast<std::int32_t>(node));
  const bool awaits_descendants =
      std::ranges::any_of(below, [&](std::int32_t d) { return !fixed_.has(d); });
  if (awaits_descendants) {
    if (norm_by_size_[0] == 0.0) measure_sizes();
    fixed_.set_max_norm(norm_by_size_[size_class(std::ssize(below))]);
  }
  std::vector<double> x = placer_.find(node, below);
  fixed_.set_max_norm(max_norm_);
  put(node, std::move(x));
}

void GrowingTable::set_parents(NodeRows parents) {
  parents_ = std::move(parents);
  placer_.set_parents(parents_);
}

bool GrowingTable::improve(std::int64_t node) {
  count_search();
  const std::vector<double> from = fixed_.point(node).x;
  fixed_.remove(node);
  const auto below = below_.row(static_cast<std::int32_t>(node));
  fixed_.update_reaches(below);
  std::vector<double> x = placer_.improve(node, below, from);
  const bool moved = x != from;
  if (moved) {
    put(node, std::move(x));
  } else {  // restores the point exactly
    fixed_.put(node, from);
    fixed_.update_reaches(below);
  }
  return moved;
}

EmbeddingTable GrowingTable::table() const {
  const Tensor narrow(std::ssize(narrow_) / dim_, dim_, std::span<const float>(narrow_), kOnHost);
  return {narrow.to(device_), wide_};
}

}  // namespace spiraltorch::grow
