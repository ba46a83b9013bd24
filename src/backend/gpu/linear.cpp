#include "backend/gpu/kernels.hpp"
#include "backend/gpu/matmul.hpp"
#include "backend/gpu/temporary.hpp"
#include "runtime/calls/matmul.hpp"

// The linear layer as one matrix product, and its gradients by existing kernels.
namespace spiraltorch::gpu {
namespace {

void linear(const KernelArgs& args) {
  multiply(args, {},
           {.bias = args.in.size() > 2 ? &args.in[2] : nullptr, .relu = args.ints[0] != 0});
}

void linear_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  KernelOperand g = args.in[2];
  std::shared_ptr<Buffer> masked;
  if (args.in.size() > 3) {
    masked = Buffer::allocate(g.buffer->device(), static_cast<std::size_t>(g.size()) * 4);
    const KernelOperand out = operand(*masked, {g.rows, g.cols});
    run_op(OpId::relu_grad, {args.in[3], g}, {out});
    g = out;
  }
  const KernelOperand* out = args.out.data();
  const std::int64_t wanted = args.ints[0];
  if ((wanted & 1) != 0)
    run_op(OpId::matmul, {g, args.in[1]}, {*out++}, MatmulCall{.trans_b = true});
  if ((wanted & 2) != 0) run_op(OpId::matmul, {x, g}, {*out++}, MatmulCall{.trans_a = true});
  if ((wanted & 4) != 0) run_op(OpId::sum, {g}, {*out}, {0});
}

}  // namespace

void register_linear(KernelTable& table) {
  set_kernel(table, OpId::linear, linear);
  set_kernel(table, OpId::linear_grad, linear_grad);
}

}  // namespace spiraltorch::gpu
