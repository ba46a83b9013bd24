// Kernels whose operands or results are integers.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <tuple>
#include <vector>

#include "backend/cpu/elements.hpp"
#include "backend/cpu/simd/integers.hpp"
#include "backend/cpu/simd/reduce.hpp"
#include "runtime/calls/pointwise.hpp"

namespace spiraltorch::cpu {
namespace {

// Calls f with a zero of the operand's integer type.
template <class Function>
void with_integer_type(const KernelOperand& x, const Function& f) {
  x.type == ElementType::i32 ? f(std::int32_t{}) : f(std::int64_t{});
}

// It selects by bits, since a branch would keep its loop from being vectorised.
template <class T>
bool is_whole_within(T value, T low, T high) {
  const auto is_inside = static_cast<std::int32_t>((value >= low) & (value <= high));
  const auto kept = std::bit_cast<T>(std::bit_cast<std::int32_t>(value) & -is_inside);
  const auto whole = static_cast<T>(static_cast<std::int32_t>(kept));
  return (is_inside & static_cast<std::int32_t>(whole == kept)) != 0;
}

template <class From>
void convert_checked(const KernelArgs& args, const ConvertCall& call) {
  const ElementView<From> x(args.in[0], call.first);

  constexpr std::int32_t kExact = std::is_integral_v<From> ? INT32_MAX : 1 << 24;
  const auto low =
      static_cast<From>(std::max(call.low, std::is_integral_v<From> ? INT32_MIN : -kExact));
  const auto high = static_cast<From>(std::min(call.high, kExact));
  const auto fits = [=](std::int64_t i, std::int64_t j) {
    return is_whole_within(x(i, j), low, high);
  };
  fill_elements<std::int32_t>(
      args.out[0], [=, other = call.substitute](std::int64_t i, std::int64_t j) {
        const std::int32_t mask = -static_cast<std::int32_t>(fits(i, j));
        const auto kept = std::bit_cast<From>(std::bit_cast<std::int32_t>(x(i, j)) & mask);
        return static_cast<std::int32_t>(kept) | (other & ~mask);
      });
  if (args.out.size() == 1) return;
  fill_elements<float>(args.out[1], [=](std::int64_t i, std::int64_t j) {
    return fits(i, j) ? 0.0F : std::numeric_limits<float>::quiet_NaN();
  });
}

void convert(const KernelArgs& args) {
  const auto call = read_call<ConvertCall>(args);
  if (call.checked) {
    return args.in[0].type == ElementType::f32 ? convert_checked<float>(args, call)
                                               : convert_checked<std::int32_t>(args, call);
  }
  with_integer_type(args.in[0], [&]<class From>(From) {
    const ElementView<From> x(args.in[0], call.first);
    if (args.out[0].type != ElementType::f32) return fill_elements<From>(args.out[0], x);
    fill_elements<float>(
        args.out[0], [x](std::int64_t i, std::int64_t j) { return static_cast<float>(x(i, j)); });
  });
}

void flat_positions(const KernelArgs& args) {
  const auto call = read_call<FlatPositionsCall>(args);
  with_integer_type(args.in[0], [&]<class From>(From) {
    with_integer_type(args.out[0], [&]<class To>(To) {
      const ElementView<From> index(args.in[0]);
      fill_elements<To>(args.out[0], [=](std::int64_t i, std::int64_t j) {
        return static_cast<To>(i * call.row_step + j * call.col_step +
                               index(i, j) * call.index_step);
      });
    });
  });
}

void index_bounds(const KernelArgs& args) {
  using Limits = std::numeric_limits<std::int32_t>;
  const KernelOperand& x = args.in[0];
  const auto count = static_cast<std::size_t>(x.size());
  auto* out = data<std::int32_t>(args.out[0]);
  if (x.type == ElementType::i32) {
    std::tie(out[0], out[1]) = integer_table().bounds({data<const std::int32_t>(x), count});
    return;
  }
  const std::span values(data<const std::int64_t>(x), count);
  std::int64_t low = values[0], high = low;
  for (const std::int64_t value : values) {  // std::minmax would mispredict its branches
    low = std::min(low, value);
    high = std::max(high, value);
  }
  out[0] = static_cast<std::int32_t>(std::clamp<std::int64_t>(low, Limits::min(), Limits::max()));
  out[1] = static_cast<std::int32_t>(std::clamp<std::int64_t>(high, Limits::min(), Limits::max()));
}

// Returns the position of the first NaN, or else of the first of the best elements.
template <class Better>
std::int64_t best_of(const float* x, std::int64_t count, std::int64_t step, Better better) {
  std::int64_t best = 0;
  float value = x[0];  // not read again through `best`, which would chain the iterations
  for (std::int64_t i = 0; i < count; ++i) {
    const float next = x[i * step];
    if (std::isnan(next)) return i;
    best = better(next, value) ? i : best;
    value = better(next, value) ? next : value;
  }
  return best;
}

// The same for a long run. Vector kernels find the best of each block, and one block is searched.
template <class Better>
std::int64_t best_of_run(const float* x, std::int64_t count, Better better) {
  constexpr std::int64_t kBlock = 1024;
  const auto extremum = better(0.0F, 1.0F) ? reduce_table().min : reduce_table().max;
  std::vector<float> bests;
  for (std::int64_t i = 0; i < count; i += kBlock) {
    bests.push_back(extremum(x + i, std::min(kBlock, count - i)));
  }
  const std::int64_t first = kBlock * best_of(bests.data(), std::ssize(bests), 1, better);
  return first + best_of(x + first, std::min(kBlock, count - first), 1, better);
}

template <class Better>
std::int64_t best_position(const float* x, std::int64_t count, std::int64_t step, Better better) {
  constexpr std::int64_t kLongRun = 2048;
  return step == 1 && count >= kLongRun ? best_of_run(x, count, better)
                                        : best_of(x, count, step, better);
}

void extremum_index(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::int64_t count = x.size() / args.out[0].size();
  const std::int64_t step = args.ints[0] == 0 ? x.cols : 1;
  const bool is_least = args.ints[1] != 0;
  with_integer_type(args.out[0], [&]<class T>(T) {
    const auto find = [&](std::int64_t i, std::int64_t j) {
      const float* first = data<const float>(x) + i * x.cols + j;
      return static_cast<T>(is_least ? best_position(first, count, step, std::less<>())
                                     : best_position(first, count, step, std::greater<>()));
    };
    fill_elements<T>(args.out[0], find, std::max<std::int64_t>(1, kParallelGrain / count));
  });
}

}  // namespace

void register_indices(KernelTable& table) {
  set_kernel(table, OpId::convert, convert);
  set_kernel(table, OpId::flat_positions, flat_positions);
  set_kernel(table, OpId::index_bounds, index_bounds);
  set_kernel(table, OpId::extremum_index, extremum_index);
}

}  // namespace spiraltorch::cpu
