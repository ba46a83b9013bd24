// Sparse matrices, such as the adjacency matrices of graphs, and their differentiable operations.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/tensor/index_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

namespace detail {
struct SparsePattern;
}

/// How a matrix A is scaled by the diagonal matrices R and C of its row and column sums. A row or
/// column whose sum is 0 is left as it is.
enum class Normalization : std::uint8_t {
  none,
  row,       ///< R⁻¹·A, which averages the neighbours
  symmetric  ///< R^−½·A·C^−½ (Kipf & Welling 2017)
};

/// Settings of `SparseMatrix::from_edges` and `SparseMatrix::from_hierarchy`.
struct GraphOptions {
  bool directed = false;  ///< If true, the edge (i, j) sets only the entry (i, j), and not (j, i).
  bool self_loops = false;                        ///< see `SparseMatrix::with_self_loops`
  Normalization normalize = Normalization::none;  ///< applied last
};

/// Settings of `SparseMatrix::from_edge_index`.
struct EdgeIndexOptions {
  /// The number of nodes; by default the largest index plus 1.
  std::optional<std::int64_t> nodes{};
  /// The number of target nodes of a bipartite graph. `nodes` then counts the sources.
  std::optional<std::int64_t> targets{};
  bool self_loops = false;  ///< see `SparseMatrix::with_self_loops`
  /// The normalisation, which is applied last. `symmetric` scales by the in-degrees of both ends of
  /// an edge.
  Normalization normalize = Normalization::none;
};

struct SampledBlocks;

/// A float32 matrix in compressed sparse row (CSR) format.
///
/// The positions of its entries are immutable, and sorted by row and then by column. Its values are
/// a tensor, which may require a gradient. Copies share the positions and the values. The numbers
/// of rows, columns and entries are each below 2³¹. Results are deterministic for any number of
/// threads.
///
/// @code
///   const auto a = SparseMatrix::from_edges({{0, 1}, {1, 2}}, 3,
///                                           {.self_loops = true, .normalize =
///                                           Normalization::row});
///   const Tensor means = a.matmul(Tensor::randn(3, 8));
/// @endcode
class SPIRALTORCH_API SparseMatrix {
 public:
  using NodePair = std::pair<std::int64_t, std::int64_t>;

  // There is no move constructor, so a moved-from matrix keeps its sparsity pattern.
  SparseMatrix(const SparseMatrix&) noexcept = default;
  SparseMatrix& operator=(const SparseMatrix&) noexcept = default;
  ~SparseMatrix() = default;

  /// Builds a matrix from the row, the column and the value of each entry, in any order. Each
  /// argument is one row or one column. Values at one position are summed. The matrix is on the
  /// device of `values`, and is differentiable with respect to them. Throws `InvalidArgument` if a
  /// dimension is below 1 or too large, the lengths differ or a value is not finite, and
  /// `OutOfRange` if an index is outside the shape.
  [[nodiscard]] static SparseMatrix from_coo(const IndexTensor& rows, const IndexTensor& cols,
                                             const Tensor& values, Shape shape);
  /// Builds a matrix from SciPy's three arrays: row i has the entries from indptr[i] to
  /// indptr[i + 1]. Throws as `from_coo`, and also if `indptr` does not rise from 0 to
  /// the number of entries.
  [[nodiscard]] static SparseMatrix from_csr(const IndexTensor& indptr, const IndexTensor& indices,
                                             const Tensor& values, Shape shape);
  /// Builds the (nodes, nodes) adjacency matrix of the edges in the rows of an (m,2) tensor.
  /// Without `nodes`, the largest index is the last node. Without `weights`, a repeated edge counts
  /// once; with them, its weights are summed. The matrix is on the device of `weights`, or else on
  /// the default device. Throws as `from_coo`, and also if `edges` is not (m,2).
  [[nodiscard]] static SparseMatrix from_edges(const IndexTensor& edges,
                                               std::optional<std::int64_t> nodes = {},
                                               const GraphOptions& options = {},
                                               const std::optional<Tensor>& weights = {});
  /// Builds the adjacency matrix from a list of pairs.
  [[nodiscard]] static SparseMatrix from_edges(List<NodePair> edges,
                                               std::optional<std::int64_t> nodes = {},
                                               const GraphOptions& options = {},
                                               const std::optional<Tensor>& weights = {});
  /// Resolves the overload in favour of the list, for pairs that also convert to an `IndexTensor`.
  template <std::convertible_to<List<NodePair>> Pairs = std::initializer_list<NodePair>>
  [[nodiscard]] static SparseMatrix from_edges(const Pairs& edges,
                                               std::optional<std::int64_t> nodes = {},
                                               const GraphOptions& options = {},
                                               const std::optional<Tensor>& weights = {}) {
    return from_edges(List<NodePair>(edges), nodes, options, weights);
  }
  /// Builds the adjacency matrix of a (2,m) tensor of sources and targets, as PyTorch Geometric
  /// reads it: edges are directed, a target aggregates its sources, and a repeated edge counts each
  /// time. Throws as `from_coo` does, and also if `edge_index` does not have two rows.
  [[nodiscard]] static SparseMatrix from_edge_index(const IndexTensor& edge_index,
                                                    const EdgeIndexOptions& options = {},
                                                    const std::optional<Tensor>& weights = {});
  /// Builds the adjacency matrix of a `Hierarchy` from its weighted edges (child, parent). Row i
  /// belongs to `nodes()[i]`. It is a template so that tensors do not depend on hierarchies.
  template <class Graph>
  [[nodiscard]] static SparseMatrix from_hierarchy(const Graph& hierarchy,
                                                   const GraphOptions& options = {}) {
    std::vector<NodePair> edges;
    std::vector<double> weights;
    for (const auto& edge : hierarchy.edges()) {
      edges.emplace_back(edge.child, edge.parent);
      weights.push_back(edge.weight);
    }
    if (edges.empty()) return from_edges(edges, hierarchy.size(), options);
    return from_edges(edges, hierarchy.size(), options,
                      Tensor(std::ssize(weights), 1, std::span<const double>(weights)));
  }

  [[nodiscard]] Shape shape() const noexcept;
  [[nodiscard]] std::int64_t rows() const noexcept { return shape().rows; }
  [[nodiscard]] std::int64_t cols() const noexcept { return shape().cols; }
  /// Returns the number of stored entries, zeros included.
  [[nodiscard]] std::int64_t nnz() const noexcept { return values_.rows(); }
  [[nodiscard]] DeviceId device() const noexcept { return values_.device(); }
  /// Returns the (nnz,1) values. The tensor is shared with the matrix.
  [[nodiscard]] Tensor values() const { return values_; }
  /// Returns the (1,nnz) row of each entry.
  [[nodiscard]] IndexTensor row_indices() const;
  /// Returns the (1,nnz) column of each entry.
  [[nodiscard]] IndexTensor col_indices() const;
  [[nodiscard]] std::string repr() const;

  /// Returns a matrix with the same positions and other values, such as attention scores, in
  /// constant time. Throws `InvalidArgument` (`shape_mismatch`) if they are not (nnz,1), and
  /// `DeviceError` if they are on another GPU.
  [[nodiscard]] SparseMatrix with_values(const Tensor& values) const;
  /// Returns the matrix with a 1 at each place of the diagonal that has no entry. Throws
  /// `InvalidArgument` (`shape_mismatch`) if it is not square.
  [[nodiscard]] SparseMatrix with_self_loops() const;
  /// Returns the scaled matrix. Throws `InvalidArgument` if a value is negative or NaN.
  [[nodiscard]] SparseMatrix normalize(Normalization kind = Normalization::symmetric) const;
  /// Returns the matrix with the softmax of the stored entries of each row.
  [[nodiscard]] SparseMatrix softmax() const;
  /// Returns the rows whose indices are in a (1,m) or (m,1) tensor, such as the features of a
  /// sampled batch. Indices may repeat. The time depends only on the selected rows, and the result
  /// is differentiable with respect to the values. Throws `InvalidArgument` if there is no index,
  /// and `OutOfRange` if there is no such row.
  [[nodiscard]] SparseMatrix index_select(const IndexTensor& rows) const;
  [[nodiscard]] SparseMatrix transpose() const;
  [[nodiscard]] SparseMatrix to(DeviceId device) const;
  [[nodiscard]] Tensor to_dense() const;

  /// Returns the product with a dense (cols,c) tensor, in O(nnz·c). It is differentiable with
  /// respect to x and the values. The CPU sums in double; a GPU needs memory for nnz·c numbers.
  /// Throws `InvalidArgument` (`shape_mismatch`) if x has another number of rows, and `DeviceError`
  /// if it is on another GPU.
  [[nodiscard]] Tensor matmul(const Tensor& x) const;

  /// Draws `count` positions without an entry, uniformly and with replacement, as a (count,2)
  /// tensor on the matrix's device. The diagonal of a square matrix is never drawn. Without a seed
  /// it uses the process-wide generator. Throws `InvalidArgument` if no position is free.
  [[nodiscard]] IndexTensor sample_negative_edges(std::int64_t count,
                                                  std::optional<std::uint64_t> seed = {}) const;

  /// Samples the part of a graph that layers need for the nodes `targets` (Hamilton et al. 2017).
  /// Layer i gets up to `fanouts[i]` neighbours of each node, drawn without replacement, or all for
  /// −1. A self-loop always stays, and the other values are scaled so that each sum is unbiased.
  /// The time does not depend on the size of the graph. Without a seed it uses the process-wide
  /// generator. Throws `InvalidArgument` if the matrix is not square, `targets` or `fanouts` is
  /// empty or a fanout is 0 or below −1, and `OutOfRange` for an unknown node.
  [[nodiscard]] SampledBlocks sample_neighbors(const IndexTensor& targets,
                                               const std::vector<std::int64_t>& fanouts,
                                               std::optional<std::uint64_t> seed = {}) const;

 private:
  friend struct detail::SparsePattern;

  SparseMatrix(std::shared_ptr<const detail::SparsePattern> pattern, Tensor values) noexcept
      : pattern_(std::move(pattern)), values_(std::move(values)) {}

  std::shared_ptr<const detail::SparsePattern> pattern_;
  Tensor values_;
};

/// The result of `SparseMatrix::sample_neighbors`.
struct SampledBlocks {
  /// The (1,n) nodes whose features the first layer needs. The targets come first.
  IndexTensor nodes;
  /// One rectangular matrix (block) for each layer, starting with the first layer. The nodes of a
  /// block's rows come first among the nodes of its columns, and they are the columns of the next
  /// block. The rows of the last block are the targets.
  std::vector<SparseMatrix> blocks;
};

}  // namespace spiraltorch
