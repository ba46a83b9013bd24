// Helpers for the callers of the CPU's `column_loops` and of a GPU's `ColumnKernels`.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <initializer_list>

#include "runtime/column_kernels.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "train/default_step/column_loops.hpp"

namespace spiraltorch::train {

/// Returns the address of a CPU tensor's elements.
[[nodiscard]] inline float* elements_of(const Tensor& x) {
  return static_cast<float*>(x.buffer()->native());
}

/// Calls `body` with ranges that cover all columns, on several threads if the matrix is large.
template <class Body>
void for_column_ranges(Shape shape, const Body& body) {
  constexpr std::int64_t kLine = 16;  // the floats in a cache line, which threads must not share
  constexpr std::int64_t kLeastElements = std::int64_t{1} << 17;
  const std::int64_t grain = std::max<std::int64_t>(kLeastElements / (kLine * shape.rows), 1);
  parallel_for((shape.cols + kLine - 1) / kLine, grain, [&](std::int64_t begin, std::int64_t end) {
    body(ColumnRange{shape.rows, shape.cols, begin * kLine, std::min(end * kLine, shape.cols)});
  });
}

/// Returns whether x is on a GPU whose passes take it. Otherwise the CPU computes, on copies.
[[nodiscard]] inline bool has_column_kernels(const Tensor& x) {
  const auto takes = offer_of<ColumnKernels>(x.device().type).takes;
  return takes != nullptr && takes(detail::operand_of(x));
}

/// Runs a pass on the GPU of its operands, of which the absent ones are undefined.
inline void run_on_gpu(ColumnPass pass, std::initializer_list<Tensor> operands,
                       std::array<double, 2> numbers = {}) {
  ColumnKernels::Operands all{};
  std::ranges::transform(operands, all.begin(), [](const Tensor& x) {
    return x.defined() ? detail::operand_of(x) : KernelOperand{};
  });
  offer_of<ColumnKernels>(operands.begin()->device().type).run(pass, all, numbers);
}

/// Returns x on a device. It may be undefined.
[[nodiscard]] inline Tensor on_device(const Tensor& x, DeviceId device) {
  return !x.defined() || x.device() == device ? x : x.detach().to(device);
}

}  // namespace spiraltorch::train
