#include "ops/random.hpp"

#include <cmath>

#include "ops/launch.hpp"
#include "runtime/calls/random.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {

DropoutCall dropout_call(double p, PhiloxState first) {
  return {.scale = 1.0 / (1.0 - p),
          .seed = first.seed,
          .block = first.block,
          .threshold = static_cast<std::uint32_t>(std::ceil(p * 0x1p24))};
}

Tensor dropout(const Tensor& x, double p, PhiloxState first) {
  if (x.size() == 0) return x;
  const DropoutCall call = dropout_call(p, first);
  const auto dropped = [call](const Tensor& all) {
    return ops::run_new(OpId::dropout, all.shape(), all.device(), {operand_of(all)}, call);
  };
  return record(like(dropped(x), x), "dropout", {x}, {}, [dropped](const BackwardContext& c) {
    return ops::Gradients{dropped(c.gradient)};
  });
}

Tensor symmetric_uniform(Shape shape, double bound, PhiloxState first) {
  const PhiloxUniformCall call{
      .bound = bound, .seed = first.seed, .block = first.block, .symmetric = true};
  const DeviceId device = call.fits_gpu() ? default_device() : DeviceId();
  return ops::run_new(OpId::philox_uniform, shape, device, {}, call).to(default_device());
}

}  // namespace spiraltorch::detail
