#include <algorithm>
#include <array>
#include <bit>
#include <string>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {

// Names of the shared table, then what other back ends compute through doubles.
enum class Expression : std::uint8_t {
#define SPIRALTORCH_UNARY(name, ...) name,
#define SPIRALTORCH_BINARY(name, ...) name,
#include "backend/expressions.inc"
  sin,
  cos,
  hypot,
  norm_grad,
  pow_scalar,
  pow_scalar_grad,
  count_
};
constexpr std::size_t kExpressions = static_cast<std::size_t>(Expression::count_);

struct Named {
  const char* name;
  const char* text;
};

constexpr std::array<Named, kExpressions> kTexts{{
#define SPIRALTORCH_UNARY(name, ...) {#name, #__VA_ARGS__},
#define SPIRALTORCH_BINARY(name, ...) {#name, #__VA_ARGS__},
#include "backend/expressions.inc"
    {"sin", "st_sine(a, 0u)"},
    {"cos", "st_sine(a, 1u)"},
    {"hypot", "st_hypot(a, b)"},
    {"norm_grad", "select(a / b * c, 0.0, b == 0.0)"},
    {"pow_scalar", "st_pow(a, p0)"},
    {"pow_scalar_grad", "st_pow_grad(a, b, p0, p1)"},
}};

// Shaders of every expression: through strides, and over runs.
struct Shaders {
  std::array<std::string, kExpressions> functions;
  std::array<Shader, kExpressions> strided;
  std::array<Shader, kExpressions> runs;
  Shaders() {
    for (std::size_t i = 0; i < kExpressions; ++i) {
      functions[i] =
          text("fn combine(a: f32, b: f32, c: f32, p0: f32, p1: f32) -> f32 {\n  return ",
               kTexts[i].text, ";\n}\n");
      strided[i] = {
          kTexts[i].name,
          {wgsl::bits, wgsl::math, wgsl::math_hyperbolic, functions[i], wgsl::elementwise}};
      runs[i] = {
          kTexts[i].name,
          {wgsl::bits, wgsl::math, wgsl::math_hyperbolic, functions[i], wgsl::elementwise_run}};
    }
  }
};

const Shaders& shaders() {
  static const Shaders all;
  return all;
}

// Contiguous, or one element repeated: walked in one step over all elements.
bool is_repeated(const KernelOperand& x) { return x.row_stride == 0 && x.col_stride == 0; }
bool is_contiguous(const KernelOperand& x) {
  return x.col_stride == 1 && (x.rows == 1 || x.row_stride == x.cols);
}
bool is_run(const KernelOperand& x) {
  return is_contiguous(x) || is_repeated(x) || (x.rows == 1 && x.col_stride == 0);
}

// Elements go as vectors, the last ones with their padding.
void over_runs(Expression e, const KernelArgs& args, double p0, double p1) {
  Device& device = device_of(args);
  const KernelOperand& a = args.in[0];
  const KernelOperand& b = args.in[args.in.size() > 1 ? 1 : 0];
  const KernelOperand& out = args.out[0];
  const auto steps = [&](const KernelOperand& x) {
    return is_contiguous(x) && x.size() > 1 && x.size() == out.size() ? 1 : 0;
  };
  const std::int64_t a_step = steps(a);
  const std::int64_t b_step = steps(b);
  in_runs(device, out.size(), 4, [&](std::int64_t first, std::int64_t count) {
    Task task(device, shaders().runs[static_cast<std::size_t>(e)],
              {{"A_STEP", a_step}, {"B_STEP", b_step}});
    bind_run(task, a, a_step * first, a_step == 0 ? 1 : count);
    bind_run(task, b, b_step * first, b_step == 0 ? 1 : count);
    bind_run(task, out, first, count);
    const auto vectors = static_cast<std::uint64_t>((count + 3) / 4);
    task.u(vectors).f(p0).f(p1).run((vectors + 511) / 512);
  });
}

void through_strides(Expression e, const KernelArgs& args, double p0, double p1) {
  Device& device = device_of(args);
  const KernelOperand& out = args.out[0];
  const auto in = [&](std::size_t i) -> Walk {
    const KernelOperand& x = args.in[std::min(i, args.in.size() - 1)];
    return {x, {0, x.row_stride, x.col_stride}};
  };
  const Walk walks[] = {in(0), in(1), in(2), {out, {0, out.cols, 1}}};
  in_areas(device, walks, {0, out.rows, 0, out.cols}, [&](const Area& area) {
    Task task(device, shaders().strided[static_cast<std::size_t>(e)]);
    std::array<Place, 4> places;
    for (std::size_t i = 0; i < 4; ++i) places[i] = bind_area(device, task, walks[i], area);
    task.u(area.rows * area.cols).u(area.cols);
    for (const Place& place : places) task.u(place.first).u(place.row).u(place.col);
    task.f(p0).f(p1);
    task.run((static_cast<std::uint64_t>(area.rows * area.cols) + 1023) / 1024);
  });
}

void compute(Expression e, const KernelArgs& args, double p0, double p1) {
  const auto fits = [](const KernelOperand& x) { return is_run(x) && has_whole_fours(x); };
  const bool runs = args.in.size() < 3 && std::all_of(args.in.begin(), args.in.end(), fits) &&
                    has_whole_fours(args.out[0]);
  (runs ? over_runs : through_strides)(e, args, p0, p1);
}

template <Expression e>
void kernel(const KernelArgs& args) {
  const auto scalar = [&](std::size_t i) {
    return i < args.scalars.size() ? args.scalars[i] : 0.0;
  };
  compute(e, args, scalar(0), scalar(1));
}

void pow_scalar(const KernelArgs& args) {
  const double e = args.scalars[0];
  compute(e == 2.0 ? Expression::square : Expression::pow_scalar, args, e, 0.0);
}

void pow_scalar_grad(const KernelArgs& args) {
  const double e = args.scalars[0];
  // Not `square_grad`: a shader compiler may regroup 2·(a·b), and 2·a can overflow.
  compute(Expression::pow_scalar_grad, args, e, e - 1.0);
}

const Shader kFill{"fill", {wgsl::fill}};

void fill(const KernelArgs& args) {
  Device& device = device_of(args);
  in_runs(device, args.out[0].size(), 4, [&](std::int64_t first, std::int64_t count) {
    Task task(device, kFill);
    bind_run(task, args.out[0], first, count).u(count).f(args.scalars[0]);
    task.run((static_cast<std::uint64_t>(count) + 1023) / 1024);
  });
}

}  // namespace

std::string_view expression_of(OpId op) {
  return std::ranges::find(kTexts, op_info(op).name, &Named::name)->text;
}

void register_elementwise(KernelTable& table) {
#define SPIRALTORCH_OPERATIONS_ONLY
#define SPIRALTORCH_UNARY(name, ...) set_kernel(table, OpId::name, kernel<Expression::name>);
#define SPIRALTORCH_BINARY SPIRALTORCH_UNARY
#include "backend/expressions.inc"
  set_kernel(table, OpId::sin, kernel<Expression::sin>);
  set_kernel(table, OpId::cos, kernel<Expression::cos>);
  set_kernel(table, OpId::hypot, kernel<Expression::hypot>);
  set_kernel(table, OpId::norm_grad, kernel<Expression::norm_grad>);
  set_kernel(table, OpId::pow_scalar, pow_scalar);
  set_kernel(table, OpId::pow_scalar_grad, pow_scalar_grad);
  set_kernel(table, OpId::fill, fill);
}

}  // namespace spiraltorch::gpu
