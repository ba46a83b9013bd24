#include "ops/sparse_composed.hpp"

#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "ops/launch.hpp"
#include "ops/sparse_pattern.hpp"
#include "ops/temporary.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::detail {
namespace {

using SharedPattern = std::shared_ptr<const SparsePattern>;

// Gathers rows of x by a pattern's indices, which need no bounds check.
Tensor gathered(const Tensor& x, const IndexTensor& rows) {
  return ops::run_new(OpId::gather_rows, {rows.size(), x.cols()}, x.device(),
                      {operand_of(x), rows.operand()});
}

// Returns the sum of the entries in each row of the pattern, padded with zeros to `count` rows.
Tensor sums_of_rows(const SparsePattern& a, const Tensor& entries, std::int64_t count) {
  Tensor out = ops::zeros({count, entries.cols()}, entries.device());
  const KernelOperand table = operand_of(out);
  const std::int64_t is_sorted = 1;
  ops::run(OpId::scatter_add_rows, {table, operand_of(entries), a.rows.operand()}, table, {},
           {is_sorted});
  return out;
}

Tensor sums_of_columns(const SparsePattern& a, const Tensor& entries) {
  const auto& [turned, order] = a.transposed();
  return sums_of_rows(*turned, gathered(entries, order), a.shape.cols);
}

// For each entry, the sum over its row.
Tensor row_totals(const SparsePattern& a, const Tensor& entries) {
  return gathered(sums_of_rows(a, entries, a.shape.rows), a.rows);
}

// Returns a view of the same memory with a different number of columns.
Tensor with_columns(const Tensor& x, std::int64_t cols) {
  Tensor same = x.detach();
  same.impl()->resize({x.size() / cols, cols});
  return same;
}

// Splits x's columns into two parts, at a boundary between heads unless there is only one head.
std::array<Tensor, 2> halves_of(const Tensor& x, std::int64_t heads) {
  const std::int64_t middle = heads > 1 ? heads / 2 * (x.cols() / heads) : x.cols() / 2;
  return {x.slice({}, {0, middle}), x.slice({}, {middle, x.cols()})};
}

bool is_too_wide(const SparsePattern& a, const Tensor& x) {
  return x.cols() > 1 && a.entries() * x.cols() > ops::most_temporary_numbers(x.device());
}

// A·x for each head.
Tensor heads_product(const SparsePattern& a, const Tensor& values, const Tensor& x) {
  const std::int64_t heads = values.cols();
  if (a.entries() == 0 || x.cols() == 0) {
    return ops::zeros({a.shape.rows, x.cols()}, x.device());
  }
  if (is_too_wide(a, x)) {
    const auto parts = halves_of(x, heads);
    const auto own = heads > 1 ? halves_of(values, heads) : std::array{values, values};
    return Tensor::cat_cols(
        std::array{heads_product(a, own[0], parts[0]), heads_product(a, own[1], parts[1])});
  }
  const Tensor terms =
      with_columns(gathered(x, a.columns), x.cols() / heads) * with_columns(values, 1);
  return sums_of_rows(a, with_columns(terms, x.cols()), a.shape.rows);
}

// For each head, the entries of gradient·xᵀ at the pattern's positions.
Tensor heads_sampled_product(const SparsePattern& a, const Tensor& x, const Tensor& gradient,
                             std::int64_t heads) {
  if (a.entries() == 0 || x.cols() == 0) {
    return ops::zeros({a.entries(), heads}, x.device());
  }
  if (is_too_wide(a, x)) {
    const auto of_x = halves_of(x, heads), of_gradient = halves_of(gradient, heads);
    const std::array parts{
        heads_sampled_product(a, of_x[0], of_gradient[0], heads > 1 ? heads / 2 : 1),
        heads_sampled_product(a, of_x[1], of_gradient[1], heads - heads / 2)};
    return heads > 1 ? Tensor::cat_cols(parts) : parts[0] + parts[1];
  }
  const Tensor terms = gathered(gradient, a.rows) * gathered(x, a.columns);
  return with_columns(with_columns(terms, x.cols() / heads).sum(Axis::cols), heads);
}

// Records a linear operation of one operand. `adjoint` maps the result's gradient to the operand's.
template <class Adjoint>
Tensor record_linear(Tensor result, const char* name, const Tensor& x, const SparseMatrix& a,
                     Adjoint adjoint) {
  return record(std::move(result), name, {x}, {},
                [pattern = SparsePattern::of(a), adjoint](const BackwardContext& c) {
                  return ops::Gradients{adjoint(*pattern, c.gradient)};
                });
}

// Whether to use the general gather and scatter kernels. On the CPU they need no sorting, and give
// sparse gradients.
bool uses_general_kernels(const SparseMatrix& a) { return a.device().is_cpu() || a.nnz() == 0; }

}  // namespace

Tensor at_rows(const SparseMatrix& a, const Tensor& x) {
  const IndexTensor& rows = SparsePattern::of(a)->rows;
  if (uses_general_kernels(a)) {
    return ops::index_select(x, rows);
  }
  return record_linear(gathered(x, rows), "index_select", x, a,
                       [count = x.rows()](const SparsePattern& pattern, const Tensor& gradient) {
                         return sums_of_rows(pattern, gradient, count);
                       });
}

Tensor at_columns(const SparseMatrix& a, const Tensor& x) {
  const IndexTensor& columns = SparsePattern::of(a)->columns;
  if (uses_general_kernels(a)) {
    return ops::index_select(x, columns);
  }
  return record_linear(gathered(x, columns), "index_select", x, a, sums_of_columns);
}

Tensor row_sums(const SparseMatrix& a, const Tensor& entries) {
  const SparsePattern& own = *SparsePattern::of(a);
  if (uses_general_kernels(a)) {
    return ops::index_add(ops::zeros({a.rows(), entries.cols()}, a.device()), own.rows, entries);
  }
  return record_linear(sums_of_rows(own, entries, a.rows()), "index_add", entries, a,
                       [](const SparsePattern& pattern, const Tensor& gradient) {
                         return gathered(gradient, pattern.rows);
                       });
}

Tensor column_sums(const SparseMatrix& a, const Tensor& entries) {
  const SparsePattern& own = *SparsePattern::of(a);
  if (uses_general_kernels(a)) {
    return ops::index_add(ops::zeros({a.cols(), entries.cols()}, a.device()), own.columns, entries);
  }
  return record_linear(sums_of_columns(own, entries), "index_add", entries, a,
                       [](const SparsePattern& pattern, const Tensor& gradient) {
                         return gathered(gradient, pattern.columns);
                       });
}

Tensor transposed_entries(const SparseMatrix& a, const Tensor& entries) {
  const IndexTensor& order = SparsePattern::of(a)->transposed().order;
  if (uses_general_kernels(a)) {
    return ops::index_select(entries, order);
  }
  return record_linear(gathered(entries, order), "index_select", entries, a,
                       [](const SparsePattern& pattern, const Tensor& gradient) {
                         return gathered(gradient,
                                         pattern.transposed().pattern->transposed().order);
                       });
}

Tensor softmax_by_heads(const SparseMatrix& a, const Tensor& scores) {
  const SharedPattern& pattern = SparsePattern::of(a);
  const Tensor constant = scores.detach();
  Tensor largest = constant;
  for (const IndexTensor& rotation : pattern->rotations()) {
    largest = ops::maximum(largest, gathered(largest, rotation));
  }
  const Tensor powers = ops::exp(constant - largest);
  const Tensor shares = powers / row_totals(*pattern, powers);

  return record(shares, "sparse_softmax", {scores}, {shares}, [pattern](const BackwardContext& c) {
    const Tensor y = c.saved[0].detach();
    return ops::Gradients{y * (c.gradient - row_totals(*pattern, c.gradient * y))};
  });
}

Tensor product_by_heads(const SparseMatrix& a, const Tensor& values, const Tensor& x) {
  const SharedPattern& pattern = SparsePattern::of(a);

  // Each operand is saved only if the other one needs a gradient.
  std::vector<Tensor> saved;
  if (is_recorded({&x})) {
    saved.push_back(values);
  }
  if (is_recorded({&values})) {
    saved.push_back(x);
  }

  const auto backward = [pattern, heads = values.cols()](const BackwardContext& c) {
    ops::Gradients out(2);
    if (c.needed[0]) {
      const auto& [turned, order] = pattern->transposed();
      out[0] = heads_product(*turned, gathered(c.saved.front(), order), c.gradient);
    }
    if (c.needed[1]) {
      out[1] = heads_sampled_product(*pattern, c.saved.back().detach(), c.gradient, heads);
    }
    return out;
  };
  return record(heads_product(*pattern, values.detach(), x.detach()), "sparse_matmul", {x, values},
                saved, backward);
}

}  // namespace spiraltorch::detail
