#include "backend/cpu/simd/elementwise.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "backend/cpu/cpu.hpp"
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
  parallel_for(out.rows, std::max<std::int64_t>(1, kParallelGrain / out.cols),
               [&](std::int64_t begin, std::int64_t end) {
                 for (std::int64_t i = begin; i < end; ++i) {
                   kernel({pa + i * a.row_stride, a.col_stride, pb + i * b.row_stride, b.col_stride,
                           po + i * out.cols, out.cols, params, false});
                 }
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

void sine(const KernelArgs& args) {
  each(args, [](auto x) { return std::sin(x(0)); });
}

void cosine(const KernelArgs& args) {
  each(args, [](auto x) { return std::cos(x(0)); });
}

void norm_grad(const KernelArgs& args) {
  each(args, [](auto x) { return x(1) == 0.0F ? 0.0F : x(0) / x(1) * x(2); });
}

// x^e. Small integer exponents are multiplied out, which is ten times as fast as std::pow.
double power(double x, double e) {
  constexpr double kMostFactors = 6.0;  // the powers of a float32 stay within double's range
  const int factors = std::abs(e) <= kMostFactors ? static_cast<int>(std::abs(e)) : 0;
  if (factors != std::abs(e)) return std::pow(x, e);
  double product = 1.0;
  for (int i = 0; i < factors; ++i) product *= x;
  return e < 0.0 ? 1.0 / product : product;
}

void pow_scalar(const KernelArgs& args) {
  const double e = args.scalars[0];
  if (e == 2.0) return run_unary(UnaryOp::square, args);
  each(args, [e](auto x) { return static_cast<float>(power(static_cast<double>(x(0)), e)); });
}

void pow_scalar_grad(const KernelArgs& args) {
  const double e = args.scalars[0];
  if (e == 2.0) return binary<BinaryOp::square_grad>(args);
  each(args, [e](auto x) {
    const double slope = e == 0.0 ? 0.0 : e * power(static_cast<double>(x(0)), e - 1.0);
    return static_cast<float>(static_cast<double>(x(1)) * slope);
  });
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
