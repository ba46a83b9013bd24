#include "embed/grow/cap_finder.hpp"

#include <algorithm>
#include <array>
#include <numeric>

#include "base/index.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::construct {
namespace {

constexpr std::size_t kCapsInLeaf = 32;
constexpr std::size_t kFewestIndexed = 256;  // fewer caps are scanned as fast as a tree is searched
constexpr std::int64_t kScansPerBuild = 200;
constexpr std::size_t kTreeGrowth = 4;  // each tree is this many times as large as the next
constexpr std::size_t kSplitSample = 32;
constexpr float kExtentRounding = 1e-6F;

/// The centres of caps while a tree is built, with a row for each.
class CapPoints {
 public:
  using Part = std::span<std::int32_t>;

  CapPoints(const CapBlocks& caps, std::span<const std::int32_t> rows)
      : dim_(at(caps.dim())), centres_(rows.size() * dim_) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      caps.get_centre(rows[i], &centres_[i * dim_]);
      sizes.push_back(caps.inner(rows[i]));
    }
  }
  [[nodiscard]] std::span<const float> operator[](std::int32_t i) const {
    return {&centres_[at(i) * dim_], dim_};
  }

  /// Reorders a part into two, each with at least an eighth, and returns the size of the first. The
  /// cut lies in the widest gap of a sample along its diameter, so that clusters stay whole.
  [[nodiscard]] std::size_t split(Part part) const {
    std::array<std::int32_t, kSplitSample> sample{};
    for (std::size_t i = 0; i < kSplitSample; ++i) {
      sample[i] = part[i * part.size() / kSplitSample];
    }
    const auto farthest = [&](std::span<const float> from) {
      return (*this)[*std::ranges::max_element(
          sample, {}, [&](std::int32_t i) { return chord_between((*this)[i], from); })];
    };
    const auto one = farthest((*this)[sample[0]]), other = farthest(one);
    const auto position = [&](std::int32_t i) {
      float sum = 0;
      for (std::size_t k = 0; k < dim_; ++k) {
        sum += ((*this)[i][k] - one[k]) * (other[k] - one[k]);
      }
      return sum;
    };

    std::array<float, kSplitSample> sorted{}, gaps{};
    std::ranges::transform(sample, sorted.begin(), position);
    std::ranges::sort(sorted);
    std::adjacent_difference(sorted.begin(), sorted.end(), gaps.begin());
    const auto middle = std::span(gaps).subspan(kSplitSample / 4, kSplitSample / 2);
    const std::size_t widest =
        kSplitSample / 4 + at(std::ranges::max_element(middle) - middle.begin());
    const float cut = sorted[widest] - gaps[widest] / 2;
    const auto is_below = [&](std::int32_t i) { return position(i) < cut; };
    const std::size_t below = at(std::partition(part.begin(), part.end(), is_below) - part.begin());
    return std::clamp(below, part.size() / 8, part.size() - part.size() / 8);
  }

  /// Sets `centre` to the part's mean, and returns the radius around it that covers all caps.
  [[nodiscard]] float cover(Part part, std::vector<float>& centre) const {
    std::vector<double> sum(dim_);
    for (const std::int32_t i : part) {
      std::ranges::transform(sum, (*this)[i], sum.begin(), std::plus{});
    }
    centre.resize(dim_);
    for (std::size_t k = 0; k < dim_; ++k) {
      centre[k] = static_cast<float>(sum[k] / static_cast<double>(part.size()));
    }
    float extent = 0;
    for (const std::int32_t i : part) {
      extent = std::max(extent, chord_between((*this)[i], centre) + sizes[at(i)]);
    }
    return extent + kExtentRounding * (1 + 100 * extent);
  }

  std::vector<float> sizes;

 private:
  std::size_t dim_;
  std::vector<float> centres_;
};

}  // namespace

/// An entry is a cap with its size as the inner threshold, or a ball around further entries with
/// its radius as the outer threshold.
class CapFinder::BallTree {
 public:
  // A leaf has at least four caps, so there are under half as many balls as caps.
  BallTree(const CapBlocks& caps, std::vector<std::int32_t> given)
      : rows(std::move(given)), entries_(caps.dim(), std::ssize(rows) * 3 / 2) {
    std::vector<std::int32_t> all(rows.size());
    std::iota(all.begin(), all.end(), 0);
    top_ = build(CapPoints(caps, rows), all);
  }

  void find(const float* x, float slack, std::vector<std::int32_t>& out) const {
    find(top_, x, slack, out);
  }

  std::vector<std::int32_t> rows;

 private:
  struct Link {
    std::int32_t first = 0, count = 0;  // a ball's entries; a cap has its row in `first`
  };

  Link build(const CapPoints& points, CapPoints::Part all) {
    check_interrupt();
    const auto first = static_cast<std::int32_t>(links_.size());
    if (all.size() <= kCapsInLeaf) {
      for (const std::int32_t i : all) {
        append(points[i], {points.sizes[at(i)], CapBlocks::kNever}, {rows[at(i)]});
      }
      return {first, static_cast<std::int32_t>(all.size())};
    }

    // Split the largest part until there is one for each lane.
    std::vector<CapPoints::Part> parts{all};
    while (std::ssize(parts) < kLanes) {
      CapPoints::Part& largest = *std::ranges::max_element(parts, {}, std::ranges::size);
      if (largest.size() <= kCapsInLeaf) {
        break;
      }
      const CapPoints::Part whole = largest;
      largest = whole.first(points.split(whole));
      parts.push_back(whole.subspan(largest.size()));
    }
    std::vector<float> centre;
    for (const CapPoints::Part part : parts) {
      const float extent = points.cover(part, centre);
      append(centre, {CapBlocks::kNever, extent}, {});
    }
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const Link below = build(points, parts[i]);
      links_[at(first) + i] = below;
    }
    return {first, static_cast<std::int32_t>(parts.size())};
  }

  void append(std::span<const float> centre, std::pair<float, float> thresholds, Link link) {
    const std::int64_t entry = std::ssize(links_);
    entries_.set_centre(entry, centre.data());
    entries_.inner(entry) = thresholds.first;
    entries_.outer(entry) = thresholds.second;
    links_.push_back(link);
  }

  void find(Link ball, const float* x, float slack, std::vector<std::int32_t>& out) const {
    const auto take = [&](std::int64_t entry) { out.push_back(links_[at(entry)].first); };
    const auto descend = [&](std::int64_t entry) { find(links_[at(entry)], x, slack, out); };
    entries_.compare(ball.first, ball.first + ball.count, x, {slack, slack * (1 + 1e-4F)},
                     [&](std::int64_t first, LaneMasks masks, std::uint32_t valid) {
                       for_each_lane(masks.inner & valid, first, take);
                       for_each_lane(masks.outer & valid, first, descend);
                     });
  }

  CapBlocks entries_;
  std::vector<Link> links_;  // by entry
  Link top_;
};

CapFinder::CapFinder(const CapBlocks& caps, std::int64_t capacity)
    : caps_(caps), recent_(caps.dim(), capacity) {}

CapFinder::~CapFinder() = default;

void CapFinder::add(std::int32_t row) {
  const std::int64_t entry = std::ssize(recent_rows_);
  recent_.set_centre(entry, caps_.centre(row), kLanes);
  recent_.inner(entry) = caps_.inner(row);
  recent_rows_.push_back(row);
}

void CapFinder::index_recent_caps() {
  std::vector<std::int32_t> rows = std::exchange(recent_rows_, {});
  for (; !trees_.empty() && trees_.back()->rows.size() < kTreeGrowth * rows.size();
       trees_.pop_back()) {
    rows.insert(rows.end(), trees_.back()->rows.begin(), trees_.back()->rows.end());
  }
  trees_.push_back(std::make_unique<BallTree>(caps_, std::move(rows)));
  scanned_ = 0;
}

std::span<const std::int32_t> CapFinder::find(const float* x, float slack) {
  if (recent_rows_.size() >= kFewestIndexed &&
      scanned_ > kScansPerBuild * std::ssize(recent_rows_)) {
    index_recent_caps();
  }
  found_.clear();
  scanned_ += std::ssize(recent_rows_);
  recent_.find(0, std::ssize(recent_rows_), x, slack,
               [this](std::int64_t entry) { found_.push_back(recent_rows_[at(entry)]); });
  for (const auto& tree : trees_) {
    tree->find(x, slack, found_);
  }
  std::ranges::sort(found_);
  return found_;
}

}  // namespace spiraltorch::construct
