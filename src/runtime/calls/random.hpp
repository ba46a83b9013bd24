// The arguments of the kernels that draw random numbers.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `philox_uniform`
struct PhiloxUniformCall {
  double bound = 0.0;
  std::uint64_t seed = 0;
  std::uint64_t block = 0;  ///< the first counter block of the stream
  bool symmetric = false;   ///< whether the numbers lie in [−bound, bound) instead of [0, 1)

  /// A GPU supports only the bounds whose results are normal float32 numbers or zero.
  [[nodiscard]] bool fits_gpu() const { return bound >= 0x1p-100 && bound <= 0x1p100; }
  auto fields() { return std::tie(bound, seed, block, symmetric); }
};

/// `philox_normal`
struct PhiloxNormalCall {
  std::uint64_t seed = 0;
  std::uint64_t block = 0;

  auto fields() { return std::tie(seed, block); }
};

/// `dropout`
struct DropoutCall {
  double scale = 1.0;
  std::uint64_t seed = 0;
  std::uint64_t block = 0;
  std::uint32_t threshold = 0;  ///< an element is dropped if its word's top 24 bits are below this

  auto fields() { return std::tie(scale, seed, block, threshold); }
};

}  // namespace spiraltorch
