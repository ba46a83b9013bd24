#pragma once

#include <initializer_list>
#include <memory>

#include "backend/gpu/task.hpp"
#include "runtime/calls/call.hpp"

// Temporary operands for kernels that are composed of other kernels.
namespace spiraltorch::gpu {

/// An operand that lives for one call, on the device of `like`. For the ball's kernels, f64 means
/// pairs of float32.
struct Temporary {
  std::shared_ptr<Buffer> buffer;
  KernelOperand operand;
  Temporary(const KernelOperand& like, Shape shape, ElementType type = ElementType::f32)
      : buffer(Buffer::allocate(like.buffer->device(),
                                static_cast<std::size_t>(shape.size()) * size_of(type))),
        operand(spiraltorch::operand(*buffer, shape, type)) {}
};

inline void run_op(OpId op, std::initializer_list<KernelOperand> in,
                   std::initializer_list<KernelOperand> out,
                   std::initializer_list<std::int64_t> ints = {},
                   std::initializer_list<double> scalars = {}) {
  launch(op, {.in = {in.begin(), in.size()},
              .out = {out.begin(), out.size()},
              .scalars = {scalars.begin(), scalars.size()},
              .ints = {ints.begin(), ints.size()}});
}

template <class Call>
void run_op(OpId op, std::initializer_list<KernelOperand> in,
            std::initializer_list<KernelOperand> out, const Call& call) {
  launch(op, {in.begin(), in.size()}, {out.begin(), out.size()}, call);
}

}  // namespace spiraltorch::gpu
