// Comparisons, selections and functions that compute each element alone, in plain loops.
#include "runtime/calls/pointwise.hpp"

#include <bit>
#include <cmath>
#include <complex>
#include <limits>

#include "backend/cpu/elements.hpp"

namespace spiraltorch::cpu {
namespace {

void compare(const KernelArgs& args) {
  const ElementView<float> a(args.in[0]);
  const ElementView<float> b(args.in[1]);
  const std::int64_t relation = args.ints[0];
  fill_elements<float>(args.out[0], [=](std::int64_t i, std::int64_t j) {
    const float x = a(i, j);
    const float y = b(i, j);
    const int outcome = std::isunordered(x, y) ? 8 : x < y ? 1 : x == y ? 2 : 4;
    return (outcome & relation) != 0 ? 1.0F : 0.0F;
  });
}

// It selects by bits, because a branch would be mispredicted. Adding 0 turns −0 into +0.
void where(const KernelArgs& args) {
  const ElementView<float> flags(args.in[0]);
  const ElementView<float> a(args.in[1]);
  const ElementView<float> b(args.in[2]);
  fill_elements<float>(args.out[0], [=](std::int64_t i, std::int64_t j) {
    const std::uint32_t of_a = 0U - static_cast<std::uint32_t>(flags(i, j) > 0.0F);
    const std::uint32_t bits = (std::bit_cast<std::uint32_t>(a(i, j)) & of_a) |
                               (std::bit_cast<std::uint32_t>(b(i, j)) & ~of_a);
    return std::bit_cast<float>(bits) + 0.0F;
  });
}

void range_probe(const KernelArgs& args) {
  constexpr float kOutside = std::numeric_limits<float>::quiet_NaN();
  const auto* x = data<const float>(args.in[0]);
  auto* out = data<float>(args.out[0]);
  const std::int64_t count = args.in[0].size();
  const std::int64_t probes = args.out[0].size();
  const auto low = static_cast<float>(args.scalars[0]);
  const auto high = static_cast<float>(args.scalars[1]);
  parallel_for(probes, kParallelGrain / 8, [=](std::int64_t begin, std::int64_t end) {
    std::fill(out + begin, out + end, 0.0F);
    for (std::int64_t first = 0; first < count; first += probes) {
      for (std::int64_t k = begin, stop = std::min(end, count - first); k < stop; ++k) {
        const float above_low = x[first + k] >= low ? 0.0F : kOutside;
        const float below_high = x[first + k] <= high ? 0.0F : kOutside;
        out[k] += above_low + below_high;
      }
    }
  });
}

// In double the squares of float32 numbers neither overflow nor vanish and their products are
// exact, which saves the scaling of Smith (1962).
std::complex<float> quotient(std::complex<double> a, std::complex<double> b) {
  const double square = b.real() * b.real() + b.imag() * b.imag();
  const bool plain =
      square > 0.0 && std::isfinite(square) && std::isfinite(a.real()) && std::isfinite(a.imag());
  if (!plain) return std::complex<float>(a / b);
  return {static_cast<float>((a.real() * b.real() + a.imag() * b.imag()) / square),
          static_cast<float>((a.imag() * b.real() - a.real() * b.imag()) / square)};
}

void complex_div(const KernelArgs& args) {
  using Complex = std::complex<float>;
  const auto call = read_call<ComplexDivCall>(args);
  const ElementView<Complex> a(args.in.front());
  const ElementView<Complex> b(args.in.back());
  const bool has_number = args.in.size() == 1;
  const auto divide = [=](std::int64_t i, std::int64_t j) {
    const std::complex<double> first = a(i, j);
    const auto second =
        has_number ? std::complex(call.real, call.imag) : std::complex<double>(b(i, j));
    return call.reversed ? quotient(second, first) : quotient(first, second);
  };
  fill_elements<Complex>(args.out[0], divide, kParallelGrain / 2);
}

// Computes ln(sinh(z)/z) and its derivative coth(z) − 1/z for z >= 0, by series where they cancel.
void log_sinhc(const KernelArgs& args) {
  const auto* x = data<const float>(args.in[0]);
  auto* values = data<float>(args.out[0]);
  auto* slopes = data<float>(args.out[1]);
  const double t = args.scalars[0];
  parallel_for(args.in[0].size(), kParallelGrain / 8, [=](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      const double z = t * x[i];
      if (z < 0.01) {
        values[i] = static_cast<float>(z * z * (1.0 / 6.0 - z * z / 180.0));
        slopes[i] = static_cast<float>(t * (z * (1.0 / 3.0 - z * z / 45.0)));
      } else {
        values[i] = static_cast<float>(z + std::log1p(-std::exp(-2.0 * z)) - std::log(2.0 * z));
        slopes[i] = static_cast<float>(t * (1.0 / std::tanh(z) - 1.0 / z));
      }
    }
  });
}

}  // namespace

void register_pointwise(KernelTable& table) {
  set_kernel(table, OpId::compare, compare);
  set_kernel(table, OpId::where, where);
  set_kernel(table, OpId::range_probe, range_probe);
  set_kernel(table, OpId::complex_div, complex_div);
  set_kernel(table, OpId::log_sinhc, log_sinhc);
}

}  // namespace spiraltorch::cpu
