#include "backend/cpu/simd/optim.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "backend/cpu/copy_rows.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/reduce.hpp"
#include "runtime/row_groups.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Optimiser steps and the norm of gradients.
namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kNormBlock = 32768;  // elements of one partial sum
constexpr std::int64_t kListBlock = 64;     // rows brought together at once

float* state(const KernelArgs& args, std::size_t k) {
  return k < args.out.size() ? data<float>(args.out[k]) : nullptr;
}

OptimRows rows_of(const KernelArgs& args) {
  return {data<const float>(args.in[0]),
          state(args, 0),
          state(args, 1),
          state(args, 2),
          state(args, 3),
          args.in[0].rows,
          args.in[0].cols};
}

float* moved(float* p, std::int64_t by) { return p == nullptr ? nullptr : p + by; }

// Rows from `first` on; `wide` is the length of a row of `second`.
OptimRows part_of(const OptimRows& rows, std::int64_t first, std::int64_t count,
                  std::int64_t wide) {
  const std::int64_t at = first * rows.cols;
  return {rows.g + at,
          rows.w + at,
          moved(rows.first, at),
          moved(rows.second, first * wide),
          moved(rows.most, first * wide),
          count,
          rows.cols};
}

// Some rows, of a list, beside each other.
class Gathered {
 public:
  Gathered(const OptimRows& all, std::int64_t wide) : all_(all), wide_(wide) {}

  void prefetch(std::int64_t row) const {
    prefetch_row(all_.w + row * all_.cols, all_.cols);
    if (all_.first != nullptr) prefetch_row(all_.first + row * all_.cols, all_.cols);
    if (all_.second != nullptr) prefetch_row(all_.second + row * wide_, wide_);
  }

  void step(void (*kernel)(const OptimRule&, const OptimRows&), const OptimRule& rule,
            const std::vector<std::int64_t>& from, const std::vector<std::int64_t>& to) {
    const auto n = static_cast<std::int64_t>(to.size());
    OptimRows rows{load(0, all_.g, from, all_.cols),
                   load(1, all_.w, to, all_.cols),
                   load(2, all_.first, to, all_.cols),
                   load(3, all_.second, to, wide_),
                   load(4, all_.most, to, wide_),
                   n,
                   all_.cols};
    kernel(rule, rows);
    store(rows.w, all_.w, to, all_.cols);
    store(rows.first, all_.first, to, all_.cols);
    store(rows.second, all_.second, to, wide_);
    store(rows.most, all_.most, to, wide_);
  }

 private:
  float* load(std::size_t k, const float* table, const std::vector<std::int64_t>& rows,
              std::int64_t cols) {
    if (table == nullptr) return nullptr;
    memory_[k].resize(rows.size() * static_cast<std::size_t>(cols));
    float* to = memory_[k].data();
    for (const std::int64_t row : rows) {
      copy_row(table + row * cols, cols, to);
      to += cols;
    }
    return memory_[k].data();
  }

  static void store(const float* from, float* table, const std::vector<std::int64_t>& rows,
                    std::int64_t cols) {
    if (table == nullptr) return;
    for (const std::int64_t row : rows) {
      copy_row(from, cols, table + row * cols);
      from += cols;
    }
  }

  OptimRows all_;
  std::int64_t wide_;
  std::array<std::vector<float>, 5> memory_;
};

template <bool ball>
void step(const KernelArgs& args) {
  const OptimRule rule = read_optim_step(args, ball);
  const OptimRows rows = rows_of(args);
  const std::int64_t wide = ball ? 1 : rows.cols;
  const auto kernel = ball ? optim_table().ball : optim_table().flat;
  if (!rule.listed && !rule.lazy) {
    parallel_for(rows.count, row_grain(rows.cols), [&](std::int64_t begin, std::int64_t end) {
      kernel(rule, part_of(rows, begin, end - begin, wide));
    });
    return;
  }
  const auto* list = rule.listed ? data<const std::int32_t>(args.in[1]) : nullptr;
  const auto all_zero = optim_table().all_zero;
  const std::int64_t cols = rows.cols;
  parallel_for(rows.count, row_grain(cols), [&](std::int64_t begin, std::int64_t end) {
    Gathered some(rows, wide);
    std::vector<std::int64_t> from;
    std::vector<std::int64_t> to;
    for (std::int64_t first = begin; first < end; first += kListBlock) {
      const std::int64_t last = std::min(end, first + kListBlock);
      if (rule.lazy && all_zero(rows.g + first * cols, (last - first) * cols)) continue;
      for (std::int64_t i = first; i < last; ++i) {
        if (rule.lazy && all_zero(rows.g + i * cols, cols)) continue;
        from.push_back(i);
        to.push_back(list != nullptr ? list[i] : i);
        some.prefetch(to.back());
      }
      if (!from.empty()) some.step(kernel, rule, from, to);
      from.clear();
      to.clear();
    }
  });
}

// Σ|g|² of one parameter, on the ball Σ|g|²/λ²; fixed blocks, so that threads do not show.
void squares(const KernelArgs& args) {
  const KernelOperand& g = args.in[0];
  const bool ball = args.in.size() > 1;
  const auto call = read_call<OptimSquaresCall>(args);
  const std::int64_t rows = std::max<std::int64_t>(1, kNormBlock / g.cols);
  const std::int64_t blocks = (g.rows + rows - 1) / rows;
  std::vector<double> parts(static_cast<std::size_t>(blocks));
  parallel_blocks(g.rows, rows, [&](std::int64_t b, std::int64_t begin, std::int64_t end) {
    const std::int64_t at = begin * g.cols;
    const float* from = data<const float>(g) + at;
    parts[static_cast<std::size_t>(b)] =
        ball ? optim_table().ball_squares(call.ball.kappa, call.ball.rim,
                                          data<const float>(args.in[1]) + at, from, end - begin,
                                          g.cols)
             : reduce_table().sum_squares(from, (end - begin) * g.cols);
  });
  double sum = 0.0;
  for (const double part : parts) sum += part;
  data<double>(args.out[0])[call.slot] = sum;
}

std::array<float, 2> as_pair(double sum) {
  const auto high = static_cast<float>(sum);
  return {high, static_cast<float>(sum - static_cast<double>(high))};
}

// Without weights, every element counts as a row.
ListedSums sums_of(const KernelOperand& x, const KernelOperand* weights) {
  const auto* values = data<const float>(x);
  const std::int64_t cols = weights != nullptr ? x.cols : 1;
  const auto is_bad = [](float value) { return !(std::abs(value) < kLargestListedElement); };
  bool has_bad = std::any_of(values, values + x.size(), is_bad);
  ListedSums out{.first = values[0]};
  double weight_squares = 0.0;
  for (std::int64_t at = 0; at < x.size(); at += cols) {
    const bool is_zero = optim_table().all_zero(values + at, cols);
    out.rows += is_zero ? 0 : 1;
    if (weights == nullptr) continue;
    const float* row = data<const float>(*weights) + at;
    has_bad = has_bad || std::any_of(row, row + cols, is_bad);
    weight_squares += is_zero ? 0.0 : reduce_table().sum_squares(row, cols);
  }
  out.squares = as_pair(has_bad ? std::nan("") : reduce_table().sum_squares(values, x.size()));
  out.weight_squares = as_pair(weight_squares);
  return out;
}

void list_sums(const KernelArgs& args) {
  const KernelOperand* next = args.in.data();
  auto* out = data<ListedSums>(args.out[0]);
  for (const std::int64_t has_weights : args.ints) {
    *out++ = sums_of(*next, has_weights != 0 ? next + 1 : nullptr);
    next += has_weights != 0 ? 2 : 1;
  }
}

void list_scale(const KernelArgs& args) {
  const auto factor = Buffer::allocate({}, sizeof(float));
  *static_cast<float*>(factor->native()) = static_cast<float>(args.scalars[0]);
  for (const KernelOperand& x : args.out) {
    const std::array in{x, KernelOperand{factor.get(), x.rows, x.cols, 0, 0}};
    launch(OpId::mul, in, {&x, 1});
  }
}

}  // namespace

void register_optim(KernelTable& table) {
  set_kernel(table, OpId::optim_step, step<false>);
  set_kernel(table, OpId::ball_optim_step, step<true>);
  set_kernel(table, OpId::optim_squares, squares);
  set_kernel(table, OpId::list_sums, list_sums);
  set_kernel(table, OpId::list_scale, list_scale);
}

}  // namespace spiraltorch::cpu
