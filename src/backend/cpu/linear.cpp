#include <memory>

#include "backend/cpu/allocator.hpp"
#include "backend/cpu/cpu.hpp"
#include "backend/cpu/matmul.hpp"
#include "backend/cpu/runs.hpp"
#include "runtime/calls/matmul.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// The linear layer: product, bias and cut in one pass, and its gradients.
namespace spiraltorch::cpu {
namespace {

enum Wanted : std::uint8_t { want_x = 1, want_w = 2, want_b = 4 };

void linear(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& out = args.out[0];
  const auto call = read_call<LinearCall>(args);
  multiply({.a = view_of(data<const float>(x), x.cols, false),
            .b = view_of(data<const float>(args.in[1]) + call.first_col, args.in[1].cols, false),
            .c = data<float>(out),
            .m = out.rows,
            .n = out.cols,
            .k = x.cols,
            .bias = args.in.size() > 2 ? data<const float>(args.in[2]) + call.first_col : nullptr,
            .relu = call.relu});
}

// g where the cut let the result pass, else 0.
void mask(const float* y, const float* g, float* out, std::int64_t n) {
  parallel_for(n, kParallelGrain, [&](std::int64_t begin, std::int64_t end) {
    apply_to_run(BinaryOp::relu_grad, y + begin, g + begin, out + begin, end - begin);
  });
}

void linear_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& w = args.in[1];
  const KernelOperand& gradient = args.in[2];
  const auto* g = data<const float>(gradient);
  std::unique_ptr<Temporary> masked;
  if (args.in.size() > 3) {
    masked = std::make_unique<Temporary>(gradient.size());
    mask(data<const float>(args.in[3]), g, masked->get(), gradient.size());
    g = masked->get();
  }
  const std::int64_t wanted = args.ints[0];
  const KernelOperand* out = args.out.data();
  if ((wanted & want_x) != 0) {
    multiply({.a = view_of(g, w.cols, false),
              .b = view_of(data<const float>(w), w.cols, true),
              .c = data<float>(*out++),
              .m = x.rows,
              .n = x.cols,
              .k = w.cols});
  }
  if ((wanted & want_w) != 0) {
    multiply({.a = view_of(data<const float>(x), x.cols, true),
              .b = view_of(g, w.cols, false),
              .c = data<float>(*out++),
              .m = w.rows,
              .n = w.cols,
              .k = x.rows});
  }
  if ((wanted & want_b) != 0) sum_columns(gradient, g, data<float>(*out));
}

}  // namespace

void register_linear(KernelTable& table) {
  set_kernel(table, OpId::linear, linear);
  set_kernel(table, OpId::linear_grad, linear_grad);
}

}  // namespace spiraltorch::cpu
