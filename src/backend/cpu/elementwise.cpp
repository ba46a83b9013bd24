#include "backend/cpu/simd/elementwise.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "backend/cpu/copy_rows.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/wide_functions.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

constexpr std::int64_t kUnit = 64;  // elements: splits keep the output's 64-byte alignment
// From here on a result does not fit the last-level cache beside its operands, so it is written
// past the caches: reading its lines first would cost a third of the bandwidth.
constexpr std::int64_t kStreamElements = std::int64_t{1} << 21;

bool is_row_run(const KernelOperand& x) { return x.col_stride == 1; }
// Whether all rows of x form one run: contiguous, or one element repeated.
bool is_one_run(const KernelOperand& x) {
  if (x.rows == 1) return true;
  return is_row_run(x) ? x.row_stride == x.cols : x.row_stride == 0;
}

// A column as a row, so that it is one run and not a run for each element.
KernelOperand as_row(KernelOperand x) {
  if (x.cols != 1) return x;
  std::swap(x.rows, x.cols);
  std::swap(x.row_stride, x.col_stride);
  return x;
}

bool aligned(const float* p) { return reinterpret_cast<std::uintptr_t>(p) % 64 == 0; }

// One run split over threads.
void run_split(RunKernel kernel, const Run& whole, std::int64_t grain) {
  const std::int64_t units = (whole.n + kUnit - 1) / kUnit;
  parallel_for(units, std::max<std::int64_t>(1, grain / kUnit),
               [&](std::int64_t begin, std::int64_t end) {
                 Run part = whole;
                 const std::int64_t first = begin * kUnit;
                 part.a += first * whole.a_step;
                 if (part.b != nullptr) part.b += first * whole.b_step;
                 part.out += first;
                 part.n = std::min(whole.n, end * kUnit) - first;
                 kernel(part);
               });
}

// An operand that may be broadcast, as runs: of one wide row, or of several narrow ones, for which
// it is written out in the first-level cache.
class BroadcastRuns {
 public:
  static constexpr std::int64_t kNarrow = 128;     // columns
  static constexpr std::int64_t kElements = 2048;  // of a run of narrow rows
  static std::int64_t rows_of_run(std::int64_t cols) {
    return cols <= kNarrow ? kElements / cols / 16 * 16 : 1;
  }

  explicit BroadcastRuns(const KernelOperand& x)
      : x_(x), in_place_(x.cols > kNarrow || is_one_run(x)) {}
  [[nodiscard]] std::int64_t step() const { return in_place_ ? x_.col_stride : 1; }

  // No later run has more rows than the first.
  const float* run(std::int64_t first, std::int64_t rows) {
    const std::int64_t cols = x_.cols;
    const std::int64_t stride = x_.row_stride;
    const float* from = data<const float>(x_) + first * stride;
    if (in_place_) return from;
    float* to = written_.data();
    if (!is_row_run(x_)) {
      for (std::int64_t i = 0; i < rows; ++i) {  // the next row overwrites what is too much
        const float value = from[i * stride];
        std::fill_n(to + i * cols, 8, value);
        for (std::int64_t j = 8; j < cols; j += 8) std::fill_n(to + i * cols + j, 8, value);
      }
    } else if (stride != 0 || !std::exchange(is_written_, true)) {
      for (std::int64_t i = 0; i < rows; ++i) copy_row(from + i * stride, cols, to + i * cols);
    }
    return to;
  }

 private:
  KernelOperand x_;
  bool in_place_;
  bool is_written_ = false;
  alignas(64) std::array<float, kElements + 8> written_;  // NOLINT(*-member-init): written first
};

// Calls body(operands, their steps, out, length) for the runs of a result, on threads.
template <std::size_t... k, class Body>
void each_run(const KernelArgs& args, std::index_sequence<k...> /*operands*/, Body body) {
  const KernelOperand out = as_row(args.out[0]);
  const std::int64_t block = BroadcastRuns::rows_of_run(out.cols);
  parallel_for(out.rows, std::max<std::int64_t>(1, kParallelGrain / out.cols),
               [&](std::int64_t begin, std::int64_t end) {
                 std::array in{BroadcastRuns(as_row(args.in[k]))...};
                 for (std::int64_t i = begin; i < end; i += block) {
                   const std::int64_t rows = std::min(block, end - i);
                   body(std::array{in[k].run(i, rows)...}, std::array{in[k].step()...},
                        data<float>(out) + i * out.cols, rows * out.cols);
                 }
               });
}

void run_binary(RunKernel kernel, const KernelArgs& args, const float* params) {
  const KernelOperand a = as_row(args.in[0]);
  const KernelOperand b = as_row(args.in[1]);
  const KernelOperand out = as_row(args.out[0]);
  const auto* pa = data<const float>(a);
  const auto* pb = data<const float>(b);
  auto* po = data<float>(out);
  if (is_one_run(a) && is_one_run(b)) {
    const bool stream = out.size() >= kStreamElements && aligned(po) && po != pa && po != pb;
    run_split(kernel, {pa, a.col_stride, pb, b.col_stride, po, out.size(), params, stream},
              kParallelGrain);
    return;
  }
  each_run(args, std::make_index_sequence<2>(), [=](auto in, auto step, float* to, std::int64_t n) {
    kernel({in[0], step[0], in[1], step[1], to, n, params, false});
  });
}

std::array<float, 2> params_of(const KernelArgs& args) {
  std::array<float, 2> params{};
  store_floats(args.scalars.first(std::min(params.size(), args.scalars.size())), params.data());
  return params;
}

template <BinaryOp op>
void binary(const KernelArgs& args) {
  run_binary(elementwise_table().binary[static_cast<std::size_t>(op)], args,
             params_of(args).data());
}

void run_unary(UnaryOp op, const KernelArgs& args) {
  const auto* in = data<const float>(args.in[0]);
  auto* out = data<float>(args.out[0]);
  const std::int64_t n = args.out[0].size();
  const bool stream = n >= kStreamElements && aligned(out) && in != out;
  run_split(elementwise_table().unary[static_cast<std::size_t>(op)],
            {in, 1, nullptr, 0, out, n, params_of(args).data(), stream}, kParallelGrain);
}

template <UnaryOp op>
void unary(const KernelArgs& args) {
  run_unary(op, args);
}

// Rare operations element by element, through strides.
template <class F>
void each(const KernelArgs& args, F f) {
  const KernelOperand& out = args.out[0];
  const auto at = [](const KernelOperand& x, std::int64_t i, std::int64_t j) {
    return data<const float>(x)[i * x.row_stride + j * x.col_stride];
  };
  parallel_for(out.rows, std::max<std::int64_t>(1, kParallelGrain / 8 / out.cols),
               [&](std::int64_t begin, std::int64_t end) {
                 for (std::int64_t i = begin; i < end; ++i) {
                   float* row = data<float>(out) + i * out.cols;
                   for (std::int64_t j = 0; j < out.cols; ++j) {
                     row[j] = f([&](std::size_t k) { return at(args.in[k], i, j); });
                   }
                 }
               });
}

void hypot(const KernelArgs& args) {
  each(args, [](auto x) {
    return static_cast<float>(std::hypot(static_cast<double>(x(0)), static_cast<double>(x(1))));
  });
}

// x/‖x‖·g, and 0 where the norm is: `abs_grad` of a norm passes its operand everywhere else.
void norm_grad(const KernelArgs& args) {
  const auto& kernels = elementwise_table().binary;
  const auto apply = [&kernels](BinaryOp op, const Run& run) {
    kernels[static_cast<std::size_t>(op)](run);
  };
  const std::array<float, 2> none{};
  each_run(args, std::make_index_sequence<3>(), [&](auto in, auto step, float* to, std::int64_t n) {
    apply(BinaryOp::div, {in[0], step[0], in[1], step[1], to, n, none.data(), false});
    apply(BinaryOp::mul, {to, 1, in[2], step[2], to, n, none.data(), false});
    apply(BinaryOp::abs_grad, {in[1], step[1], to, 1, to, n, none.data(), false});
  });
}

// Calls f with parts of the operands: x, and the factors of the results if there are any.
template <class F>
void each_wide(const KernelArgs& args, F f) {
  parallel_for(args.out[0].size(), kParallelGrain / 2, [&](std::int64_t begin, std::int64_t end) {
    const float* factors = args.in.size() > 1 ? data<const float>(args.in[1]) + begin : nullptr;
    f(WideRun{data<const float>(args.in[0]) + begin, factors, data<float>(args.out[0]) + begin,
              end - begin});
  });
}

void sine(const KernelArgs& args) {
  each_wide(args, [](const WideRun& run) { wide_functions_table().sine(run, 0.0); });
}

void cosine(const KernelArgs& args) {
  each_wide(args, [](const WideRun& run) { wide_functions_table().sine(run, 0.5); });
}

void pow_scalar(const KernelArgs& args) {
  const double e = args.scalars[0];
  if (e == 2.0) return run_unary(UnaryOp::square, args);
  each_wide(args, [e](const WideRun& run) { wide_functions_table().power(run, e, 1.0); });
}

void pow_scalar_grad(const KernelArgs& args) {
  const double e = args.scalars[0];
  if (e == 2.0) return binary<BinaryOp::square_grad>(args);
  const double lower = e == 0.0 ? 0.0 : e - 1.0;  // the slope of x⁰ is 0 at 0 too
  each_wide(args, [=](const WideRun& run) { wide_functions_table().power(run, lower, e); });
}

}  // namespace

void register_elementwise(KernelTable& table) {
#define SPIRALTORCH_OPERATIONS_ONLY
#define SPIRALTORCH_UNARY(name, ...) set_kernel(table, OpId::name, unary<UnaryOp::name>);
#define SPIRALTORCH_BINARY(name, ...) set_kernel(table, OpId::name, binary<BinaryOp::name>);
#include "backend/expressions.inc"
  set_kernel(table, OpId::sin, sine);
  set_kernel(table, OpId::cos, cosine);
  set_kernel(table, OpId::hypot, hypot);
  set_kernel(table, OpId::norm_grad, norm_grad);
  set_kernel(table, OpId::pow_scalar, pow_scalar);
  set_kernel(table, OpId::pow_scalar_grad, pow_scalar_grad);
}

}  // namespace spiraltorch::cpu
