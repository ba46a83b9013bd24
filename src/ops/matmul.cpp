// The matrix product, of vectors, matrices and batches of matrices.
#include "runtime/calls/matmul.hpp"

#include <utility>
#include <vector>

#include "base/subnormals.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "tensor/deferred_copy.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

// Each operand has `batches` matrices below each other.
Tensor run_matmul(const Tensor& a, const Tensor& b, bool ta, bool tb, std::int64_t batches) {
  const Shape shape{ta ? batches * a.cols() : a.rows(), tb ? b.rows() / batches : b.cols()};
  return run_new(OpId::matmul, shape, a.device(), {operand_of(a), operand_of(b)},
                 MatmulCall{.trans_a = ta, .trans_b = tb, .batches = batches});
}

// A sharp softmax has many subnormal weights, which are slow and negligible beside its others.
Tensor forward_product(const Tensor& a, const Tensor& b, bool ta, bool tb, std::int64_t batches) {
  const bool has_weights = detail::mark_of(a).content == detail::Content::softmax;
  if (!has_weights || !a.device().is_cpu()) return run_matmul(a, b, ta, tb, batches);
  const SubnormalScope flush(SubnormalMode::flush);
  return run_matmul(a, b, ta, tb, batches);
}

Tensor recorded_product(const Tensor& a, const Tensor& b, bool ta, bool tb, std::int64_t batches) {
  Tensor result = forward_product(a, b, ta, tb, batches);
  if (!is_recorded({&a, &b})) return result;
  std::vector<Tensor> saved;  // each factor for the other's gradient
  if (is_recorded({&a})) saved.push_back(b);
  if (is_recorded({&b})) saved.push_back(a);
  return record(std::move(result), "matmul", {a, b}, saved, [=](const BackwardContext& c) {
    const Tensor& g = c.gradient;
    const Tensor& x = c.saved.back();
    const Tensor& y = c.saved.front();
    Gradients out(2);
    if (c.needed[0]) {
      out[0] = ta ? run_matmul(y, g, tb, true, batches) : run_matmul(g, y, false, !tb, batches);
    }
    if (c.needed[1]) {
      out[1] = tb ? run_matmul(g, x, true, ta, batches) : run_matmul(x, g, !ta, false, batches);
    }
    return out;
  });
}

// Returns the sizes of a factor as it is multiplied. It has at least two axes.
Sizes factor_sizes(const Tensor& x, bool is_transposed) {
  Sizes sizes = x.ndim() < 2 ? Sizes(x.shape()) : x.sizes();
  if (is_transposed) std::swap(sizes[-2], sizes[-1]);
  return sizes;
}

// The axes before the last two broadcast.
Sizes common_batch(const Sizes& a, const Sizes& b) {
  const Sizes& longer = a.ndim() < b.ndim() ? b : a;
  Sizes out = longer.part(0, longer.ndim() - 2);
  for (int axis = -std::min(a.ndim(), b.ndim()); axis < -2; ++axis) {
    if (a[axis] != b[axis] && a[axis] != 1 && b[axis] != 1) {
      fail(Errc::shape_mismatch, "matmul",
           text("cannot multiply ", to_text(a), " by ", to_text(b),
                ": the axes before the last two must be equal, or 1"));
    }
    out[axis + 2] = a[axis] == 1 ? b[axis] : a[axis];
  }
  return out;
}

Tensor in_batch(const Tensor& x, const Sizes& batch) {
  const Sizes own = factor_sizes(x, false);
  const Sizes all = own.replaced(0, own.ndim() - 2, batch);
  return all.numel() == x.size() && all.matrix() == x.shape() ? x : expand(x, all);
}

// Multiplies factors whose inner lengths agree. A vector is one row.
Tensor product_of_batches(const Tensor& a, const Tensor& b, bool ta, bool tb) {
  if (a.ndim() <= 2 && b.ndim() <= 2) return recorded_product(a, b, ta, tb, 1);
  const Sizes left = factor_sizes(a, ta), right = factor_sizes(b, tb);
  const Sizes batch = common_batch(left, right);
  const Sizes sizes = batch.replaced(batch.ndim(), batch.ndim(), {left[-2], right[-1]});
  detail::check_sizes("matmul", sizes);

  // A batch times one matrix is one plain product, and so is an empty batch.
  if (batch.numel() == 0) {
    const Tensor none = detail::viewed(in_batch(a, batch), Shape{0, 1});
    const Tensor other = detail::viewed(in_batch(b, batch), Shape{0, 1});
    return detail::relabelled(recorded_product(none, other, false, true, 1), sizes);
  }
  if (!ta && right.product(0, right.ndim() - 2) == 1) {
    return detail::relabelled(recorded_product(a, b, false, tb, 1), sizes);
  }
  return detail::relabelled(
      recorded_product(in_batch(a, batch), in_batch(b, batch), ta, tb, batch.numel()), sizes);
}

}  // namespace

Tensor matmul(const Tensor& a, const Tensor& b, bool transpose_a, bool transpose_b) {
  if (const auto gpu = detail::gpu_to_follow("matmul", {&a, &b})) {
    return matmul(a.to(*gpu), b.to(*gpu), transpose_a, transpose_b);
  }
  const bool is_plain = !transpose_a && !transpose_b;
  require(!is_plain || (a.ndim() > 0 && b.ndim() > 0), Errc::invalid_shape, "matmul",
          "operand: got a number, expected a vector or a matrix. To scale, write `a * b`");

  // A vector on the right is a column.
  const bool drops_rows = is_plain && a.ndim() == 1, drops_cols = is_plain && b.ndim() == 1;
  const Tensor right = drops_cols ? detail::viewed(b, Shape{b.size(), 1}) : b;
  const std::int64_t inner_a = factor_sizes(a, transpose_a)[-1];
  const std::int64_t inner_b = factor_sizes(right, transpose_b)[-2];
  if (inner_a != inner_b) {
    fail(Errc::shape_mismatch, "matmul",
         text("cannot multiply ", to_text(a.sizes()), transpose_a ? " transposed" : "", " by ",
              to_text(b.sizes()), transpose_b ? " transposed" : "", ": a has ", inner_a,
              inner_a == 1 ? " column" : " columns", ", b has ", inner_b,
              inner_b == 1 ? " row" : " rows"));
  }

  // A transpose that has not been copied yet is read in its source.
  const std::optional<Tensor> of_a = detail::transposed_source(a);
  const std::optional<Tensor> of_b = detail::transposed_source(right);
  Tensor out = product_of_batches(of_a ? *of_a : a, of_b ? *of_b : right,
                                  transpose_a != of_a.has_value(), transpose_b != of_b.has_value());
  if (!drops_rows && !drops_cols) return out;
  const int ndim = out.ndim();
  const Sizes sizes =
      out.sizes().replaced(ndim - (drops_rows ? 2 : 1), ndim - (drops_cols ? 0 : 1), {});
  return detail::relabelled(std::move(out), sizes);
}

}  // namespace spiraltorch::ops
