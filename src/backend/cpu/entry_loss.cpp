// Losses that are a mean over entries, optionally with a weight for each row. They are evaluated in
// double and rounded once.
#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "backend/cpu/elements.hpp"
#include "runtime/calls/loss.hpp"

namespace spiraltorch::cpu {
namespace {

// One entry's loss and its derivative by the prediction.
struct EntryValue {
  double loss = 0.0;
  double slope = 0.0;
};

double total_weight(const KernelOperand& weights) {
  const auto* first = data<const float>(weights);
  return std::accumulate(first, first + weights.rows, 0.0,
                         [](double sum, float weight) { return sum + checked_weight(weight); });
}

void row_shares(const KernelArgs& args) {
  const double mass = total_weight(args.in[0]);
  const auto* weights = data<const float>(args.in[0]);
  std::transform(
      weights, weights + args.in[0].rows, data<float>(args.out[0]),
      [mass](float weight) { return mass == 0.0 ? 0.0F : static_cast<float>(weight / mass); });
}

template <class Entry>
double plain_mean(const KernelArgs& args, Entry entry) {
  const auto* p = data<const float>(args.in[0]);
  const auto* t = data<const float>(args.in[1]);
  auto* slopes = data<float>(args.out[1]);
  const std::int64_t n = args.in[0].size();
  const double share = 1.0 / static_cast<double>(n);
  std::array<double, 256> sums{};  // many, so that the inner loop is vectorised
  for (std::int64_t first = 0; first < n; first += std::ssize(sums)) {
    for (std::int64_t i = first; i < std::min(n, first + std::ssize(sums)); ++i) {
      const EntryValue value = entry(p[i], t[i]);
      sums.data()[i - first] += value.loss;
      slopes[i] = static_cast<float>(value.slope * share);
    }
  }
  return std::accumulate(sums.begin(), sums.end(), 0.0) / static_cast<double>(n);
}

template <class Entry>
double weighted_mean(const KernelArgs& args, Entry entry) {
  const auto* p = data<const float>(args.in[0]);
  const auto* t = data<const float>(args.in[1]);
  auto* slopes = data<float>(args.out[1]);
  const std::int64_t cols = args.in[0].cols;
  const double share = 1.0 / static_cast<double>(cols);
  const double mass = total_weight(args.in[2]);
  double loss = 0.0;
  for (std::int64_t row = 0; row < args.in[0].rows; ++row) {
    const double weight = data<const float>(args.in[2])[row];
    if (weight == 0.0) {  // the row is skipped, whatever values it holds
      std::fill_n(slopes + row * cols, cols, 0.0F);
      continue;
    }
    double sum = 0.0;
    for (std::int64_t i = row * cols; i < (row + 1) * cols; ++i) {
      const EntryValue value = entry(p[i], t[i]);
      sum += value.loss;
      slopes[i] = static_cast<float>(value.slope * share * weight / mass);
    }
    loss += weight * (sum * share);
  }
  return mass == 0.0 ? 0.0 : loss / mass;
}

template <class Entry>
void put_entry_mean(const KernelArgs& args, Entry entry) {
  const double mean = args.in.size() > 2 ? weighted_mean(args, entry) : plain_mean(args, entry);
  *data<float>(args.out[0]) = static_cast<float>(mean);
}

EntryValue logistic_entry(double p, double t, const EntryLossCall& call) {
  const double z = call.slope * p + call.shift;
  const double label = std::clamp(t, call.low, call.high);
  const double small = std::exp(-std::abs(z));
  const double softplus = std::max(z, 0.0) + std::log1p(small);
  const double share = (z >= 0 ? 1.0 : small) / (1.0 + small);
  return {softplus - label * z, call.slope * (share - label)};
}

// The formulas avoid branches, which would be mispredicted.
void entry_loss(const KernelArgs& args) {
  const auto call = read_call<EntryLossCall>(args);
  switch (call.kind) {
    case EntryLoss::squared:
      return put_entry_mean(
          args, [](double p, double t) { return EntryValue{(p - t) * (p - t), 2.0 * (p - t)}; });
    case EntryLoss::absolute:
      return put_entry_mean(args, [](double p, double t) {
        const double d = p - t;
        return EntryValue{std::abs(d), d == 0 ? 0.0 : std::copysign(1.0, d)};
      });
    case EntryLoss::huber:
      return put_entry_mean(args, [delta = call.delta](double p, double t) {
        const double d = p - t;
        const double slope = std::min(std::max(d, -delta), delta);
        return EntryValue{slope * (d - slope / 2), slope};
      });
    case EntryLoss::logistic:
      return put_entry_mean(args,
                            [call](double p, double t) { return logistic_entry(p, t, call); });
  }
}

}  // namespace

void register_entry_loss(KernelTable& table) {
  set_kernel(table, OpId::entry_loss, entry_loss);
  set_kernel(table, OpId::row_shares, row_shares);
}

}  // namespace spiraltorch::cpu
