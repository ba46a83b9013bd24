// The kernels of matrices in compressed sparse row format.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/reduce.hpp"
#include "backend/cpu/simd/row_sums.hpp"
#include "base/subnormals.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

// Calls body(first, last) for ranges of rows that hold about equally many entries, since the
// degrees of a graph are skewed. `cost` is the work of one entry, in elements.
template <class Body>
void for_sparse_rows(const KernelOperand& offsets, std::int64_t cost, const Body& body) {
  const auto* starts = data<const std::int64_t>(offsets);
  const std::int64_t rows = offsets.size() - 1;
  // Give row i the position starts[i] + i, so that empty rows also count as work.
  const auto row_at = [starts, rows](std::int64_t position) {
    const auto is_before = [=](const std::int64_t& start) {
      return start + (&start - starts) < position;
    };
    return std::partition_point(starts, starts + rows, is_before) - starts;
  };
  parallel_for(starts[rows] + rows, std::max<std::int64_t>(1, 4 * kParallelGrain / cost),
               [&](std::int64_t begin, std::int64_t end) { body(row_at(begin), row_at(end)); });
}

void sparse_matmul(const KernelArgs& args) {
  const SubnormalScope flush(subnormal_mode_of_products());
  const SparseProduct product{
      .offsets = data<const std::int64_t>(args.in[0]),
      .columns = data<const std::int32_t>(args.in[1]),
      .values = data<const float>(args.in[2]),
      .order = args.in.size() > 4 ? data<const std::int32_t>(args.in[4]) : nullptr,
      .table = data<const float>(args.in[3]),
      .cols = args.in[3].cols,
      .out = data<float>(args.out[0])};
  for_sparse_rows(args.in[0], product.cols + 16, [&](std::int64_t first, std::int64_t last) {
    row_sums_table().multiply(product, first, last);
  });
}

void sparse_values_grad(const KernelArgs& args) {
  const auto* offsets = data<const std::int64_t>(args.in[0]);
  const auto* columns = data<const std::int32_t>(args.in[1]);
  const auto* x = data<const float>(args.in[2]);
  const auto* gradient = data<const float>(args.in[3]);
  const std::int64_t cols = args.in[2].cols;
  auto* out = data<float>(args.out[0]);
  const auto dot = reduce_table().dot;
  for_sparse_rows(args.in[0], cols + 32, [&](std::int64_t first, std::int64_t last) {
    for (std::int64_t i = first; i < last; ++i) {
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e) {
        out[e] = static_cast<float>(dot(gradient + i * cols, x + columns[e] * cols, cols));
      }
    }
  });
}

void sparse_softmax(const KernelArgs& args) {
  const auto* offsets = data<const std::int64_t>(args.in[0]);
  const auto* values = data<const float>(args.in[1]);
  auto* out = data<float>(args.out[0]);
  for_sparse_rows(args.in[0], 64, [&](std::int64_t first, std::int64_t last) {
    for (std::int64_t i = first; i < last; ++i) {
      float largest = -std::numeric_limits<float>::infinity();
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e)
        largest = std::max(largest, values[e]);

      double sum = 0.0;
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e) {
        out[e] = std::exp(values[e] - largest);
        sum += out[e];
      }
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e)
        out[e] = static_cast<float>(out[e] / sum);
    }
  });
}

void sparse_softmax_grad(const KernelArgs& args) {
  const auto* offsets = data<const std::int64_t>(args.in[0]);
  const auto* y = data<const float>(args.in[1]);
  const auto* gradient = data<const float>(args.in[2]);
  auto* out = data<float>(args.out[0]);
  for_sparse_rows(args.in[0], 16, [&](std::int64_t first, std::int64_t last) {
    for (std::int64_t i = first; i < last; ++i) {
      double mean = 0.0;
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e) mean += double{y[e]} * gradient[e];
      for (std::int64_t e = offsets[i]; e < offsets[i + 1]; ++e) {
        out[e] = static_cast<float>(y[e] * (gradient[e] - mean));
      }
    }
  });
}

}  // namespace

void register_sparse(KernelTable& table) {
  set_kernel(table, OpId::sparse_matmul, sparse_matmul);
  set_kernel(table, OpId::sparse_values_grad, sparse_values_grad);
  set_kernel(table, OpId::sparse_softmax, sparse_softmax);
  set_kernel(table, OpId::sparse_softmax_grad, sparse_softmax_grad);
}

}  // namespace spiraltorch::cpu
