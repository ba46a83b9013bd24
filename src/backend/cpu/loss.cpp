#include "backend/cpu/simd/loss.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/rows.hpp"
#include "base/subnormals.hpp"
#include "runtime/calls/loss.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Losses: value and gradient in one pass over prediction and target.
namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kBlock = 8192;  // elements of one partial sum
constexpr double kNan = std::numeric_limits<double>::quiet_NaN();

float* gradient_of(const KernelArgs& args) {
  return args.out.size() > 1 ? data<float>(args.out[1]) : nullptr;
}

// The mean of n numbers, summed by `part` block by block: the same bits for any number of threads.
template <class F>
void put_mean(const KernelArgs& args, std::int64_t n, F part) {
  double sum = 0.0;
  if (n <= kBlock) {
    sum = part(std::int64_t{0}, n);
  } else {
    std::vector<double> parts(static_cast<std::size_t>((n + kBlock - 1) / kBlock));
    parallel_blocks(n, kBlock, [&](std::int64_t i, std::int64_t begin, std::int64_t end) {
      parts[static_cast<std::size_t>(i)] = part(begin, end);
    });
    sum = std::accumulate(parts.begin(), parts.end(), 0.0);
  }
  *data<float>(args.out[0]) = static_cast<float>(sum / static_cast<double>(n));
}

float* shifted(float* g, std::int64_t by) { return g == nullptr ? nullptr : g + by; }

void squared_error(const KernelArgs& args) {
  const auto* p = data<const float>(args.in[0]);
  const auto* t = data<const float>(args.in[1]);
  float* g = gradient_of(args);
  const std::int64_t n = args.in[0].size();
  put_mean(args, n, [&](std::int64_t begin, std::int64_t end) {
    return loss_table().squared_error(p + begin, t + begin, end - begin,
                                      2.0 / static_cast<double>(n), shifted(g, begin));
  });
}

bool is_valid(const float* p, const float* t, std::int64_t n) {
  const bool lengths = std::none_of(p, p + n, [](float v) { return v < 0.0F; });
  return lengths && std::all_of(t, t + n, [](float v) { return v >= 0.0F && v <= 1.0F; });
}

void logistic_loss(const KernelArgs& args) {
  const auto* p = data<const float>(args.in[0]);
  const auto* t = data<const float>(args.in[1]);
  float* g = gradient_of(args);
  const std::int64_t n = args.in[0].size();
  const auto call = read_call<LogisticLossCall>(args);
  const LogisticTerms terms{call.slope, call.shift, call.low, call.high};
  put_mean(args, n, [&](std::int64_t begin, std::int64_t end) {
    const double sum =
        loss_table().logistic(p + begin, t + begin, end - begin, terms,
                              terms.slope / static_cast<double>(n), shifted(g, begin));
    return call.checked && !is_valid(p + begin, t + begin, end - begin) ? kNan : sum;
  });
}

// The class that a target names, −1 for none.
std::int64_t class_of(float t, std::int64_t count) {
  const bool fits = t >= 0.0F && t < static_cast<float>(count);
  return fits && static_cast<float>(static_cast<std::int64_t>(t)) == t
             ? static_cast<std::int64_t>(t)
             : -1;
}

// Classes become distributions, a few rows at a time. A number that names no class gives zeros.
void against_classes(const RowJob& job, const float* classes) {
  const std::int64_t block = std::max<std::int64_t>(1, kBlock / job.cols);
  std::vector<float> targets(static_cast<std::size_t>(std::min(block, job.rows) * job.cols));
  for (std::int64_t first = 0; first < job.rows; first += block) {
    RowJob some = job.part(first, std::min(job.rows, first + block));
    const auto mark = [&](float value) {
      for (std::int64_t i = 0; i < some.rows; ++i) {
        const std::int64_t k = class_of(classes[first + i], job.cols);
        if (k >= 0) targets[static_cast<std::size_t>(i * job.cols + k)] = value;
      }
    };
    some.other = targets.data();
    mark(1.0F);
    rows_table().cross_entropy(some);
    mark(0.0F);
  }
}

void cross_entropy(const KernelArgs& args) {
  const SubnormalScope flush(SubnormalMode::flush);  // confident rows have tiny gradients
  const KernelOperand& prediction = args.in[0];
  const auto* target = data<const float>(args.in[1]);
  std::vector<double> losses(static_cast<std::size_t>(prediction.rows));
  const RowJob job{.rows = prediction.rows,
                   .cols = prediction.cols,
                   .x = data<const float>(prediction),
                   .other = args.in[1].cols == 1 ? nullptr : target,
                   .out = gradient_of(args),
                   .results = losses.data(),
                   .number = 1.0 / static_cast<double>(prediction.rows)};
  parallel_for(job.rows, row_grain(job.cols), [&](std::int64_t begin, std::int64_t end) {
    const RowJob some = job.part(begin, end);
    job.other == nullptr ? against_classes(some, target + begin) : rows_table().cross_entropy(some);
  });
  const double sum = std::accumulate(losses.begin(), losses.end(), 0.0);
  *data<float>(args.out[0]) = static_cast<float>(sum / static_cast<double>(prediction.rows));
}

}  // namespace

void register_loss(KernelTable& table) {
  set_kernel(table, OpId::squared_error, squared_error);
  set_kernel(table, OpId::cross_entropy, cross_entropy);
  set_kernel(table, OpId::logistic_loss, logistic_loss);
}

}  // namespace spiraltorch::cpu
