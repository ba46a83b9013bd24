#include "tensor/value_checks.hpp"

#include <array>
#include <utility>

#include "spiraltorch/tensor/detail.hpp"
#include "tensor/deferred_checks.hpp"

namespace spiraltorch::detail {

void check_if_outside(const Tensor& x, float low, float high, std::function<void()> explain) {
  constexpr std::int64_t kElementsPerProbe = 16;
  if (x.size() == 0) return;
  const Tensor probes = Tensor::empty(1, (x.size() - 1) / kElementsPerProbe + 1, x.device());
  const KernelOperand in = operand_of(x);
  const KernelOperand out = operand_of(probes);
  const std::array<double, 2> range{low, high};
  launch(OpId::range_probe, {.in = {&in, 1}, .out = {&out, 1}, .scalars = range, .ints = {}});
  check_if_non_finite(probes, std::move(explain));
}

}  // namespace spiraltorch::detail
