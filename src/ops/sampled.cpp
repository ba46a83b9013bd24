// Sums over each query's sampled rows of a table, and their gradients.
#include "spiraltorch/ops/sampled.hpp"

#include <algorithm>
#include <limits>

#include "ops/index_parts.hpp"
#include "ops/launch.hpp"
#include "ops/sampled_pairs.hpp"
#include "runtime/row_groups.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

constexpr std::int64_t kRowsAhead = 12;  // the prefetch distance

SampledKernels kernels() { return offer_of<SampledKernelsOf>(DeviceType::cpu)(); }

// A view of the rows of a host matrix, starting at some column.
struct Rows {
  float* first;
  std::int64_t stride;
  std::int64_t cols;

  Rows(const Tensor& x, std::int64_t first_col)
      : first(elements_of(x) + first_col), stride(x.cols()), cols(stride - first_col) {}
  [[nodiscard]] float* operator[](std::int64_t i) const { return first + i * stride; }
  // Prefetches a row that comes later in `list`.
  void prefetch(std::span<const std::int64_t> list, std::int64_t position) const {
    const std::int64_t later = std::min<std::int64_t>(position + kRowsAhead, std::ssize(list) - 1);
    prefetch_row((*this)[list.data()[later]], cols);
  }
  // Returns the minimum number of tasks per thread, if each task has `pairs` pairs.
  [[nodiscard]] std::int64_t grain(std::int64_t pairs) const {
    return std::max<std::int64_t>(1, 65536 / (pairs * (cols + 32)));
  }
};

// The data that a backward pass reads.
struct Backward {
  Rows queries;
  Rows table;
  std::span<const std::int64_t> rows;
  std::int64_t k;
  const PairSlopes* slopes;

  void by_queries(const Rows& out) const {
    const auto combine = kernels().combine;
    parallel_for(std::ssize(rows) / k, table.grain(k), [&](std::int64_t begin, std::int64_t end) {
      std::vector<WeightedRow> terms;
      for (std::int64_t i = begin; i < end; ++i) {
        terms.assign(1, {queries[i], 0.0});
        for (std::int64_t e = i * k; e < (i + 1) * k; ++e) {
          table.prefetch(rows, e);
          terms.push_back({table[rows.data()[e]], slopes[e].cross});
          terms[0].weight += slopes[e].query;
        }
        combine(terms, out.cols, out[i]);
      }
    });
  }

  // Computes the gradient with respect to the table. One thread sums all pairs of a row, in order.
  // If `compact`, the result has one row per group instead of one per table row.
  void by_table(const RowGroups& groups, bool compact, const Rows& out) const {
    const auto combine = kernels().combine;
    const std::int64_t grain = table.grain(std::ssize(rows) / groups.size());
    parallel_for(groups.size(), grain, [&](std::int64_t begin, std::int64_t end) {
      std::vector<WeightedRow> terms;
      for (std::int64_t group = begin; group < end; ++group) {
        const std::int64_t row = groups.rows[static_cast<std::size_t>(group)];
        table.prefetch(groups.rows, group);
        if (!compact) out.prefetch(groups.rows, group);
        terms.assign(1, {table[row], 0.0});
        for (const std::int64_t e : groups.positions(group)) {
          terms.push_back({queries[e / k], slopes[e].cross});
          terms[0].weight += slopes[e].row;
        }
        combine(terms, out.cols, out[compact ? group : row]);
      }
    });
  }
};

}  // namespace

SampledPairs::SampledPairs(std::string_view op, const Tensor& queries, const Tensor& table,
                           const IndexTensor& rows, std::int64_t first_col)
    : op_(op),
      queries_(queries),
      table_(table),
      shape_(rows.shape()),
      first_col_(first_col),
      given_rows_(rows) {
  if (const auto gpu = detail::gpu_to_follow(op, {&queries, &table})) {
    queries_ = queries.to(*gpu);
    table_ = table.to(*gpu);
  }
  check_same_shape(op, "queries", queries.shape(), {queries.rows(), table.cols()});
  if (rows.rows() != queries.rows()) {
    fail(Errc::shape_mismatch, op,
         text("rows: got shape ", to_text(shape_), ", expected (", queries.rows(),
              ", k), with k row numbers for each query"));
  }

  if (!table_.device().is_cpu() && detail::lies_within(rows, {0, table.rows() - 1})) return;
  rows_ = std::make_shared<const std::vector<std::int64_t>>(rows.data());
  const auto is_outside = [n = table.rows()](std::int64_t row) { return row < 0 || row >= n; };
  const auto bad = std::ranges::find_if(*rows_, is_outside);
  if (bad == rows_->end()) return;
  const std::int64_t at = bad - rows_->begin();
  fail(Errc::out_of_range, op,
       text("rows, position (", at / shape_.cols, ", ", at % shape_.cols, "): got ", *bad,
            ", expected a row of the table, in [0, ", table.rows(), ")"));
}

std::pair<Tensor, Tensor> SampledPairs::copies() const {
  const IndexTensor rows = given_rows_.to(table_.device());
  return {index_select(queries_, detail::flat_positions(rows, {.row_step = 1}, queries_.rows())),
          index_select(table_, detail::flat_positions(rows, {.index_step = 1}, table_.rows()))};
}

void SampledPairs::visit(bool differences, const Visitor& visitor) const {
  const Rows queries(queries_, first_col_);
  const Rows table(table_, first_col_);
  const SampledKernels kernel = kernels();
  const auto sum = differences ? kernel.differences : kernel.products;
  const std::int64_t k = shape_.cols;
  parallel_for(shape_.rows, table.grain(k), [&](std::int64_t begin, std::int64_t end) {
    std::vector<PairSums> sums(static_cast<std::size_t>(k));
    for (std::int64_t i = begin; i < end; ++i) {
      for (std::int64_t j = 0; j < k; ++j) {
        table.prefetch(*rows_, i * k + j);
        sums.data()[j] = sum(queries[i], table[rows_->data()[i * k + j]], table.cols);
      }
      visitor(i, kernel.products(queries[i], queries[i], table.cols).first, sums);
    }
  });
}

Tensor SampledPairs::recorded(Tensor result, Slopes slopes) const {
  auto backward = [rows = rows_, k = shape_.cols, first_col = first_col_,
                   find_slopes = std::move(slopes)](const BackwardContext& c) {
    const Tensor& table = c.saved[0];
    const Tensor& queries = c.saved[1];
    std::vector<PairSlopes> of_pairs(rows->size());
    find_slopes(c.gradient.host().get(), of_pairs);
    const Backward pass{{queries, first_col}, {table, first_col}, *rows, k, of_pairs.data()};

    Gradients out(2);
    if (c.needed[1]) {
      out[1] = zeros(queries.shape(), {});
      pass.by_queries({*out[1], first_col});
    }
    if (!c.needed[0]) return out;

    // If few rows have a gradient, keep it sparse, so that a lazy optimiser reads only those.
    const RowGroups groups = group_by_row(rows->data(), std::ssize(*rows));
    const bool compact = c.rows != nullptr &&
                         groups.size() * detail::kRowGradientShare <= table.rows() &&
                         table.rows() <= std::numeric_limits<std::int32_t>::max();
    const Tensor sums = zeros({compact ? groups.size() : table.rows(), table.cols()}, {});
    pass.by_table(groups, compact, {sums, first_col});
    if (compact) {
      *c.rows = {IndexTensor::from_values(1, groups.size(), groups.rows, ElementType::i32, {}),
                 sums};
    } else {
      out[0] = sums;
    }
    return out;
  };
  return record(std::move(result), op_, {table_, queries_}, {table_, queries_},
                std::move(backward));
}

SampledProducts sampled_products(const Tensor& queries, const Tensor& table,
                                 const IndexTensor& rows) {
  detail::check_matrices("sampled_products", queries, table, rows);
  const SampledPairs pairs("sampled_products", queries, table, rows);
  const std::int64_t n = rows.rows();
  const std::int64_t k = rows.cols();
  if (!pairs.is_on_host()) {
    const auto [x, y] = pairs.copies();
    return {(x * y).sum(Axis::cols).reshape(n, k), (y * y).sum(Axis::cols).reshape(n, k)};
  }

  // One result stacks the products above the norms, so that both share one backward pass.
  Tensor both = Tensor::empty(2 * n, k);
  float* out = elements_of(both);
  pairs.visit(false, [=](std::int64_t i, double, std::span<const PairSums> sums) {
    for (std::int64_t j = 0; j < k; ++j) {
      out[i * k + j] = static_cast<float>(sums.data()[j].first);
      out[(n + i) * k + j] = static_cast<float>(sums.data()[j].second);
    }
  });
  both = pairs.recorded(both, [](const float* g, std::span<PairSlopes> slopes) {
    for (std::size_t e = 0; e < slopes.size(); ++e) {
      slopes[e] = {.cross = g[e], .row = 2.0 * g[slopes.size() + e]};
    }
  });
  return {both.slice({.stop = n}, {}), both.slice({.start = n}, {})};
}

}  // namespace spiraltorch::ops
