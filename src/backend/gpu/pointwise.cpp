// Kernels that compute each element alone, and have operands or results other than one float32.
#include "runtime/calls/pointwise.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/wgsl.hpp"

namespace spiraltorch::gpu {
namespace {

const Shader kCompare{"compare",
                      {wgsl::pointwise, wgsl::order_key, wgsl::value_key, wgsl::pointwise_compare}};
const Shader kWhere{"where", {wgsl::pointwise, wgsl::pointwise_where}};
const Shader kConvert{"convert", {wgsl::pointwise, wgsl::pointwise_convert}};
const Shader kFlatPositions{"flat_positions", {wgsl::pointwise, wgsl::pointwise_positions}};
const Shader kComplexDiv{"complex_div",
                         {wgsl::bits, wgsl::pointwise, wgsl::sums, wgsl::pointwise_quotient}};
const Shader kLogSinhc{"log_sinhc",
                       {wgsl::bits, wgsl::math, wgsl::pointwise, wgsl::pointwise_log_sinhc}};

using PointwiseSettings = std::array<std::int64_t, 7>;

// Returns an operand's layout in 32-bit words.
Walk words_of(const KernelOperand& x, std::int64_t first = 0) {
  const auto words = static_cast<std::int64_t>(size_of(x.type) / 4);
  return {x, {first * words, x.row_stride * words, x.col_stride * words}};
}

std::int64_t float_bits(double value) {
  return std::bit_cast<std::uint32_t>(static_cast<float>(value));
}

// Runs a shader of pointwise.wgsl. A second result takes the place of the third operand. Unused
// bindings repeat the first operand, whose element (0, 0) is at `first`.
void visit_elements(const KernelArgs& args, const Shader& shader, const PointwiseSettings& settings,
                    std::int64_t first = 0) {
  Device& device = device_of(args);
  const KernelOperand& out = args.out[0];
  const auto input = [&](std::size_t i) {
    return i > 0 && i < args.in.size() ? words_of(args.in[i]) : words_of(args.in[0], first);
  };
  const std::array walks{input(0), input(1), args.out.size() > 1 ? words_of(args.out[1]) : input(2),
                         words_of(out)};

  in_areas(device, walks, {0, out.rows, 0, out.cols}, [&](const Area& area) {
    const std::int64_t count = area.rows * area.cols;
    Task task(device, shader);
    task.u(count).u(area.cols).u(area.row0).u(area.col0);
    for (const Walk& walk : walks) {
      const Place place = bind_area(device, task, walk, area);
      task.u(place.first).u(place.row).u(place.col);
    }
    task.u(0);
    for (const std::int64_t setting : settings) {
      task.u(setting);
    }
    task.run(static_cast<std::uint64_t>(ceil_div(count, 1024)));
  });
}

void compare_kernel(const KernelArgs& args) { visit_elements(args, kCompare, {args.ints[0]}); }

void where_kernel(const KernelArgs& args) { visit_elements(args, kWhere, {}); }

void convert_kernel(const KernelArgs& args) {
  const auto call = read_call<ConvertCall>(args);
  visit_elements(
      args, kConvert,
      {static_cast<std::int64_t>(args.in[0].type), static_cast<std::int64_t>(args.out[0].type),
       call.checked ? 1 : 0, call.low, call.high, call.substitute, args.out.size() > 1 ? 1 : 0},
      call.first);
}

void flat_positions_kernel(const KernelArgs& args) {
  const auto call = read_call<FlatPositionsCall>(args);
  const bool is_wide = args.out[0].type == ElementType::i64;
  visit_elements(args, kFlatPositions,
                 {call.row_step, call.col_step, call.index_step, is_wide ? 1 : 0});
}

// A number is sent with a separate exponent, because it may lie beyond the range of float32.
void complex_div_kernel(const KernelArgs& args) {
  const auto call = read_call<ComplexDivCall>(args);
  int exponent = 0;
  if (std::isfinite(call.real) && std::isfinite(call.imag)) {
    (void)std::frexp(std::max(std::abs(call.real), std::abs(call.imag)), &exponent);
  }
  visit_elements(args, kComplexDiv,
                 {call.reversed ? 1 : 0, args.in.size() == 1 ? 1 : 0,
                  float_bits(std::ldexp(call.real, -exponent)),
                  float_bits(std::ldexp(call.imag, -exponent)), exponent});
}

void log_sinhc_kernel(const KernelArgs& args) {
  visit_elements(args, kLogSinhc, {float_bits(args.scalars[0])});
}

}  // namespace

void register_pointwise(KernelTable& table) {
  set_kernel(table, OpId::compare, compare_kernel);
  set_kernel(table, OpId::where, where_kernel);
  set_kernel(table, OpId::convert, convert_kernel);
  set_kernel(table, OpId::flat_positions, flat_positions_kernel);
  set_kernel(table, OpId::complex_div, complex_div_kernel);
  set_kernel(table, OpId::log_sinhc, log_sinhc_kernel);
}

}  // namespace spiraltorch::gpu
