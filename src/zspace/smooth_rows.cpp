// A rule of n nodes is exact up to the degree 2n − 1, so its error is far below the last Legendre
// coefficients that the nodes determine (Trefethen 2008).
#include "zspace/smooth_rows.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <numeric>
#include <utility>

#include "spiraltorch/base/interrupt.hpp"
#include "zspace/quadrature.hpp"

namespace spiraltorch::zspace {
namespace {

// Returns the Legendre polynomials of the degrees n − 1 and n at x.
std::pair<double, double> legendre_pair(int n, double x) {
  double lower = 1.0, upper = x;
  for (int k = 1; k < n; ++k) {
    lower = std::exchange(upper, ((2 * k + 1) * x * upper - k * lower) / (k + 1));
  }
  return {lower, upper};
}

// A node on [0, 1], with its weights in the integral and in the last two Legendre coefficients.
struct GaussNode {
  double position, weight, of_last, of_last_but_one;
};

std::vector<GaussNode> gauss_rule(int n) {
  constexpr int kNewtonSteps = 5;
  std::vector<GaussNode> out;
  for (int k = 0; k < n; ++k) {
    double x = -std::cos(std::numbers::pi * (k + 0.75) / (n + 0.5)), slope = 1.0;
    for (int step = 0; step < kNewtonSteps; ++step) {
      const auto [lower, upper] = legendre_pair(n, x);
      slope = n * (lower - x * upper) / (1.0 - x * x);
      x -= upper / slope;
    }
    const double weight = 1.0 / ((1.0 - x * x) * slope * slope);
    const auto [last_but_one, last] = legendre_pair(n - 1, x);
    out.push_back({0.5 * (1.0 + x), weight, (2 * n - 1) * weight * last,
                   (2 * n - 3) * weight * last_but_one});
  }
  return out;
}

// Further differences of evenly spaced values shrink for a smooth function, and grow at a kink.
bool has_shrinking_differences(std::vector<double> values, double rounding) {
  constexpr std::size_t kOrder = 6, kFewestValues = 17;
  if (values.size() < kFewestValues) return false;
  double second = 0.0, largest = 0.0;
  for (std::size_t order = 1; order <= kOrder; ++order) {
    std::adjacent_difference(values.begin(), values.end(), values.begin());
    values.erase(values.begin());
    largest = std::max(std::ranges::max(values), -std::ranges::min(values));
    if (order == 2) second = largest;
  }
  return largest <= second + (1U << kOrder) * rounding;
}

// Returns whether a row moves, and its points are evenly spaced on one line. They begin every
// `stride` numbers.
bool is_evenly_spaced(const Line& line, std::int64_t count, std::int64_t stride) {
  if (std::equal(line.from, line.from + line.size, line.to)) return false;
  for (std::int64_t k = 1; k + 1 < count; ++k) {
    const double position = static_cast<double>(k) / static_cast<double>(count - 1);
    for (std::size_t j = 0; j < line.size; ++j) {
      const double from = line.from[j], to = line.to[j];
      const double offset = (line.from + k * stride)[j] - (from + position * (to - from));
      if (std::abs(offset) > kModelRounding * (std::abs(from) + std::abs(to))) return false;
    }
  }
  return true;
}

struct SmoothRow {
  std::int64_t number;
  Line line;
  Tolerances tolerances;
  double change;

  // Returns the attributions, or none if the rule is not accurate enough. `gradients` has a row for
  // each node.
  [[nodiscard]] std::vector<double> shares(std::span<const GaussNode> rule,
                                           const float* gradients) const {
    constexpr double kRelativeGap = 1e-5;  // the rounding of a network's float32 gradients
    std::vector<double> out(line.size);
    double sum = 0.0, magnitudes = 0.0, largest = 0.0, tail = 0.0;
    for (std::size_t j = 0; j < line.size; ++j) {
      const double way = static_cast<double>(line.to[j]) - line.from[j];
      double last = 0.0, last_but_one = 0.0;
      for (std::size_t k = 0; k < rule.size(); ++k) {
        const double slope = way * gradients[k * line.size + j];
        out[j] += rule[k].weight * slope;
        last += rule[k].of_last * slope;
        last_but_one += rule[k].of_last_but_one * slope;
      }
      sum += out[j];
      magnitudes += std::abs(out[j]);
      largest = std::max(largest, std::abs(out[j]));
      tail = std::max({tail, std::abs(last), std::abs(last_but_one)});
    }
    const double allowed_gap = std::min(tolerances.allowed_gap, kRelativeGap * magnitudes);
    const bool adds_up = std::abs(sum - change) <= allowed_gap + tolerances.rounding;
    return adds_up && tail <= 2.0 * kAim * largest ? out : std::vector<double>();
  }
};

std::vector<SmoothRow> smooth_rows(const PathPoints& points, const float* stacked,
                                   std::span<const std::vector<double>> answers) {
  const std::int64_t cols = points.stacked.cols(), stride = points.stacked.size() / points.count;
  std::vector<SmoothRow> out;
  for (std::int64_t i = 0; i < std::ssize(answers.front()); ++i) {
    std::vector<double> own;
    for (const auto& answer : answers) own.push_back(answer.data()[i]);
    const float* first = stacked + i * cols;
    const Line line{first, first + (points.count - 1) * stride, static_cast<std::size_t>(cols)};
    const Tolerances tolerances(own);
    if (has_shrinking_differences(own, tolerances.rounding) &&
        is_evenly_spaced(line, points.count, stride)) {
      out.push_back({i, line, tolerances, own.back() - own.front()});
    }
  }
  return out;
}

// Returns the gradients at all nodes of each row.
Tensor gradients_at_nodes(const ExplainedOutputs& outputs, std::span<const SmoothRow> rows,
                          std::span<const GaussNode> rule, DeviceId device) {
  const auto cols = static_cast<std::int64_t>(rows.front().line.size);
  Tensor x = Tensor::empty(std::ssize(rows) * std::ssize(rule), cols, DeviceId());
  float* const first = x.writable_span().data();
  std::vector<std::int64_t> numbers;
  for (const SmoothRow& row : rows) {
    for (const GaussNode& node : rule) {
      piece_sums().interpolate(row.line, node.position, first + std::ssize(numbers) * cols);
      numbers.push_back(row.number);
    }
  }
  return outputs.gradient_of_rows(x.to(device), numbers);
}

}  // namespace

std::vector<std::vector<double>> shares_of_smooth_rows(
    const ExplainedOutputs& outputs, const PathPoints& points,
    std::span<const std::vector<double>> answers) {
  static const std::array rules{gauss_rule(8), gauss_rule(24)};
  const auto stacked = points.stacked.host();
  std::vector<SmoothRow> open = smooth_rows(points, stacked.get(), answers);
  std::vector<std::vector<double>> out(answers.front().size());
  for (const std::vector<GaussNode>& rule : rules) {
    const std::size_t most = static_cast<std::size_t>(outputs.batch_rows()) / rule.size();
    for (std::size_t first = 0; first < open.size(); first += most) {
      check_interrupt();
      const auto batch = std::span(open).subspan(first, std::min(most, open.size() - first));
      const auto all = gradients_at_nodes(outputs, batch, rule, points.stacked.device()).host();
      for (const float* gradients = all.get(); const SmoothRow& row : batch) {
        out.data()[row.number] = row.shares(rule, gradients);
        gradients += rule.size() * row.line.size;
      }
    }
    std::erase_if(open, [&out](const SmoothRow& row) { return !out.data()[row.number].empty(); });
  }
  return out;
}

}  // namespace spiraltorch::zspace
