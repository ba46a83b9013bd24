#include <algorithm>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/simd/rows.hpp"
#include "runtime/calls/reduce.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Layer normalisation and its gradients.
namespace spiraltorch::cpu {
namespace {

// An operand of one row, or `absent` in each column.
std::vector<float> row_or(const KernelArgs& args, std::size_t i, float absent) {
  std::vector<float> row(static_cast<std::size_t>(args.in[0].cols), absent);
  if (i < args.in.size()) std::copy_n(data<const float>(args.in[i]), row.size(), row.begin());
  return row;
}

void layer_norm(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  spread_rows(rows_table().layer_norm, {.rows = x.rows,
                                        .cols = x.cols,
                                        .x = data<const float>(x),
                                        .weight = row_or(args, 1, 1.0F).data(),
                                        .bias = row_or(args, 2, 0.0F).data(),
                                        .out = data<float>(args.out[0]),
                                        .number = args.scalars[0]});
}

// Sums down the columns, in blocks of rows that depend on the shape alone.
class AffineSums {
 public:
  explicit AffineSums(const KernelOperand& x)
      : cols_(x.cols),
        block_(std::max<std::int64_t>(64, (x.rows + 15) / 16)),
        sums_(static_cast<std::size_t>(2 * x.cols * ((x.rows + block_ - 1) / block_))) {}
  [[nodiscard]] std::int64_t block() const { return block_; }
  [[nodiscard]] double* of_block(std::int64_t b) { return sums_.data() + 2 * b * cols_; }
  // Column sums of one kind, over all blocks in order.
  void put(bool shift, float* out) const {
    for (std::int64_t j = 0; j < cols_; ++j) {
      double sum = 0.0;
      for (std::size_t at = static_cast<std::size_t>(j + (shift ? cols_ : 0)); at < sums_.size();
           at += static_cast<std::size_t>(2 * cols_)) {
        sum += sums_[at];
      }
      out[j] = static_cast<float>(sum);
    }
  }

 private:
  std::int64_t cols_;
  std::int64_t block_;
  std::vector<double> sums_;
};

void layer_norm_grad(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const std::vector<float> w = row_or(args, 2, 1.0F);
  const auto call = read_call<LayerNormGradCall>(args);
  const KernelOperand* out = args.out.data();
  float* by_x = (call.wanted & 1) != 0 ? data<float>(*out++) : nullptr;
  float* by_w = (call.wanted & 2) != 0 ? data<float>(*out++) : nullptr;
  float* by_b = (call.wanted & 4) != 0 ? data<float>(*out) : nullptr;
  const RowJob job{.rows = x.rows,
                   .cols = x.cols,
                   .x = data<const float>(x),
                   .other = data<const float>(args.in[1]),
                   .weight = w.data(),
                   .out = by_x,
                   .number = call.eps};
  AffineSums sums(x);
  parallel_blocks(x.rows, sums.block(), [&](std::int64_t b, std::int64_t begin, std::int64_t end) {
    RowJob some = job.part(begin, end);
    some.column_sums = sums.of_block(b);
    rows_table().layer_norm_grad(some);
  });
  if (by_w != nullptr) sums.put(false, by_w);
  if (by_b != nullptr) sums.put(true, by_b);
}

}  // namespace

void register_norm(KernelTable& table) {
  set_kernel(table, OpId::layer_norm, layer_norm);
  set_kernel(table, OpId::layer_norm_grad, layer_norm_grad);
}

}  // namespace spiraltorch::cpu
