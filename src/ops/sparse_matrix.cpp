// Builds sparse matrices from users' input, and converts them.
#include <algorithm>
#include <limits>
#include <numeric>
#include <string_view>

#include "ops/launch.hpp"
#include "ops/sparse_composed.hpp"
#include "ops/sparse_pattern.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sparse.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch {
namespace {

using Indices = std::vector<std::int64_t>;

constexpr std::string_view kSparse = "SparseMatrix";
constexpr std::int64_t kMostIndices = std::numeric_limits<std::int32_t>::max();

void check_sparse_shape(Shape shape) {
  if (std::min(shape.rows, shape.cols) >= 1 && std::max(shape.rows, shape.cols) <= kMostIndices)
    return;
  fail(Errc::invalid_shape, kSparse,
       text("shape: got ", to_text(shape), ", expected axes from 1 to ", kMostIndices));
}

void check_vector(std::string_view name, Shape shape, std::int64_t length) {
  if (shape.size() == length && (length == 0 || shape.rows == 1 || shape.cols == 1)) return;
  fail(Errc::length_mismatch, kSparse,
       text(name, ": got shape ", to_text(shape), ", expected one row or column of ", length));
}

// Checks the indices. Each entry or edge has `width` of them, and errors call it `name`.
void check_indices(std::string_view name, const Indices& indices, std::int64_t length,
                   std::int64_t width = 1) {
  const auto bad =
      std::ranges::find_if(indices, [=](std::int64_t i) { return i < 0 || i >= length; });
  if (bad == indices.end()) return;
  fail(Errc::out_of_range, kSparse,
       text(name, ' ', (bad - indices.begin()) / width, ": got ", *bad,
            ", expected an index in [0, ", length, ")"));
}

// The finite values of `length` entries, as a column.
Tensor value_column(std::string_view name, const Tensor& values, std::int64_t length) {
  check_same_device(kSparse, {&values});
  check_vector(name, values.shape(), length);
  if (length == 0) return Tensor::empty(0, 1, values.device());
  if (const std::int64_t bad = ops::first_non_finite(values); bad >= 0) {
    fail(Errc::non_finite, kSparse,
         text(name, ", position ", bad, ": got ",
              values.at(bad / values.cols(), bad % values.cols()), ", expected a finite number"));
  }
  return values.cols() == 1 ? values : values.reshape(length, 1);
}

Tensor column_of_ones(std::int64_t length, DeviceId device) {
  return ops::run_new(OpId::fill, {length, 1}, device, {}, {1.0});
}

IndexTensor index_row(const Indices& indices, DeviceId device = {}) {
  return IndexTensor::from_values(1, std::ssize(indices), indices, ElementType::i64, device);
}

}  // namespace

detail::EdgeList detail::read_edges(std::string_view op, const IndexTensor& edges,
                                    std::optional<std::int64_t> nodes,
                                    std::string_view edge_index_advice) {
  if (edges.cols() != 2 && edges.size() != 0) {
    fail(Errc::shape_mismatch, op,
         text("edges: got shape ", to_text(edges.shape()),
              ", expected one row of two nodes per edge",
              edges.rows() == 2 ? text(". ", edge_index_advice) : ""));
  }
  require(nodes || edges.size() != 0, Errc::empty_input, op,
          "a graph without edges needs its number of nodes");
  EdgeList out{
      edges.data(),
      nodes ? *nodes : std::clamp<std::int64_t>(edges.bounds().second, 0, kMostIndices - 1) + 1};
  check_sparse_shape({out.nodes, out.nodes});
  check_indices("edge", out.ends, out.nodes, 2);
  return out;
}

SparseMatrix SparseMatrix::from_coo(const IndexTensor& rows, const IndexTensor& cols,
                                    const Tensor& values, Shape shape) {
  detail::check_matrices("from_coo", rows, cols, values);
  check_sparse_shape(shape);
  require(rows.size() <= kMostIndices, Errc::invalid_shape, kSparse,
          "a sparse matrix holds fewer than 2^31 entries: split the graph");
  check_vector("rows", rows.shape(), rows.size());
  check_vector("cols", cols.shape(), rows.size());
  const Tensor given = value_column("values", values, rows.size());
  const Indices row_list = rows.data();
  const Indices col_list = cols.data();
  check_indices("row of entry", row_list, shape.rows);
  check_indices("column of entry", col_list, shape.cols);

  const detail::Positions positions = [&](const auto& put) {
    for (std::size_t i = 0; i < row_list.size(); ++i) put(row_list[i], col_list[i]);
  };
  auto pattern = detail::compress_positions(shape, positions, given.device());
  Indices entries;
  entries.reserve(row_list.size());
  positions([&](std::int64_t i, std::int64_t j) { entries.push_back(pattern->entry_at(i, j)); });
  const Tensor zeros = ops::zeros({pattern->entries(), 1}, given.device());
  return {std::move(pattern), ops::index_add(zeros, index_row(entries, given.device()), given)};
}

SparseMatrix SparseMatrix::from_csr(const IndexTensor& indptr, const IndexTensor& indices,
                                    const Tensor& values, Shape shape) {
  detail::check_matrices("from_csr", indptr, indices, values);
  check_sparse_shape(shape);
  check_vector("indptr", indptr.shape(), shape.rows + 1);
  const Indices offsets = indptr.data();
  if (offsets.front() != 0 || offsets.back() != indices.size() ||
      !std::ranges::is_sorted(offsets)) {
    fail(Errc::invalid_value, kSparse,
         text("indptr must begin with 0, never fall, and end with the number of indices, ",
              indices.size()));
  }

  Indices rows;
  for (std::int64_t i = 0; i < shape.rows; ++i) {
    rows.resize(static_cast<std::size_t>(offsets[static_cast<std::size_t>(i) + 1]), i);
  }
  return from_coo(index_row(rows), indices, values, shape);
}

SparseMatrix SparseMatrix::from_edges(const IndexTensor& edges, std::optional<std::int64_t> nodes,
                                      const GraphOptions& options,
                                      const std::optional<Tensor>& weights) {
  auto [ends, size] =
      detail::read_edges(kSparse, edges, nodes,
                         "from_edge_index takes a row of sources and a row of targets; "
                         "to transpose a directed edge_index would reverse its edges here");
  const auto for_each_entry = [&, &ends = ends](const auto& put) {  // calls put(row, col, edge)
    for (std::size_t i = 0; i < ends.size(); i += 2) {
      const auto edge = static_cast<std::int64_t>(i / 2);
      put(ends[i], ends[i + 1], edge);
      if (!options.directed && ends[i] != ends[i + 1]) put(ends[i + 1], ends[i], edge);
    }
  };

  // Without weights, repeated edges count once, and no list of the entries is needed.
  if (!weights) {
    const detail::Positions positions = [&, size = size](const auto& put) {
      for_each_entry([&put](std::int64_t row, std::int64_t col, std::int64_t) { put(row, col); });
      for (std::int64_t i = 0; options.self_loops && i < size; ++i) put(i, i);
    };
    const auto pattern = detail::compress_positions({size, size}, positions, default_device());
    ends = Indices();
    return SparseMatrix(pattern, column_of_ones(pattern->entries(), default_device()))
        .normalize(options.normalize);
  }

  Indices rows;
  Indices cols;
  Indices sources;
  for_each_entry([&](std::int64_t row, std::int64_t col, std::int64_t edge) {
    rows.push_back(row);
    cols.push_back(col);
    sources.push_back(edge);
  });
  const Tensor values = ops::index_select(value_column("weights", *weights, edges.size() / 2),
                                          index_row(sources, weights->device()));
  const SparseMatrix out = from_coo(index_row(rows), index_row(cols), values, {size, size});
  return (options.self_loops ? out.with_self_loops() : out).normalize(options.normalize);
}

SparseMatrix SparseMatrix::from_edge_index(const IndexTensor& edge_index,
                                           const EdgeIndexOptions& options,
                                           const std::optional<Tensor>& weights) {
  if (edge_index.rows() != 2) {
    fail(Errc::shape_mismatch, kSparse,
         text("edge_index: got shape ", to_text(edge_index.shape()),
              ", expected a row of sources and a row of targets; from_edges takes a row per edge"));
  }
  const std::int64_t count = edge_index.cols();
  require(options.nodes || count > 0, Errc::empty_input, kSparse,
          "a graph without edges needs its number of nodes");
  const std::int64_t sources = options.nodes.value_or(
      std::clamp<std::int64_t>(edge_index.bounds().second, 0, kMostIndices - 1) + 1);
  const Shape shape{options.targets.value_or(sources), sources};
  require(shape.rows == sources || options.normalize != Normalization::symmetric,
          Errc::invalid_value, kSparse, "a bipartite graph can only be normalised by row");

  SparseMatrix out = from_coo(
      ops::slice_indices(edge_index, {1, 2}, {}), ops::slice_indices(edge_index, {0, 1}, {}),
      weights ? value_column("weights", *weights, count) : column_of_ones(count, default_device()),
      shape);
  if (options.self_loops) out = out.with_self_loops();
  if (options.normalize != Normalization::symmetric || out.nnz() == 0)
    return out.normalize(options.normalize);

  // Both ends are scaled by their in-degree, and a source with in-degree 0 contributes nothing.
  const Tensor shares = out.normalize(Normalization::row).values();
  const Tensor degrees = out.matmul(column_of_ones(sources, out.device()));
  const Tensor zeros = ops::zeros(degrees.shape(), out.device());
  const Tensor roots = ops::where(degrees > 0.0, degrees, zeros + 1.0).sqrt();
  const Tensor inverses = ops::where(degrees > 0.0, 1.0 / roots, zeros);
  return out.with_values(shares * ops::index_select(roots, out.row_indices()) *
                         ops::index_select(inverses, out.col_indices()));
}

SparseMatrix SparseMatrix::from_edges(List<NodePair> edges, std::optional<std::int64_t> nodes,
                                      const GraphOptions& options,
                                      const std::optional<Tensor>& weights) {
  Indices ends;
  for (const auto& [from, to] : edges) ends.insert(ends.end(), {from, to});
  return from_edges(IndexTensor::from_values(std::ssize(edges), 2, ends, ElementType::i64, {}),
                    nodes, options, weights);
}

Shape SparseMatrix::shape() const noexcept { return pattern_->shape; }
IndexTensor SparseMatrix::row_indices() const { return pattern_->rows; }
IndexTensor SparseMatrix::col_indices() const { return pattern_->columns; }

std::string SparseMatrix::repr() const {
  return text("SparseMatrix(shape=", to_text(shape()), ", nnz=", nnz(), ", device='",
              to_text(device()), "')");
}

SparseMatrix SparseMatrix::with_values(const Tensor& values) const {
  detail::check_matrices("with_values", values);
  check_same_shape("with_values", "values", values.shape(), values_.shape());
  if (const auto gpu = detail::gpu_to_follow("with_values", {&values_, &values})) {
    return to(*gpu).with_values(values.to(*gpu));
  }
  return {pattern_, values};
}

SparseMatrix SparseMatrix::with_self_loops() const {
  if (rows() != cols()) {
    fail(Errc::shape_mismatch, "with_self_loops",
         text("matrix: got shape ", to_text(shape()), ", expected a square one"));
  }
  Indices row_list = pattern_->rows.data();
  Indices col_list = pattern_->host_columns.data();
  for (std::int64_t i = 0; i < rows(); ++i) {
    if (std::ranges::binary_search(pattern_->columns_of(i), i)) continue;
    row_list.push_back(i);
    col_list.push_back(i);
  }

  const std::int64_t added = std::ssize(row_list) - nnz();
  if (added == 0) return *this;
  const Tensor ones = column_of_ones(added, device());
  return from_coo(index_row(row_list), index_row(col_list),
                  nnz() == 0 ? ones : Tensor::cat_rows({values_, ones}), shape());
}

SparseMatrix SparseMatrix::index_select(const IndexTensor& rows) const {
  require(rows.size() > 0, Errc::empty_input, "index_select",
          "rows must not be empty: a sparse matrix has at least one row");
  check_vector("rows", rows.shape(), rows.size());
  const Indices chosen = rows.data();
  check_indices("rows, position", chosen, this->rows());

  const detail::Positions positions = [&](const auto& put) {
    for (std::size_t i = 0; i < chosen.size(); ++i) {
      for (const std::int32_t col : pattern_->columns_of(chosen[i])) {
        put(static_cast<std::int64_t>(i), col);
      }
    }
  };
  auto pattern = detail::compress_positions({rows.size(), cols()}, positions, device());

  // A row's entries stay together and keep their order.
  Indices entries;
  for (const std::int64_t row : chosen) {
    const std::int64_t count = std::ssize(pattern_->columns_of(row));
    entries.resize(entries.size() + static_cast<std::size_t>(count));
    std::iota(entries.end() - count, entries.end(), pattern_->entry_at(row, 0));
  }
  return {std::move(pattern), ops::index_select(values_, index_row(entries, device()))};
}

SparseMatrix SparseMatrix::transpose() const {
  return {pattern_->transposed().pattern, detail::transposed_entries(*this, values_)};
}

SparseMatrix SparseMatrix::to(DeviceId device) const {
  if (device == this->device()) return *this;
  return {pattern_->to(device), values_.to(device)};
}

Tensor SparseMatrix::to_dense() const {
  check_shape("to_dense", rows(), cols());
  Indices places = pattern_->rows.data();
  const Indices col_list = pattern_->host_columns.data();
  for (std::size_t e = 0; e < places.size(); ++e) places[e] = places[e] * cols() + col_list[e];
  const Tensor zeros = ops::zeros({shape().size(), 1}, device());
  return ops::index_add(zeros, index_row(places, device()), values_).reshape(rows(), cols());
}

}  // namespace spiraltorch
