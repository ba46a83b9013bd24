#include "runtime/empty_operands.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "runtime/calls/matmul.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

template <class T>
void write(const KernelOperand& out, T value) {
  upload(*out.buffer, 0, &value, sizeof value);
}

void write_zeros(const KernelOperand& out) {
  const std::vector<std::byte> zeros(static_cast<std::size_t>(out.size()) * size_of(out.type));
  upload(*out.buffer, 0, zeros.data(), zeros.size());
}

bool is_sum(OpId op) {
  switch (op) {
    case OpId::sum:
    case OpId::norm:
    case OpId::squared_norm:
    case OpId::weighted_sum:
    case OpId::ball_dist:
    case OpId::ball_dist_matrix:
      return true;
    default:
      return op_info(op).name.ends_with("_grad");
  }
}

[[noreturn]] void refuse(OpId op, const KernelArgs& args) {
  Shape shape;
  for (const KernelOperand& x : args.in) {
    if (x.size() == 0) shape = {x.rows, x.cols};
  }
  fail(Errc::invalid_shape, op_info(op).name,
       text("the operand of shape ", to_text(shape), " is empty: it needs at least one element"));
}

}  // namespace

void settle_empty(OpId op, const KernelArgs& args) {
  if (op == OpId::strided_copy) return;  // nothing to write
  for (const KernelOperand& out : args.out) {
    if (out.size() == 0) continue;
    if (op == OpId::all_close) {
      write(out, std::int32_t{1});
    } else if (op == OpId::first_non_finite) {
      write(out, std::int64_t{-1});
    } else if (is_sum(op)) {
      write_zeros(out);
    } else if (op == OpId::scatter_add_rows) {
      const KernelOperand& x = args.in[0];  // no rows are added, so the result is x
      const auto bytes = static_cast<std::size_t>(out.size()) * size_of(out.type);
      if (x.buffer != out.buffer) copy_bytes(*x.buffer, 0, *out.buffer, 0, bytes);
    } else if (op == OpId::matmul) {
      if (!read_call<MatmulCall>(args).accumulate) write_zeros(out);
    } else {
      refuse(op, args);
    }
  }
}

}  // namespace spiraltorch
