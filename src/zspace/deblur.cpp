// An entropic barycenter is the true barycenter blurred by the kernel exp(−distance²/ε).
// Deconvolution (Richardson 1972; Lucy 1974) removes that blur, which restores details as small as
// one cell.
#include "zspace/deblur.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::zspace {
namespace {

// Returns the logarithms of the deconvolved image.
Numbers deconvolved(const TransportCells& cells, const Region& region, const Numbers& blurred,
                    double epsilon) {
  constexpr int kIterations = 80;
  const Numbers seen = logarithms(blurred);
  Numbers out = seen;
  for (std::size_t z = 0; z < out.size(); ++z) {
    if (region.cells[z] == Region::kOutside) out[z] = kEmpty;
  }
  Numbers ahead = out;  // with Nesterov's momentum, which empties cells much sooner
  for (int round = 0; round < kIterations; ++round) {
    check_interrupt();
    Numbers ratio = cells.soft_sums(ahead, region, region, 1.0 / epsilon);
    for (std::size_t z = 0; z < out.size(); ++z) ratio[z] = std::min(seen[z] - ratio[z], 30.0);
    ratio = cells.soft_sums(std::move(ratio), region, region, 1.0 / epsilon);
    for (std::size_t z = 0; z < out.size(); ++z) {
      const double next = std::max(kEmpty, ahead[z] + ratio[z]);
      ahead[z] = next + round / (round + 3.0) * std::clamp(next - out[z], -1.0, 1.0);
      out[z] = next;
    }
  }
  return out;
}

// A cell's share of some mass, and its offset from where that mass should be centred.
struct Share {
  std::size_t cell;
  double weight;
  std::array<double, 2> offset;
};

// Multiplies the weights by exp(λ·offset), so that the mean offset is 0 and they sum to 1.
void centre(std::vector<Share>& shares) {
  constexpr int kNewtonSteps = 8;
  for (int step = 0;; ++step) {
    const auto axis = static_cast<std::size_t>(step % 2);
    double sum = 0.0;
    double mean = 0.0;
    double square = 0.0;
    for (const Share& s : shares) sum += s.weight;
    for (Share& s : shares) {
      s.weight /= sum;
      mean += s.weight * s.offset[axis];
      square += s.weight * s.offset[axis] * s.offset[axis];
    }
    if (step == 2 * kNewtonSteps) return;
    if (std::abs(mean) < 1e-4) continue;
    const double tilt = std::clamp(-mean / (square - mean * mean + 1e-9), -1.5, 1.5);
    for (Share& s : shares) s.weight *= std::exp(tilt * s.offset[axis]);
  }
}

}  // namespace

// The last iteration of the deconvolution also uses the unblurred centroid of each cell's mass. A
// point between cells is thus divided among them, and nearer cells get more.
Numbers deblurred(const TransportCells& cells, const TransportPlan& plan, double epsilon) {
  constexpr std::int64_t kReach = 2;
  const Region& region = plan.target();
  const Numbers arrived = plan.arrived();
  const Numbers logs = deconvolved(cells, region, arrived, epsilon);
  const std::array origins{plan.mean_origins(0), plan.mean_origins(1)};
  const std::int64_t rows = region.box[0].count;
  const std::int64_t cols = region.box[1].count;
  Numbers out(logs.size(), 0.0);
  std::vector<Share> shares;
  for (std::size_t z = 0; z < out.size(); ++z) {
    if (arrived[z] < 1e-14) continue;
    const auto [row, col] = std::div(static_cast<std::int64_t>(z), cols);
    if (col == 0) check_interrupt();
    shares.clear();
    for (auto i = std::max(row, kReach) - kReach; i < std::min(rows, row + kReach + 1); ++i) {
      for (auto j = std::max(col, kReach) - kReach; j < std::min(cols, col + kReach + 1); ++j) {
        const auto cell = static_cast<std::size_t>(i * cols + j);
        const auto square = static_cast<double>((i - row) * (i - row) + (j - col) * (j - col));
        if (logs[cell] < -300.0) continue;
        shares.push_back({cell,
                          std::exp(logs[cell] - square / epsilon),
                          {static_cast<double>(region.box[0].first + i) - origins[0][z],
                           static_cast<double>(region.box[1].first + j) - origins[1][z]}});
      }
    }
    centre(shares);
    for (const Share& s : shares) out[s.cell] += arrived[z] * s.weight;
  }
  return out;
}

}  // namespace spiraltorch::zspace
