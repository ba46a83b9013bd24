// Large matrix products go to the vendor's library, where there is one.
#include <algorithm>
#include <limits>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/rtc/device.hpp"
#include "backend/rtc/native.hpp"
#include "backend/rtc/own_kernels.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/runtime/precision.hpp"

namespace spiraltorch::rtc {
namespace {

// Smaller products take no longer than a launch, so loading the library is not worthwhile.
constexpr double kLeastMultiplications = 1 << 22;

// NOLINTBEGIN(bugprone-throwing-static-initialization): only a lack of memory at the start throws
const gpu::Shader kFinishLinear{"linear", {native::linear_finish}, true};
// NOLINTEND(bugprone-throwing-static-initialization)

// A row-major matrix is its transpose in column-major order, and (a·b)ᵀ = bᵀ·aᵀ.
bool multiply_by_vendor(const KernelArgs& args, const MatmulCall& call) {
  const KernelOperand& out = args.out[0];
  const std::int64_t inner = call.trans_a ? args.in[0].rows : args.in[0].cols;
  if (call.batches > 1 ||
      static_cast<double>(out.size()) * static_cast<double>(inner) < kLeastMultiplications ||
      std::max({out.rows, out.cols, inner}) > std::numeric_limits<std::int32_t>::max()) {
    return false;
  }
  return Device::get(out.buffer->device(), "matmul")
      .multiply({.m = static_cast<std::int32_t>(out.cols),
                 .n = static_cast<std::int32_t>(out.rows),
                 .k = static_cast<std::int32_t>(inner),
                 .trans_a = call.trans_b,
                 .trans_b = call.trans_a,
                 .accumulate = call.accumulate,
                 .tf32 = is_tf32_allowed(),
                 .a = address(gpu::block_of(args.in[1]), 0),
                 .b = address(gpu::block_of(args.in[0]), 0),
                 .c = address(gpu::block_of(out), 0)});
}

void vendor_matmul(const KernelArgs& args) {
  if (multiply_by_vendor(args, read_call<MatmulCall>(args))) return;
  gpu::kernels()[static_cast<std::size_t>(OpId::matmul)](args);
}

// Our kernel adds the bias and applies ReLU, so that NaN propagates and the product equals that of
// `matmul`.
void vendor_linear(const KernelArgs& args) {
  const bool takes_all_columns = args.out[0].cols == args.in[1].cols;
  if (!takes_all_columns || !multiply_by_vendor(args, {})) {
    return gpu::kernels()[static_cast<std::size_t>(OpId::linear)](args);
  }
  const KernelOperand& out = args.out[0];
  const std::int64_t has_bias = args.in.size() > 2 ? 1 : 0;
  if (has_bias == 0 && args.ints[0] == 0) return;
  constexpr std::int64_t kGroup = 256;
  const std::int64_t width = out.cols % 4 == 0 ? 4 : 1;
  gpu::Task task(gpu::device_of(args), kFinishLinear,
                 {{"WG", kGroup}, {"WIDTH", width}, {"BIAS", has_bias}, {"RELU", args.ints[0]}});
  task.bind(out).bind(args.in.back()).u(out.size() / width).u(out.cols / width);
  task.run(static_cast<std::uint64_t>(gpu::ceil_div(out.size() / width, kGroup)));
}

}  // namespace

void register_products(KernelTable& table) {
  gpu::set_kernel(table, OpId::matmul, vendor_matmul);
  gpu::set_kernel(table, OpId::linear, vendor_linear);
}

}  // namespace spiraltorch::rtc
