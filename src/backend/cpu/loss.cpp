#include "backend/cpu/simd/loss.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/elements.hpp"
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

// Classes become distributions, a few rows at a time. A number that names no class gives zeros,
// unless it is the ignored one.
void against_classes(RowKernel kernel, const RowJob& job, const float* classes, double ignored) {
  const std::int64_t block = std::max<std::int64_t>(1, kBlock / job.cols);
  std::vector<float> targets(static_cast<std::size_t>(std::min(block, job.rows) * job.cols));
  for (std::int64_t first = 0; first < job.rows; first += block) {
    RowJob some = job.part(first, std::min(job.rows, first + block));
    const auto mark = [&](float value) {
      for (std::int64_t i = 0; i < some.rows; ++i) {
        const float number = classes[first + i];
        const std::int64_t k = number == ignored ? 0 : class_of(number, job.cols);
        if (k >= 0) targets[static_cast<std::size_t>(i * job.cols + k)] = value;
      }
    };
    some.other = targets.data();
    mark(1.0F);
    kernel(some);
    mark(0.0F);
  }
}

// Whether an option has an effect on this batch.
bool needs_weights(const KernelArgs& args, const CrossEntropyCall& call) {
  if (call.smoothing != 0.0 || call.weighs_rows || call.weighs_classes) return true;
  const auto* classes = data<const float>(args.in[1]);
  return !std::isnan(call.ignored) && args.in[1].cols == 1 &&
         std::count(classes, classes + args.in[1].rows, call.ignored) > 0;
}

// Returns the weight of each class, padded for a `RowJob`.
std::vector<double> class_factors(const KernelArgs& args, const CrossEntropyCall& call) {
  const std::int64_t count = args.in[0].cols;
  std::vector<double> out(static_cast<std::size_t>(count + RowJob::kFactorPadding));
  if (!call.weighs_classes) {
    std::fill_n(out.begin(), count, 1.0);
  } else if (args.in.back().type == ElementType::f64) {
    std::copy_n(data<const double>(args.in.back()), count, out.begin());
  } else {
    std::copy_n(data<const float>(args.in.back()), count, out.begin());
  }
  return out;
}

// Returns each row's weight over the mean's denominator, padded for a `RowJob`.
std::vector<double> row_factors(const KernelArgs& args, const CrossEntropyCall& call,
                                const double* class_weights) {
  const std::int64_t rows = args.in[0].rows;
  const float* classes = args.in[1].cols == 1 ? data<const float>(args.in[1]) : nullptr;
  const float* weights = call.weighs_rows ? data<const float>(args.in[2]) : nullptr;
  std::vector<double> out(static_cast<std::size_t>(rows + RowJob::kFactorPadding));
  double mass = 0.0;
  for (std::int64_t i = 0; i < rows; ++i) {
    const double weight = weights != nullptr ? checked_weight(weights[i]) : 1.0;
    const double counted = classes != nullptr && classes[i] == call.ignored ? 0.0 * weight : weight;
    const std::int64_t k = classes != nullptr ? class_of(classes[i], args.in[0].cols) : -1;
    out.data()[i] = counted;
    mass += k >= 0 ? counted * class_weights[k] : counted;
  }
  for (double& weight : out) weight = mass == 0.0 ? 0.0 : weight / mass;
  return out;
}

void cross_entropy(const KernelArgs& args) {
  const auto call = read_call<CrossEntropyCall>(args);
  const KernelOperand& prediction = args.in[0];
  const auto* target = data<const float>(args.in[1]);
  const auto rows = static_cast<double>(prediction.rows);

  const bool is_weighted = needs_weights(args, call);
  std::vector<double> of_classes;
  std::vector<double> of_rows;
  if (is_weighted) {
    of_classes = class_factors(args, call);
    of_rows = row_factors(args, call, of_classes.data());
  }

  const SubnormalScope flush(SubnormalMode::flush);  // confident rows have tiny gradients
  std::vector<double> losses(static_cast<std::size_t>(prediction.rows));
  const RowJob job{.rows = prediction.rows,
                   .cols = prediction.cols,
                   .x = data<const float>(prediction),
                   .other = args.in[1].cols == 1 ? nullptr : target,
                   .out = gradient_of(args),
                   .results = losses.data(),
                   .number = is_weighted ? call.smoothing : 1.0 / rows,
                   .row_factors = is_weighted ? of_rows.data() : nullptr,
                   .column_factors = of_classes.data()};
  const RowKernel kernel = is_weighted ? rows_table().weighted_entropy : rows_table().cross_entropy;
  parallel_for(job.rows, row_grain(job.cols), [&](std::int64_t begin, std::int64_t end) {
    const RowJob some = job.part(begin, end);
    job.other == nullptr ? against_classes(kernel, some, target + begin, call.ignored)
                         : kernel(some);
  });
  const double sum = std::accumulate(losses.begin(), losses.end(), 0.0);
  *data<float>(args.out[0]) = static_cast<float>(is_weighted ? sum : sum / rows);
}

}  // namespace

void register_loss(KernelTable& table) {
  set_kernel(table, OpId::squared_error, squared_error);
  set_kernel(table, OpId::cross_entropy, cross_entropy);
  set_kernel(table, OpId::logistic_loss, logistic_loss);
}

}  // namespace spiraltorch::cpu
