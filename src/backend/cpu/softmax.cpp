#include <algorithm>

#include "backend/cpu/cpu.hpp"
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

}  // namespace

void spread_rows(RowKernel kernel, const RowJob& job) {
  const std::int64_t elements = job.out == nullptr ? kParallelGrain : kParallelGrain / 2;
  parallel_for(job.rows, std::max<std::int64_t>(1, elements / job.cols),
               [&](std::int64_t begin, std::int64_t end) { kernel(job.part(begin, end)); });
}

void register_softmax(KernelTable& table) {
  set_kernel(table, OpId::softmax, of_rows<&RowsTable::softmax>);
  set_kernel(table, OpId::log_softmax, of_rows<&RowsTable::log_softmax>);
  set_kernel(table, OpId::softmax_grad, of_rows<&RowsTable::softmax_grad>);
  set_kernel(table, OpId::log_softmax_grad, of_rows<&RowsTable::log_softmax_grad>);
}

}  // namespace spiraltorch::cpu
