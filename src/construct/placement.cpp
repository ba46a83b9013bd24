#include <algorithm>
#include <atomic>
#include <deque>
#include <limits>
#include <utility>

#include "base/long_call.hpp"
#include "construct/constraints.hpp"
#include "construct/construction.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::construct {
namespace {

constexpr std::int64_t kTaskRows = 64;
constexpr std::int64_t kRoundTasks = 64;
constexpr float kClassWidth = 0.05F;  // log cap sizes this close count as equal
constexpr std::int64_t kMostConstraints = 2048;
constexpr int kAttempts = 8;
constexpr int kSearches = 4;                // range searches per attempt
constexpr std::int64_t kMostWork = 20'000;  // comparisons for each row, on average
constexpr float kSpread = 0.8F;             // spread of initial directions, in parent cap sizes
// These lengths are multiples of the cap's size.
constexpr float kInnerMargin = 0.6F;  // room around an inner node, for its descendants
constexpr float kLeafMargin = 0.1F;
constexpr float kSearchSlack = 0.2F;  // how far a point may move without a new range search
constexpr float kSizeSpread = 0.06F;  // how much smaller an earlier cap may be

using Rows = std::vector<std::int32_t>;

// A task that places consecutive rows of nearly equal cap size (one level class), in order.
class PlacementTask {
 public:
  PlacementTask(CapIndex& index, const PlacementOptions& options)
      : index_(index),
        options_(options),
        own_(index.caps.dim(), kTaskRows),
        constraints_(index.caps.dim(), kMostConstraints, options.precision),
        x_(at(index.caps.dim())),
        best_(x_),
        searched_at_(x_) {}

  // Places the rows without writing to the index. The whole placement stops once `failures_left` is
  // negative.
  void place(std::span<const std::int32_t> rows, std::atomic<std::int64_t>& failures_left) {
    rows_ = rows;
    extent_ = 0;
    failed_ = 0;
    for (count_ = 0; count_ < std::ssize(rows) && failures_left >= 0; ++count_) {
      if (!place_next()) {
        failed_ |= std::uint64_t{1} << count_;
        --failures_left;
      }
      own_.set_centre(count_, best_.data());
      own_.inner(count_) = cap_size(index_.norms[at(rows[at(count_)])]);
      extent_ = std::max(extent_, own_.chord(0, best_.data()) + own_.inner(count_));
    }
  }

  // Stores a bounding ball of this task's caps as entry `i` of `bounds`.
  void put_bounds(CapBlocks& bounds, std::int64_t i) const {
    bounds.set_centre(i, own_.centre(0), kLanes);
    bounds.inner(i) = extent_;
  }

  // Writes this task's caps to the index, except those that collide with a cap of an earlier task.
  void commit(const std::deque<PlacementTask>& tasks, const CapBlocks& bounds,
              std::int64_t earlier) {
    extents.clear();
    deferred.clear();
    for (std::int64_t i = 0; i < count_; ++i) {
      const std::int32_t row = rows_[at(i)];
      const float size = own_.inner(i);
      own_.get_centre(i, x_.data());
      bool collides = false;
      bounds.find(0, earlier, x_.data(), slack_of(size), [&](std::int64_t task) {
        collides = collides || tasks[at(task)].collides(x_.data(), row, slack_of(size));
      });
      if (collides && !options_.is_core_start && (failed_ >> i & 1U) == 0) {
        deferred.push_back(row);
        continue;
      }
      index_.set(row, x_.data(), size);
      index_.collect_extents(row, x_.data(), size, extents);
    }
  }

  [[nodiscard]] std::int64_t work() const { return searched_ + constraints_.work(); }

  CapIndex::Extents extents;
  Rows deferred;

 private:
  [[nodiscard]] float slack_of(float size) const {
    return kSizeSpread * size + options_.precision.error(size);
  }

  [[nodiscard]] bool collides(const float* x, std::int32_t row, float slack) const {
    bool out = false;
    own_.find(0, count_, x, slack, [&](std::int64_t i) {
      const double other = index_.norms[at(rows_[at(i)])];
      out = out || own_.chord(i, x) < constraints_.separation(index_.norms[at(row)], other);
    });
    return out;
  }

  [[nodiscard]] std::int32_t parent_of(std::int64_t row) const {
    return index_.scaffold.rows[at(row)].parent;
  }

  // Adds the row's ancestors up to the root, or up to the anchor if the row is in a tree below the
  // core. Returns that top row.
  std::int32_t add_ancestors(std::int32_t row) {
    path_.clear();
    while ((row = parent_of(row)) > 0) {
      path_.push_back(row);
      constraints_.add_ancestor(index_.caps.centre(row), index_.norms[at(row)]);
      if (!options_.is_core_start && index_.scaffold.rows[at(row)].in_core) break;
    }
    return row;
  }

  void add_siblings(std::int32_t row) {
    for (std::int64_t i = row - 1; parent_of(i) == parent_of(row); --i) {
      if (index_.caps.inner(i) < 0) continue;
      constraints_.add_unrelated(index_.caps.centre(i), index_.norms[at(i)]);
    }
    for (std::int64_t i = count_ - 1; i >= 0 && parent_of(rows_[at(i)]) == parent_of(row); --i) {
      constraints_.add_unrelated(own_.centre(i), index_.norms[at(rows_[at(i)])]);
    }
  }

  void add_near_caps(std::int32_t top, float slack) {
    searched_ += index_.find(top, x_.data(), slack, stack_, [&](std::int64_t row) {
      if (std::ranges::binary_search(path_, row, std::greater{})) return;
      constraints_.add_unrelated(index_.caps.centre(row), index_.norms[at(row)]);
    });
    own_.find(0, count_, x_.data(), slack, [&](std::int64_t i) {
      constraints_.add_unrelated(own_.centre(i), index_.norms[at(rows_[at(i)])]);
    });
  }

  // Projects onto the constraints of all nearby caps, and searches again if the point leaves the
  // searched range.
  float project_among_all(std::int32_t top, float size, float margin) {
    const float range = margin + kSearchSlack * size;
    float violation = 0;
    for (int search = 0; search < kSearches; ++search) {
      constraints_.truncate(std::ssize(path_));
      add_near_caps(top, range + slack_of(size));
      searched_at_ = x_;
      violation = constraints_.project(x_, search == 0 ? margin : 0);
      if (chord_between(x_, searched_at_) <= range) return violation;
    }
    return violation + slack_of(size);
  }

  // Places the next row, and leaves the direction with the smallest violation in `best_`.
  bool place_next() {
    const std::int32_t row = rows_[at(count_)], parent = parent_of(row);
    const float size = std::min(cap_size(index_.norms[at(row)]), 0.7F);
    const float margin = size * (index_.scaffold.need[at(row)] > 0 ? kInnerMargin : kLeafMargin);
    constraints_.reset(index_.norms[at(row)]);
    const std::int32_t top = add_ancestors(row);
    const float spread = kSpread * cap_size(index_.norms[at(parent)]);
    float least = std::numeric_limits<float>::infinity();
    for (int attempt = 0; attempt < kAttempts && least > 0; ++attempt) {
      draw_direction(x_, index_.caps.centre(parent), spread, options_.seed, row, attempt);
      constraints_.truncate(std::ssize(path_));
      add_siblings(row);
      (void)constraints_.project(x_, margin);
      const float violation = options_.is_core_start ? 0 : project_among_all(top, size, margin);
      if (violation < least) best_ = x_;
      least = std::min(least, violation);
    }
    return least == 0;
  }

  CapIndex& index_;
  const PlacementOptions& options_;
  std::span<const std::int32_t> rows_;
  CapBlocks own_;  // the caps of the rows that this task has placed
  std::int64_t count_ = 0;
  std::uint64_t failed_ = 0;  // one bit per row, set if its placement failed
  float extent_ = 0;
  Constraints constraints_;
  std::int64_t searched_ = 0;
  Rows path_, stack_;
  std::vector<float> x_, best_, searched_at_;
};

// Groups rows into classes of nearly equal level (log cap size), largest first. A child's class
// comes after its parent's.
std::vector<Rows> classes_of(const Scaffold& scaffold, const std::vector<float>& levels,
                             bool of_core) {
  std::vector<Rows> out;
  Rows class_of = large_list<std::int32_t>(levels.size());
  const float top = std::ranges::max(levels);
  for (std::size_t row = 1; row < levels.size(); ++row) {
    if (scaffold.rows[row].in_core != of_core) continue;
    const auto own = static_cast<std::int32_t>((top - levels[row]) / kClassWidth);
    class_of[row] = std::max(own, class_of[at(scaffold.rows[row].parent)] + 1);
    if (class_of[row] >= std::ssize(out)) out.resize(at(class_of[row] + 1));
    out[at(class_of[row])].push_back(static_cast<std::int32_t>(row));
  }
  return out;
}

class Placement {
 public:
  Placement(CapIndex& index, const PlacementOptions& options)
      : index_(index), options_(options), bounds_(index.caps.dim(), kRoundTasks) {}

  // Places one class of rows in rounds of parallel tasks. The tasks of a round lie far apart in the
  // tree, so that few of their caps collide.
  bool place_class(Rows rows) {
    while (!rows.empty()) {
      const std::int64_t runs = (std::ssize(rows) + kTaskRows - 1) / kTaskRows;
      const std::int64_t rounds = (runs + kRoundTasks - 1) / kRoundTasks;
      Rows deferred;
      for (std::int64_t round = 0; round < rounds; ++round) {
        std::vector<std::span<const std::int32_t>> parts;
        for (std::int64_t run = round; run < runs; run += rounds) {
          const std::span rest = std::span(rows).subspan(at(run * kTaskRows));
          parts.emplace_back(rest.first(std::min(rest.size(), at(kTaskRows))));
        }
        if (!run_round(parts, deferred)) return false;
      }
      rows = std::move(deferred);
      std::ranges::sort(rows);
    }
    return true;
  }

 private:
  bool run_round(const std::vector<std::span<const std::int32_t>>& parts, Rows& deferred) {
    check_interrupt();
    const std::int64_t count = std::ssize(parts);
    while (std::ssize(tasks_) < count) tasks_.emplace_back(index_, options_);
    parallel_blocks(count, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      tasks_[at(i)].place(parts[at(i)], failures_left_);
      tasks_[at(i)].put_bounds(bounds_, i);
    });
    std::int64_t work = 0;
    for (const PlacementTask& task : tasks_) work += task.work();
    if (failures_left_ < 0 || work > kMostWork * index_.scaffold.size()) return false;
    parallel_blocks(count, 1, [&](std::int64_t i, std::int64_t, std::int64_t) {
      tasks_[at(i)].commit(tasks_, bounds_, i);
    });
    for (std::int64_t i = 0; i < count; ++i) {
      const PlacementTask& task = tasks_[at(i)];
      index_.apply(task.extents);
      deferred.insert(deferred.end(), task.deferred.begin(), task.deferred.end());
      LongCall::step(std::ssize(parts[at(i)]) - std::ssize(task.deferred));
    }
    return true;
  }

  CapIndex& index_;
  const PlacementOptions& options_;
  std::deque<PlacementTask> tasks_;
  CapBlocks bounds_;  // by task
  std::atomic<std::int64_t> failures_left_{options_.most_failures};
};

}  // namespace

bool place_caps(CapIndex& index, const std::vector<float>& levels,
                const PlacementOptions& options) {
  Placement placement(index, options);
  for (Rows& rows : classes_of(index.scaffold, levels, options.is_core_start)) {
    if (!placement.place_class(std::move(rows))) return false;
  }
  return true;
}

}  // namespace spiraltorch::construct
