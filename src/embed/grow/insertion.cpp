#include "embed/grow/insertion.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <utility>

#include "base/index.hpp"
#include "base/long_call.hpp"
#include "construct/constraints.hpp"
#include "embed/grow/cap_finder.hpp"
#include "embed/grow/growing_table.hpp"

namespace spiraltorch::construct {
namespace {

// The radii to try, as fractions of the allowed range. `kOutwards` is for a node without old
// descendants, whose cap should be as large as possible. `kBetween` is for an ancestor of old
// nodes.
constexpr std::array kOutwards{0.0, 0.0, 0.1, 0.2, 0.35, 0.5, 0.7, 0.9};
constexpr std::array kBetween{0.5, 0.25, 0.75, 0.1, 0.9, 0.03};
constexpr int kScans = 4;                 // searches for nearby caps per radius
constexpr std::int64_t kMostNear = 4096;  // the most unrelated caps that constrain a node

enum class Relation : std::uint8_t { none, ancestor, descendant, self };

// The caps of all rows, and the relatives of the node that is being placed.
class GrowingCaps {
 public:
  GrowingCaps(const EmbeddingTable& former, const std::vector<std::int64_t>& before,
              const Growth& growth, const EmbeddingOptions& options)
      : options_(options),
        growth_(growth),
        descendants_(transpose(growth.ancestors)),
        size_(std::ssize(before)),
        points_(at(size_ * dim_)),
        norms_(at(size_), -1),
        relations_(at(size_), Relation::none) {
    const Tensor host = former.narrow.to({});
    const auto narrow = host.host();
    for (std::int64_t row = 0; row < size_; ++row) {
      const std::int64_t first = before[at(row)] * dim_;
      if (first < 0) continue;
      former.wide.empty() ? std::copy_n(narrow.get() + first, dim_, point(row))
                          : std::copy_n(&former.wide.values()[at(first)], dim_, point(row));
      add_cap(row);
    }
  }

  // Places a node, and returns whether all constraints hold. If they do not, the node gets the
  // point with the smallest violation.
  bool place(std::int32_t node) {
    relate(node);
    double inner = 0, outer = precision_.limit;
    std::int64_t lowest = node, old_descendants = 0;
    for (const std::int32_t row : relatives_) {
      const double radius = radius_at(norms_[at(row)]);
      if (relations_[at(row)] == Relation::descendant) {
        ++old_descendants;
        outer = std::min(outer, radius);
      } else if (radius > inner) {
        inner = radius;
        lowest = row;
      }
    }
    if (old_descendants == 0) {  // room for the descendants that are still to come
      const auto awaited = static_cast<double>(descendants_.size(node));
      inner =
          std::max(precision_.rim - std::log1p(awaited), inner + (outer - inner) / (4 + awaited));
    }
    Constraints constraints(dim_, std::ssize(relatives_) + std::min(size_, kMostNear), precision_);
    std::vector<float> best;
    float least = std::numeric_limits<float>::infinity();
    double best_norm = 0;
    int attempt = 0;
    for (const double fraction :
         old_descendants == 0 ? std::span<const double>(kOutwards) : kBetween) {
      const double norm =
          norm_at(std::clamp(inner + fraction * (outer - inner), 1e-6, precision_.limit));
      draw_direction(x_, caps_.centre(lowest), 0.8F * cap_size(std::max(0.0, norms_[at(lowest)])),
                     options_.seed, node, attempt++);
      const float violation = project(constraints, norm, descendants_.size(node) > old_descendants);
      if (violation < least) std::tie(least, best, best_norm) = std::tie(violation, x_, norm);
      if (least == 0) break;
    }
    caps_.set_centre(node, best.data());
    store(node, best_norm);
    return least == 0;
  }

  // If a cap contradicts the hierarchy, marks the node or the other nodes involved as inexact.
  void mark_inexact(std::int32_t node, std::vector<bool>& inexact) {
    relate(node);
    const auto check = [&](std::int64_t row) {
      const Relation relation = relations_[at(row)];
      if (relation == Relation::self) return;
      if (holds(row, node) != (relation == Relation::ancestor)) inexact[at(node)] = true;
      if (holds(node, row) != (relation == Relation::descendant)) inexact[at(row)] = true;
    };
    std::ranges::for_each(relatives_, check);
    for_each_near(node, check);
  }

  [[nodiscard]] EmbeddingTable table() const {
    if (options_.dtype == "float64") return table_on({}, points_, options_);
    return {Tensor(size_, dim_, std::span<const double>(points_), kOnHost), {}};
  }

 private:
  [[nodiscard]] double* point(std::int64_t row) { return &points_[at(row * dim_)]; }
  [[nodiscard]] bool holds(std::int64_t cap, std::int64_t row) {
    return is_in_cap(point(row), point(cap), dim_);
  }

  // Stores a row's cap. A point at the origin has no direction, and its cap contains everything.
  void add_cap(std::int64_t row) {
    const double* p = point(row);
    const double norm = norms_[at(row)] = std::sqrt(std::inner_product(p, p + dim_, p, 0.0));
    const double scale = norm > 0 ? 1 / norm : 0;
    for (std::int64_t k = 0; k < dim_; ++k) x_[at(k)] = static_cast<float>(p[k] * scale);
    caps_.set_centre(row, x_.data());
    caps_.inner(row) = cap_size(norm);
    finder_.add(static_cast<std::int32_t>(row));
  }

  void store(std::int64_t row, double norm) {
    if (options_.dtype == "float64") {
      caps_.get_point(row, norm, point(row));
    } else {
      caps_.get_point(row, norm, x_.data());
      std::ranges::copy(x_, point(row));
    }
    add_cap(row);
  }

  // Visits the rows whose caps may contain this row's point, or whose points may lie in its cap.
  template <class F>
  void for_each_near(std::int64_t row, const F& visit) {
    caps_.get_centre(row, x_.data());
    std::ranges::for_each(finder_.find(x_.data(), caps_.inner(row) + 2e-6F), visit);
  }

  // Lists the node's relatives that have a point.
  void relate(std::int32_t node) {
    for (const std::int32_t row : relatives_) relations_[at(row)] = Relation::none;
    relations_[at(std::exchange(node_, node))] = Relation::none;
    relations_[at(node)] = Relation::self;
    relatives_.clear();
    const auto add = [&](std::int64_t row, Relation relation) {
      if (norms_[at(row)] < 0 || relations_[at(row)] != Relation::none) return;
      relations_[at(row)] = relation;
      relatives_.push_back(static_cast<std::int32_t>(row));
    };
    for (const std::int32_t row : growth_.ancestors.row(node)) add(row, Relation::ancestor);
    for (const std::int32_t row : descendants_.row(node)) add(row, Relation::descendant);
    for (std::size_t i = growth_.is_partial ? relatives_.size() : 0; i-- > 0;) {
      const std::int32_t known = relatives_[i];
      const Relation relation = relations_[at(known)];
      for_each_near(known, [&](std::int64_t row) {
        if (relation == Relation::ancestor ? holds(row, known) : holds(known, row))
          add(row, relation);
      });
    }
  }

  // Projects `x_` onto the constraints of the relatives, and then onto those of all nearby caps.
  float project(Constraints& constraints, double norm, bool awaits_descendants) {
    const float size = cap_size(norm),
                margin = std::min(size, 0.7F) * (awaits_descendants ? 0.6F : 0.1F);
    constraints.reset(norm);
    for (const std::int32_t row : relatives_) {
      if (norms_[at(row)] == 0) continue;
      relations_[at(row)] == Relation::ancestor
          ? constraints.add_ancestor(caps_.centre(row), norms_[at(row)])
          : constraints.add_descendant(caps_.centre(row), norms_[at(row)]);
    }
    const std::int64_t related = constraints.size();
    float violation = constraints.project(x_, margin);
    for (int scan = 0; scan < kScans; ++scan) {
      const std::vector<float> scanned_at = x_;
      constraints.truncate(related);
      for (const std::int32_t row : finder_.find(x_.data(), size + 2 * margin)) {
        if (relations_[at(row)] != Relation::none || norms_[at(row)] == 0) continue;
        constraints.add_unrelated(caps_.centre(row), norms_[at(row)]);
      }
      violation = constraints.project(x_, scan == 0 ? margin : 0);
      if (chord_between(x_, scanned_at) <= 1.5F * margin) return violation;
    }
    return violation + margin;
  }

  const EmbeddingOptions& options_;
  const Growth& growth_;
  const std::int64_t dim_ = options_.dim;
  const Precision precision_ = Precision::of(options_.dtype == "float64");
  NodeRows descendants_;
  std::int64_t size_;
  std::vector<double> points_;
  std::vector<double> norms_;  // −1 for a node without a point
  CapBlocks caps_{dim_, size_};
  CapFinder finder_{caps_, size_};
  std::int32_t node_ = 0;  // the node whose relatives are listed
  std::vector<Relation> relations_;
  std::vector<std::int32_t> relatives_;
  std::vector<float> x_ = std::vector<float>(at(dim_));
};

// Returns the new table, on the host, and lists the nodes that found no exact place.
EmbeddingTable insert_nodes(GrowingCaps caps, std::span<const std::int32_t> nodes,
                            std::vector<std::int32_t>& misplaced) {
  for (const std::int32_t node : nodes) {
    check_interrupt();
    if (!caps.place(node)) misplaced.push_back(node);
    LongCall::step();
  }
  return caps.table();
}

// Counts the nodes that are inside or outside a cap contrary to the hierarchy, considering only
// pairs in which the node or the cap is new. It checks the stored coordinates.
std::int64_t count_inexact(GrowingCaps caps, std::span<const std::int32_t> nodes,
                           std::size_t rows) {
  std::vector<bool> inexact(rows, false);
  for (const std::int32_t node : nodes) {
    check_interrupt();
    caps.mark_inexact(node, inexact);
  }
  return std::count(inexact.begin(), inexact.end(), true);
}

}  // namespace

void grow_constructed(const EmbeddingState& former, const std::vector<std::int64_t>& before,
                      const Growth& growth, const EmbeddingOptions& options, EmbeddingState& next) {
  std::vector<std::int32_t> misplaced;
  EmbeddingTable table =
      insert_nodes({former.table, before, growth, options}, growth.nodes, misplaced);
  std::vector<std::int64_t> all(before.size());
  std::iota(all.begin(), all.end(), 0);
  if (!misplaced.empty() && !growth.is_partial) {
    grow::GrowingTable rows(table, all, growth.ancestors, options);
    for (const std::int32_t node : misplaced) (void)rows.improve(node);
    table = rows.table();
  }
  const auto more = count_inexact({table, all, growth, options}, growth.nodes, all.size());
  next.inexact_nodes =
      std::min<std::int64_t>(std::ssize(all), former.inexact_nodes.value_or(0) + more);
  next.table = {table.narrow.to(former.table.narrow.device()), table.wide};
}

}  // namespace spiraltorch::construct
