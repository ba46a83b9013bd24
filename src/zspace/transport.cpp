#include "zspace/transport.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/long_call.hpp"
#include "zspace/deblur.hpp"
#include "zspace/transport_plan.hpp"

namespace spiraltorch::zspace {
namespace {

// Walks along a density's quantile function: cell i is the interval [i − ½, i + ½], evenly filled.
class Quantiles {
 public:
  explicit Quantiles(const std::vector<double>& shares) : shares_(shares) { settle(); }

  /// The cumulative mass up to the end of the current cell.
  [[nodiscard]] double end() const { return end_; }
  /// Returns the position in this cell at which the cumulative mass reaches `t`.
  [[nodiscard]] double at(double t) const {
    const double part = (t - begin_) / shares_[cell_];
    return static_cast<double>(cell_) - 0.5 + std::clamp(part, 0.0, 1.0);
  }
  /// Advances to the next cell with mass. Returns false after the last one.
  bool next() {
    begin_ = end_;
    ++cell_;
    settle();
    return cell_ < shares_.size();
  }

 private:
  void settle() {
    while (cell_ < shares_.size() && !(begin_ + shares_[cell_] > begin_)) ++cell_;
    if (cell_ < shares_.size()) end_ = begin_ + shares_[cell_];
  }
  const std::vector<double>& shares_;
  std::size_t cell_ = 0;
  double begin_ = 0.0;
  double end_ = 0.0;
};

// Snaps a position, since rounding errors would leak a little mass into the next cell.
double snapped(double position) {
  const double border = std::floor(position) + 0.5;
  return std::abs(position - border) < 1e-9 ? border : position;
}

// Spreads mass evenly over [from, to].
void deposit(std::vector<double>& density, double mass, double from, double to) {
  const double last = static_cast<double>(density.size() - 1);
  const auto cell = [last](double x) {
    return static_cast<std::size_t>(std::clamp(std::floor(x + 0.5), 0.0, last));
  };
  from = snapped(from);
  to = snapped(to);
  if (!(to > from)) {
    density[cell(0.5 * (from + to))] += mass;
    return;
  }
  for (std::size_t i = cell(from); i <= cell(to); ++i) {
    const double centre = static_cast<double>(i);
    const double covered = std::min(to, centre + 0.5) - std::max(from, centre - 0.5);
    density[i] += mass * std::max(0.0, covered) / (to - from);
  }
}

// Computes the exact barycenter in one dimension. Optimal plans on a line are monotone, so its
// quantile function is the mean of the densities' (Agueh & Carlier 2011, section 6.1).
TransportStage line_barycenter(const std::vector<std::vector<double>>& shares,
                               const std::vector<double>& shares_of_stage,
                               const std::vector<double>& weights) {
  const std::size_t count = shares.size();
  std::vector<Quantiles> walks(shares.begin(), shares.end());
  TransportStage out{std::vector<double>(shares[0].size(), 0.0), 0.0};
  std::vector<double> from(count);
  std::vector<double> to(count);
  bool more = true;
  for (double t = 0.0; more;) {
    double end = walks[0].end();
    for (const Quantiles& walk : walks) end = std::min(end, walk.end());
    double mean_from = 0.0;
    double mean_to = 0.0;
    for (std::size_t u = 0; u < count; ++u) {
      from[u] = walks[u].at(t);
      to[u] = walks[u].at(end);
      mean_from += shares_of_stage[u] * from[u];
      mean_to += shares_of_stage[u] * to[u];
    }
    const double mass = end - t;
    if (mass > 0) deposit(out.density, mass, mean_from, mean_to);
    for (std::size_t u = 0; u < count; ++u) {
      const double a = from[u] - mean_from;  // the offset is linear from a to b
      const double b = to[u] - mean_to;
      out.energy += weights[u] * mass * (a * a + a * b + b * b) / 3.0;
      if (walks[u].end() <= end) more = walks[u].next() && more;
    }
    t = end;
  }
  return out;
}

// The entropic regularisation ε for images, in squared cells. A smaller value gives smooth
// densities ripples, and with a larger one, details of one cell cannot be restored.
constexpr double kImageBlur = 0.7;
constexpr std::int64_t kMargin = 2;  // cells around an image that its blur reaches
// The mean squared distance above which an image's bias is less than 1%. The blur adds ε to that
// distance, and the grid adds up to ½.
constexpr double kFar = 75.0;
constexpr std::int64_t kMixUnits = Transport::kUnits * 3 / 4;  // the rest is for the energy
constexpr double kLeastFactor = 1e-9;  // densities with less weight are left out of a barycenter

// Mass at a point of an image, which may lie between cells.
struct Atom {
  double mass, row, col;
  std::size_t cell;  // its source cell in the last image with mass in several cells
};

bool lie_apart(const std::vector<Atom>& atoms) {
  return std::ranges::all_of(atoms, [&](const Atom& a) {
    return std::ranges::count_if(atoms, [&](const Atom& b) {
             return std::hypot(a.row - b.row, a.col - b.col) < 1.5;
           }) == 1;
  });
}

// Returns the exact barycenter of images with mass in only a few cells, whose blurs would merge. At
// most two images may have several such cells, and in only one of them may the cells touch, since
// touching cells form an area that must be stretched. Returns nothing in all other cases.
Numbers moved_cells(const TransportCells& cells, const std::vector<const Numbers*>& images,
                    const Numbers& factors, std::size_t cols) {
  constexpr std::size_t kFew = 16;
  std::vector<Atom> moved{{1.0, 0.0, 0.0, 0}};
  std::vector<const Numbers*> several;
  int areas = 0;
  for (std::size_t u = 0; u < images.size(); ++u) {
    const Numbers& image = *images[u];
    std::vector<Atom> atoms;
    for (std::size_t i = 0; i < image.size(); ++i) {
      const std::size_t row = i / cols;
      if (image[i] > 0)
        atoms.push_back({image[i], static_cast<double>(row), static_cast<double>(i % cols), i});
    }
    if (atoms.size() > 1) several.push_back(&image);
    if (atoms.size() > kFew || several.size() > 2 || (!lie_apart(atoms) && ++areas > 1)) return {};

    // Match these atoms with the previous ones, by the optimal plan if there is a choice.
    std::optional<TransportPlan> plan;
    if (atoms.size() > 1 && several.size() == 2)
      plan.emplace(cells, *several[0], image, 0).solve_exactly();
    for (const Atom& a : std::exchange(moved, {})) {
      for (const Atom& b : atoms) {
        moved.push_back({a.mass * (plan ? plan->share(a.cell, b.cell) : b.mass),
                         a.row + factors[u] * b.row, a.col + factors[u] * b.col,
                         atoms.size() > 1 ? b.cell : a.cell});
      }
    }
  }

  Numbers out(images[0]->size(), 0.0);
  for (const Atom& a : moved) {
    Numbers down(out.size() / cols, 0.0);
    Numbers across(cols, 0.0);
    deposit(down, a.mass, a.row - 0.5, a.row + 0.5);
    deposit(across, 1.0, a.col - 0.5, a.col + 0.5);
    for (std::size_t i = 0; i < out.size(); ++i) out[i] += down[i / cols] * across[i % cols];
  }
  return out;
}

// The solver treats a cell as a point. Where transport stretches an image, gaps would open between
// these points, and show as a plaid pattern. So this halves an image's cells along each axis that
// is stretched, which the exact barycenter of the marginals tells.
void halve_stretched_cells(std::vector<Region>& supports, const std::vector<const Numbers*>& images,
                           const Numbers& factors, std::size_t cols) {
  constexpr double kLeastStretch = 1.3;  // the blur closes narrower gaps
  const auto concentration = [](const Numbers& shares) {
    return std::inner_product(shares.begin(), shares.end(), shares.begin(), 0.0);
  };
  for (const std::size_t axis : {0U, 1U}) {
    std::vector<Numbers> marginals;
    for (const Numbers* image : images) {
      Numbers& sums = marginals.emplace_back(axis == 0 ? image->size() / cols : cols, 0.0);
      for (std::size_t i = 0; i < image->size(); ++i) {
        sums[axis == 0 ? i / cols : i % cols] += (*image)[i];
      }
    }
    const double of_barycenter =
        concentration(line_barycenter(marginals, factors, factors).density);
    for (std::size_t u = 0; u < images.size(); ++u) {
      if (concentration(marginals[u]) > kLeastStretch * of_barycenter) {
        supports[u] = TransportCells::halved(std::move(supports[u]), axis);
      }
    }
  }
}

}  // namespace

Transport::Transport(const std::vector<Numbers>& shares, Shape shape,
                     std::span<const float> positions)
    : shares_(shares) {
  if (!positions.empty()) {
    cells_.emplace(positions, shares);
  } else if (shape.rows > 1 && shape.cols > 1) {
    cells_.emplace(shape, shares.size());
    image_cols_ = static_cast<std::size_t>(shape.cols);
  }
}

double Transport::distance(std::size_t u, std::size_t v) const {
  if (!cells_) return line_barycenter({shares_[u], shares_[v]}, {1.0, 0.0}, {0.0, 1.0}).energy;
  return TransportPlan(*cells_, shares_[u], shares_[v], kUnits).solve_exactly();
}

std::pair<Numbers, Numbers> Transport::mixed(const Numbers& factors, std::int64_t units) const {
  Numbers distances(factors.size(), std::nan(""));
  std::vector<const Numbers*> densities;
  Numbers used;
  for (std::size_t u = 0; u < factors.size(); ++u) {
    if (!(factors[u] > kLeastFactor)) continue;
    densities.push_back(&shares_[u]);
    used.push_back(factors[u]);
  }
  if (used.size() == 1) {
    LongCall::step(units);
    return {*densities[0], distances};
  }
  const double sum = std::reduce(used.begin(), used.end());
  for (double& factor : used) factor /= sum;

  const bool image = image_cols_ > 0;
  Numbers density = image ? moved_cells(*cells_, densities, used, image_cols_) : Numbers();
  if (!density.empty()) return {std::move(density), distances};

  std::vector<Region> supports;
  supports.reserve(densities.size());
  for (const Numbers* source : densities) supports.push_back(cells_->support(*source));
  if (image) halve_stretched_cells(supports, densities, used, image_cols_);
  TransportPlan plan(*cells_, densities, std::move(supports), used, image ? kMargin : 0, units);
  (void)(image ? plan.solve_at(kImageBlur) : plan.solve_exactly());
  const Numbers found = image ? deblurred(*cells_, plan, kImageBlur) : plan.arrived();

  const Region& region = plan.target();
  density.resize(shares_[0].size());
  const double mass = std::reduce(found.begin(), found.end());
  for (std::size_t z = 0; z < found.size(); ++z) {
    if (region.cells[z] != Region::kOutside) density[region.cells[z]] = found[z] / mass;
  }
  for (std::size_t u = 0, k = 0; u < factors.size(); ++u) {
    if (factors[u] > kLeastFactor) {
      distances[u] = plan.costs()[k++] - (image ? kImageBlur : 0.0);
    }
  }
  return {std::move(density), std::move(distances)};
}

TransportStage Transport::stage(const Numbers& weights, double alpha, bool solves_energy) const {
  const double total = std::accumulate(weights.begin(), weights.end(), 0.0);
  Numbers factors(weights.size());
  for (std::size_t u = 0; u < factors.size(); ++u) {
    factors[u] = alpha * (weights[u] / total) + (u == 0 ? 1.0 - alpha : 0.0);
  }
  if (!cells_) return line_barycenter(shares_, factors, weights);

  // Reuse the plans' distances if their error is small relative to the energy. For images the blur
  // causes the error. Otherwise it is 1% of the stage's objective, which is the energy at α = 1.
  auto [density, distances] = mixed(factors, solves_energy ? kMixUnits : kUnits);
  double energy = 0.0;
  double minimised = 0.0;
  for (std::size_t u = 0; u < weights.size(); ++u) {
    if (factors[u] > kLeastFactor || weights[u] / total > kLeastFactor) {
      energy += weights[u] / total * distances[u];
      minimised += factors[u] * distances[u];
    }
  }
  if (image_cols_ > 0 ? energy > kFar : energy >= minimised) {
    return {std::move(density), total * std::max(0.0, energy)};
  }
  if (!solves_energy) {
    return {std::move(density), std::nan("")};
  }

  energy = 0.0;
  const std::int64_t units = (kUnits - kMixUnits) / std::ssize(weights);
  for (std::size_t u = 0; u < weights.size(); ++u) {
    if (!(weights[u] > 0) || density == shares_[u]) continue;
    energy += weights[u] * TransportPlan(*cells_, shares_[u], density, units).solve_exactly();
  }
  return {std::move(density), energy};
}

}  // namespace spiraltorch::zspace
