#include <algorithm>
#include <array>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/runs.hpp"
#include "backend/cpu/simd/reduce.hpp"
#include "backend/cpu/simd/rows.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

template <RowKernel RowsTable::* kernel>
void of_rows(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  spread_rows(rows_table().*kernel,
              {.rows = x.rows,
               .cols = x.cols,
               .x = data<const float>(x),
               .other = args.in.size() > 1 ? data<float>(args.in[1]) : nullptr,
               .out = data<float>(args.out[0])});
}

constexpr std::int64_t kSoftmaxColumns = 512;  // of a block, which stays in the cache

// Normalises n columns of a matrix, whose rows lie `stride` apart.
void softmax_of_columns(const float* x, float* out, std::int64_t rows, std::int64_t stride,
                        std::int64_t n) {
  std::array<float, kSoftmaxColumns> per_column{};
  fold_rows(BinaryOp::maximum, x, rows, stride, per_column.data(), n);
  for (std::int64_t at = 0; at < rows * stride; at += stride) {
    apply_to_run(BinaryOp::sub, x + at, per_column.data(), out + at, n);
    apply_to_run(UnaryOp::exp, out + at, out + at, n);
  }

  std::array<double, kSoftmaxColumns> sums{};
  reduce_table().add_rows_to(out, rows, stride, sums.data(), n);
  store_floats(std::span(sums).first(static_cast<std::size_t>(n)), per_column.data());
  for (std::int64_t at = 0; at < rows * stride; at += stride) {
    apply_to_run(BinaryOp::div, out + at, per_column.data(), out + at, n);
  }
}

void softmax(const KernelArgs& args) {
  if (args.ints.empty()) return of_rows<&RowsTable::softmax>(args);
  const KernelOperand& x = args.in[0];
  const std::int64_t rows = x.rows / args.ints[0];
  const std::int64_t blocks = (x.cols + kSoftmaxColumns - 1) / kSoftmaxColumns;
  const std::int64_t grain = 1 + kParallelGrain / 2 / (rows * std::min(x.cols, kSoftmaxColumns));
  parallel_for(args.ints[0] * blocks, grain, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t task = begin; task < end; ++task) {
      const std::int64_t col = task % blocks * kSoftmaxColumns;
      const std::int64_t first = task / blocks * rows * x.cols + col;
      softmax_of_columns(data<const float>(x) + first, data<float>(args.out[0]) + first, rows,
                         x.cols, std::min(kSoftmaxColumns, x.cols - col));
    }
  });
}

}  // namespace

void spread_rows(RowKernel kernel, const RowJob& job) {
  const std::int64_t elements = job.out == nullptr ? kParallelGrain : kParallelGrain / 2;
  parallel_for(job.rows, std::max<std::int64_t>(1, elements / job.cols),
               [&](std::int64_t begin, std::int64_t end) { kernel(job.part(begin, end)); });
}

void register_softmax(KernelTable& table) {
  set_kernel(table, OpId::softmax, softmax);
  set_kernel(table, OpId::log_softmax, of_rows<&RowsTable::log_softmax>);
  set_kernel(table, OpId::softmax_grad, of_rows<&RowsTable::softmax_grad>);
  set_kernel(table, OpId::log_softmax_grad, of_rows<&RowsTable::log_softmax_grad>);
}

}  // namespace spiraltorch::cpu
