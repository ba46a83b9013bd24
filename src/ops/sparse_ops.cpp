// The differentiable operations of sparse matrices. The CPU has a kernel for each. GPUs use those
// of sparse_composed.hpp.
#include "base/checks.hpp"
#include "ops/launch.hpp"
#include "ops/sparse_composed.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/sparse.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

using detail::operand_of;
using detail::SparsePattern;

// A·x.
Tensor sparse_product(const SparsePattern& a, const Tensor& values, const Tensor& x) {
  return ops::run_new(
      OpId::sparse_matmul, {a.shape.rows, x.cols()}, x.device(),
      {a.offsets.operand(), a.columns.operand(), operand_of(values), operand_of(x)});
}

// Aᵀ·x.
Tensor transposed_product(const SparsePattern& a, const Tensor& values, const Tensor& x) {
  const auto& [turned, order] = a.transposed();
  return ops::run_new(OpId::sparse_matmul, {a.shape.cols, x.cols()}, x.device(),
                      {turned->offsets.operand(), turned->columns.operand(), operand_of(values),
                       operand_of(x), order.operand()});
}

// The entries of gradient·xᵀ at the pattern's positions.
Tensor sampled_product(const SparsePattern& a, const Tensor& x, const Tensor& gradient) {
  return ops::run_new(
      OpId::sparse_values_grad, {a.entries(), 1}, x.device(),
      {a.offsets.operand(), a.columns.operand(), operand_of(x), operand_of(gradient)});
}

}  // namespace

Tensor SparseMatrix::matmul(const Tensor& x) const {
  detail::check_matrices("matmul", x);
  check_row_count("matmul", "tensor", x.shape(), cols());
  if (const auto gpu = detail::gpu_to_follow("matmul", {device(), x.device()})) {
    return to(*gpu).matmul(x.to(*gpu));
  }
  if (!device().is_cpu() || nnz() == 0) {
    return detail::product_by_heads(*this, values_, x);
  }
  const auto product = [&] {
    const NoGrad guard;
    return sparse_product(*pattern_, values_, x);
  };

  // Each operand is saved only if the other one needs a gradient.
  std::vector<Tensor> saved;
  if (is_recorded({&x})) saved.push_back(values_);
  if (is_recorded({&values_})) saved.push_back(x);
  return record(product(), "sparse_matmul", {x, values_}, saved,
                [pattern = pattern_](const BackwardContext& c) {
                  ops::Gradients out(2);
                  if (c.needed[0])
                    out[0] = transposed_product(*pattern, c.saved.front(), c.gradient);
                  if (c.needed[1]) out[1] = sampled_product(*pattern, c.saved.back(), c.gradient);
                  return out;
                });
}

SparseMatrix SparseMatrix::softmax() const {
  if (nnz() == 0) return *this;
  if (!device().is_cpu()) {
    return {pattern_, detail::softmax_by_heads(*this, values_)};
  }

  const Tensor shares = ops::run_new(OpId::sparse_softmax, values_.shape(), device(),
                                     {pattern_->offsets.operand(), operand_of(values_)});
  const auto backward = [pattern = pattern_](const BackwardContext& c) {
    return ops::Gradients{
        ops::run_new(OpId::sparse_softmax_grad, c.gradient.shape(), c.gradient.device(),
                     {pattern->offsets.operand(), operand_of(c.saved[0]), operand_of(c.gradient)})};
  };
  return {pattern_, record(shares, "sparse_softmax", {values_}, {shares}, backward)};
}

SparseMatrix SparseMatrix::normalize(Normalization kind) const {
  if (kind == Normalization::none || nnz() == 0) return *this;
  if (const double least = values_.detach().min().item(); !(least >= 0.0)) {
    fail(Errc::invalid_value, "normalize", text("values: got ", least, ", expected numbers >= 0"));
  }

  const auto degrees = [](const Tensor& sums) {
    return ops::where(sums > 0.0, sums, detail::beside(sums, 1.0));
  };
  const Tensor of_rows = detail::at_rows(*this, degrees(detail::row_sums(*this, values_)));
  if (kind == Normalization::row) return {pattern_, values_ / of_rows};
  const Tensor of_columns = detail::at_columns(*this, degrees(detail::column_sums(*this, values_)));
  return {pattern_, values_ / (of_rows.sqrt() * of_columns.sqrt())};
}

}  // namespace spiraltorch
