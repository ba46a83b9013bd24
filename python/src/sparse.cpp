// Binds SparseMatrix, and converts between it and SciPy's sparse matrices.
#include <spiraltorch/hierarchy/hierarchy.hpp>
#include <spiraltorch/nn/parameter.hpp>
#include <spiraltorch/ops/edge_split.hpp>
#include <spiraltorch/ops/sparse.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <tuple>
#include <variant>

#include "arrays.hpp"
#include "dimensions.hpp"
#include "integer_arrays.hpp"
#include "masks.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"

using st::IndexTensor;
using st::SparseMatrix;
using st::Tensor;

namespace {

using GivenIndices = Given<"spiraltorch.typing.Indices">;
using GivenSelection = Given<"spiraltorch.typing.Indices | Mask">;
using ShapePair = std::pair<std::int64_t, std::int64_t>;
using OptionalText = std::optional<std::string>;
using NodeCounts = std::optional<std::variant<std::int64_t, ShapePair>>;

template <class Options>
void set_node_counts(Options& options, const NodeCounts& nodes) {
  if (nodes && nodes->index() == 0) options.nodes = std::get<0>(*nodes);
  if (nodes && nodes->index() == 1) std::tie(options.nodes, options.targets) = std::get<1>(*nodes);
}

st::Normalization normalization_of(const OptionalText& word) {
  if (!word) return st::Normalization::none;
  return parse_option<st::Normalization>(
      "SparseMatrix", "normalize", *word,
      {{"row", st::Normalization::row}, {"symmetric", st::Normalization::symmetric}});
}

// A Tensor keeps its device and its gradient. Other values go to the default device.
Tensor sparse_values_of(nb::handle values) {
  if (const Tensor* tensor = tensor_in(values)) return *tensor;
  if (is_sequence(values) && nb::len(values) == 0) return Tensor::empty(0, 1, st::default_device());
  return import_placed(values, true);
}

template <auto build>
SparseMatrix from_arrays(const char* first_name, const char* second_name, nb::handle first,
                         nb::handle second, nb::handle values, ShapePair shape) {
  const IndexTensor a = index_tensor_of("SparseMatrix", first_name, first);
  const IndexTensor b = index_tensor_of("SparseMatrix", second_name, second);
  const Tensor numbers = sparse_values_of(values);
  const Unlock unlock;
  return build(a, b, numbers, st::Shape{shape.first, shape.second});
}

SparseMatrix from_coo(GivenIndices rows, GivenIndices cols, GivenTensor values, ShapePair shape) {
  return from_arrays<SparseMatrix::from_coo>("rows", "cols", rows, cols, values, shape);
}

SparseMatrix from_csr(GivenIndices indptr, GivenIndices indices, GivenTensor values,
                      ShapePair shape) {
  return from_arrays<SparseMatrix::from_csr>("indptr", "indices", indptr, indices, values, shape);
}

SparseMatrix from_scipy(Given<"typing.Any"> matrix) {
  ShapePair shape;
  if (!nb::hasattr(matrix, "tocoo") || !nb::try_cast(matrix.attr("shape"), shape)) {
    fail_type("from_scipy", matrix, "a two-dimensional sparse matrix or array of SciPy", "matrix");
  }

  // Compressed arrays are validated here: SciPy's conversions trust them.
  const auto format = nb::cast<std::string>(matrix.attr("format"));
  if (format == "csr" || format == "csc") {
    if (format == "csc") std::swap(shape.first, shape.second);
    const SparseMatrix rows =
        from_arrays<SparseMatrix::from_csr>("indptr", "indices", matrix.attr("indptr"),
                                            matrix.attr("indices"), matrix.attr("data"), shape);
    return format == "csr" ? rows : rows.transpose();
  }
  const nb::object coo = matrix.attr("tocoo")();
  return from_arrays<SparseMatrix::from_coo>("row", "col", coo.attr("row"), coo.attr("col"),
                                             coo.attr("data"), shape);
}

AnyResult to_scipy(const SparseMatrix& a) {
  const auto flat = [](const auto& x) { return nb::cast(x).attr("numpy")().attr("flatten")(); };
  const nb::tuple positions = nb::make_tuple(flat(a.row_indices()), flat(a.col_indices()));
  return nb::module_::import_("scipy.sparse")
      .attr("csr_array")(nb::make_tuple(flat(a.values().detach().clone()), positions),
                         nb::arg("shape") = nb::make_tuple(a.rows(), a.cols()));
}

SparseMatrix from_edges(Given<"Tensor | spiraltorch.typing.RowNumbers"> edges,
                        std::optional<std::int64_t> nodes,
                        Given<"spiraltorch.typing.TensorLike | None"> weights, bool directed,
                        bool self_loops, const OptionalText& normalize) {
  const IndexTensor pairs = index_tensor_of("SparseMatrix", "edges", edges);
  const auto values = weights.is_none() ? std::nullopt : std::optional(sparse_values_of(weights));
  const st::GraphOptions options{directed, self_loops, normalization_of(normalize)};
  const Unlock unlock;
  return SparseMatrix::from_edges(pairs, nodes, options, values);
}

SparseMatrix from_edge_index(Given<"Tensor | spiraltorch.typing.RowNumbers"> edge_index,
                             const NodeCounts& nodes,
                             Given<"spiraltorch.typing.TensorLike | None"> weights, bool self_loops,
                             const OptionalText& normalize) {
  const IndexTensor ends = index_tensor_of("SparseMatrix", "edge_index", edge_index);
  const auto values = weights.is_none() ? std::nullopt : std::optional(sparse_values_of(weights));
  st::EdgeIndexOptions options{.self_loops = self_loops, .normalize = normalization_of(normalize)};
  set_node_counts(options, nodes);
  const Unlock unlock;
  return SparseMatrix::from_edge_index(ends, options, values);
}

std::pair<IndexTensor, std::vector<SparseMatrix>> sample_neighbors(
    const SparseMatrix& a, GivenSelection targets, const std::vector<std::int64_t>& fanouts,
    std::optional<std::uint64_t> seed) {
  const IndexTensor nodes = rows_named_by("sample_neighbors", "targets", targets, a.rows());
  const Unlock unlock;
  st::SampledBlocks out = a.sample_neighbors(nodes, fanouts, seed);
  return {with_ndim(std::move(out.nodes), 1), std::move(out.blocks)};
}

SparseMatrix selected_rows(const SparseMatrix& a, GivenSelection rows) {
  const IndexTensor numbers = rows_named_by("index_select", "rows", rows, a.rows());
  const Unlock unlock;
  return a.index_select(numbers);
}

SparseMatrix from_hierarchy(const st::Hierarchy& hierarchy, bool directed, bool self_loops,
                            const OptionalText& normalize) {
  const st::GraphOptions options{directed, self_loops, normalization_of(normalize)};
  const Unlock unlock;
  return SparseMatrix::from_hierarchy(hierarchy, options);
}

using SparseState = std::tuple<IndexTensor, IndexTensor, Tensor, ShapePair>;

// Returns the pickled state. If the values are a Parameter, they are stored as that Parameter, so
// that a copied matrix shares them with the copied model.
std::tuple<IndexTensor, IndexTensor, Result<"Tensor">, ShapePair> sparse_state(
    const SparseMatrix& a) {
  const auto parameter = st::nn::Parameter::of(a.values());
  return {a.row_indices(),
          a.col_indices(),
          parameter ? nb::cast(*parameter) : nb::cast(a.values()),
          {a.rows(), a.cols()}};
}

void set_sparse_state(SparseMatrix& self, const SparseState& state) {
  const auto& [rows, cols, values, shape] = state;
  const SparseMatrix sorted =
      SparseMatrix::from_coo(rows, cols, values.detach(), {shape.first, shape.second});
  new (&self) SparseMatrix(sorted.with_values(values));
}

constexpr const char* kFromEdgesDoc =
    "The adjacency matrix of a list of edges.\n\n"
    "Parameters\n----------\n"
    "edges : (m, 2) integers\n"
    "    The two nodes of each edge.\n"
    "nodes : int, optional\n"
    "    The number of nodes. By default the largest index is the last node.\n"
    "weights : m numbers, optional\n"
    "    The weight of each edge. A repeated edge gets the sum, or without weights 1.\n"
    "directed : bool, default False\n"
    "    Whether the edge (i, j) sets only the entry (i, j), so that i aggregates j.\n"
    "self_loops : bool, default False\n"
    "    Whether to put a 1 where the diagonal has no entry.\n"
    "normalize : {'row', 'symmetric'}, optional\n"
    "    Applies `normalize` after the self-loops.\n\n"
    "Returns\n-------\n"
    "SparseMatrix\n"
    "    With a row and a column for each node.";

void bind_sparse_constructors(nb::class_<SparseMatrix>& c) {
  c.def_static("from_edges", from_edges, "edges"_a, "nodes"_a = nb::none(), nb::kw_only(),
               "weights"_a = nb::none(), "directed"_a = false, "self_loops"_a = false,
               "normalize"_a = nb::none(), kFromEdgesDoc);
  c.def_static(
      "from_edge_index", from_edge_index, "edge_index"_a, "nodes"_a = nb::none(), nb::kw_only(),
      "weights"_a = nb::none(), "self_loops"_a = false, "normalize"_a = nb::none(),
      "The adjacency matrix of directed edges as PyTorch Geometric reads them.\n\n"
      "A target aggregates its sources, and a repeated edge counts each time.\n\n"
      "Parameters\n----------\n"
      "edge_index : (2, m) integers\n    The sources, and then the targets.\n"
      "nodes : int or (int, int), optional\n    The number of nodes, or those of the sources and "
      "the targets of a bipartite graph.\n    By default the largest index is the last node.\n"
      "weights : m numbers, optional\n    The weight of each edge; 1 by default.\n"
      "self_loops : bool, default False\n    Whether a node without a loop gets one of weight 1.\n"
      "normalize : {'row', 'symmetric'}, optional\n    Divides by the target's in-degree, or by "
      "the square roots of both ends' in-degrees,\n"
      "    as GCNConv does.\n\n"
      "Returns\n-------\nSparseMatrix\n    With a row for each target and a column for each "
      "source.");
  c.def_static("from_hierarchy", from_hierarchy, "hierarchy"_a, nb::kw_only(), "directed"_a = false,
               "self_loops"_a = false, "normalize"_a = nb::none(),
               "The adjacency matrix of a hierarchy.\n\n"
               "Parameters\n----------\n"
               "hierarchy : Hierarchy\n"
               "    It gives the weighted edges (child, parent), and the order of the nodes.\n"
               "directed : bool, default False\n"
               "    Whether the edge (i, j) sets only the entry (i, j), so that i aggregates j.\n"
               "self_loops : bool, default False\n"
               "    Whether to put a 1 where the diagonal has no entry.\n"
               "normalize : {'row', 'symmetric'}, optional\n"
               "    Applies `normalize` after the self-loops.\n\n"
               "Returns\n-------\n"
               "SparseMatrix\n"
               "    With a row and a column for each node.");
  c.def_static("from_coo", from_coo, "rows"_a, "cols"_a, "values"_a, "shape"_a,
               "A matrix from the position and value of each entry.\n\n"
               "Parameters\n----------\n"
               "rows, cols : nnz integers\n"
               "    The positions. Values at one position are summed.\n"
               "values : nnz numbers or Tensor\n"
               "    The values. A Tensor keeps its device and its gradient.\n"
               "shape : (int, int)\n"
               "    The numbers of rows and columns.");
  c.def_static("from_csr", from_csr, "indptr"_a, "indices"_a, "values"_a, "shape"_a,
               "A matrix from the three arrays of the compressed sparse row format.\n\n"
               "Parameters\n----------\n"
               "indptr : rows + 1 integers\n"
               "    Row i has the entries from indptr[i] up to indptr[i + 1].\n"
               "indices : nnz integers\n"
               "    The column of each entry.\n"
               "values : nnz numbers or Tensor\n"
               "    The value of each entry.\n"
               "shape : (int, int)\n"
               "    The numbers of rows and columns.");
  c.def_static("from_scipy", from_scipy, "matrix"_a, "A copy of a SciPy sparse matrix or array.");
}

Tensor sparse_product(const SparseMatrix& a, const Tensor& x) {
  return product_with(2, x, [&a](const Tensor& right) { return a.matmul(right); });
}

void bind_sparse_operations(nb::class_<SparseMatrix>& c) {
  c.def("matmul", sparse_product, "x"_a, Unlocked(),
        "The (rows, k) product with the dense (cols, k) tensor `x`, also written `a @ x`.\n"
        "It is differentiable with respect to `x` and the values.");
  c.def("__matmul__", sparse_product, "x"_a, Unlocked());
  c.def(
      "__rmatmul__",
      [](const SparseMatrix& a, const Tensor& x) {
        st::detail::check_matrices("matmul", x);
        st::check_same_shape("matmul", "tensor", x.shape(), {x.rows(), a.rows()});
        return st::detail::unfolded(
            a.transpose().matmul(st::detail::folded(x).transpose()).transpose(), x.sizes());
      },
      "x"_a, Unlocked());
  c.attr("__array_ufunc__") = nb::none();  // makes NumPy defer `array @ matrix`
  c.def(
      "with_values",
      [](const SparseMatrix& a, const Tensor& values) {
        return a.with_values(ndim_of(values) == 1 ? with_ndim(as_samples(values), 2) : values);
      },
      "values"_a,
      "A matrix with this sparsity pattern and new (nnz, 1) values, such as attention scores.");
  c.def("with_self_loops", &SparseMatrix::with_self_loops, Unlocked(),
        "The matrix with a 1 at each place of the diagonal that has no entry.");
  c.def(
      "normalize",
      [](const SparseMatrix& a, const std::string& kind) {
        return a.normalize(normalization_of(kind));
      },
      "kind"_a = "symmetric", Unlocked(),
      "Scales the entries for aggregation. An empty row stays empty.\n\n"
      "Parameters\n----------\n"
      "kind : {'symmetric', 'row'}, default 'symmetric'\n"
      "    'row' divides by the row's sum, which averages the neighbours. 'symmetric'\n"
      "    divides by the roots of the row's and the column's sums (Kipf and Welling\n"
      "    2017).");
  c.def("softmax", &SparseMatrix::softmax, Unlocked(), "The softmax of each row's stored entries.");
  c.def("transpose", &SparseMatrix::transpose, Unlocked(), "The transposed matrix.");
  c.def_prop_ro("T", &SparseMatrix::transpose, Unlocked(), "The transposed matrix.");
}

void bind_sparse_sampling(nb::class_<SparseMatrix>& c) {
  c.def("sample_negative_edges", &SparseMatrix::sample_negative_edges, "count"_a,
        "seed"_a = nb::none(), Unlocked(),
        "Draws positions without an entry, uniformly and with replacement.\n\n"
        "Parameters\n----------\n"
        "count : int\n"
        "    The number of positions. None is on the diagonal of a square matrix.\n"
        "seed : int, optional\n"
        "    By default the process-wide generator is used.\n\n"
        "Returns\n-------\n"
        "IndexTensor of shape (count, 2)\n"
        "    The row and column of each. For a matrix of `from_edge_index` that is (target,\n"
        "    source), the reverse of PyG's order.");
  c.def("sample_neighbors", sample_neighbors, "targets"_a, "fanouts"_a, "seed"_a = nb::none(),
        "Samples the part of the graph that layers need for a batch of nodes.\n\n"
        "A self-loop always stays. The other values are scaled so that each sum is unbiased.\n\n"
        "Parameters\n----------\n"
        "targets : integers or mask\n    The nodes of the batch, which may repeat, or a Boolean "
        "for each node.\n"
        "fanouts : list of int\n    For each layer, from the first, the neighbour limit per node; "
        "-1 for all.\n"
        "seed : int, optional\n    By default the process-wide generator is used.\n\n"
        "Returns\n-------\n"
        "nodes : IndexTensor of shape (1, n)\n    The nodes whose features the first layer needs.\n"
        "blocks : list of SparseMatrix\n    The matrix of each layer. The last has a row for each "
        "target.\n\n"
        ">>> a = SparseMatrix.from_edges([(0, 1), (1, 2), (2, 3)])\n"
        ">>> nodes, blocks = a.sample_neighbors([0], [5, 5])\n"
        ">>> nodes.data(), [block.shape() for block in blocks]\n([0, 1, 2], [(2, 3), (1, 2)])");
}

st::EdgeSplit split_edges(Given<"Tensor | spiraltorch.typing.RowNumbers"> edges,
                          const NodeCounts& nodes, double validation, double test, bool directed,
                          std::optional<std::uint64_t> seed) {
  const IndexTensor pairs = index_tensor_of("split_edges", "edges", edges);
  st::EdgeSplitOptions options{
      .validation = validation, .test = test, .directed = directed, .seed = seed};
  set_node_counts(options, nodes);
  const Unlock unlock;
  return st::split_edges(pairs, options);
}

using SplitState = std::tuple<IndexTensor, IndexTensor, IndexTensor, IndexTensor, IndexTensor,
                              std::int64_t, std::int64_t>;

void bind_edge_split(nb::module_& m) {
  using st::EdgeSplit;
  nb::class_<EdgeSplit>(m, "EdgeSplit", "The result of `split_edges`, with two nodes in each row.")
      .def_ro("train", &EdgeSplit::train, "The edges for the adjacency matrix and the loss.")
      .def_ro("validation", &EdgeSplit::validation, "Held-out edges for choosing a model.")
      .def_ro("test", &EdgeSplit::test, "Held-out edges for the final score.")
      .def_ro("validation_negatives", &EdgeSplit::validation_negatives,
              "Node pairs without an edge, as many as there are validation edges.")
      .def_ro("test_negatives", &EdgeSplit::test_negatives,
              "Further node pairs without an edge, as many as there are test edges.")
      .def_ro("nodes", &EdgeSplit::nodes,
              "The number of nodes, on both sides if the graph is bipartite.")
      .def_ro("isolated", &EdgeSplit::isolated,
              "The held-out edges with an end that has no training edge.")
      .def("__repr__",
           [](const EdgeSplit& s) {
             return st::text("EdgeSplit(train=", s.train.rows(),
                             ", validation=", s.validation.rows(), ", test=", s.test.rows(), ")");
           })
      .def("__getstate__",
           [](const EdgeSplit& s) -> SplitState {
             return {s.train,          s.validation, s.test,    s.validation_negatives,
                     s.test_negatives, s.nodes,      s.isolated};
           })
      .def("__setstate__", [](EdgeSplit& s, const SplitState& state) {
        std::apply([&s](const auto&... parts) { new (&s) EdgeSplit{parts...}; }, state);
      });
  m.def(
      "split_edges", split_edges, "edges"_a, "nodes"_a = nb::none(), nb::kw_only(),
      "validation"_a = 0.05, "test"_a = 0.1, "directed"_a = false, "seed"_a = nb::none(),
      "Splits edges for link prediction, so that no pair of nodes is in two parts.\n\n"
      "Repeated edges count once, and self-loops are left out. A warning counts the held-out "
      "edges\n"
      "at nodes without a training edge, which only features can predict.\n\n"
      "Parameters\n----------\n"
      "edges : (m, 2) integers\n    The two nodes of each edge. Transpose an edge_index.\n"
      "nodes : int or (int, int), optional\n    By default the largest index is the last node. "
      "Two numbers count the sources and the\n    targets of a bipartite graph, each numbered from "
      "0. Every negative then has one of each.\n"
      "validation, test : float, default 0.05 and 0.1\n    The fractions of the linked pairs that "
      "are held out.\n"
      "directed : bool, default False\n    Whether edges keep their direction. Both directions of "
      "a "
      "pair stay in one part.\n"
      "seed : int, optional\n    By default the process-wide generator is used.\n\n"
      "Returns\n-------\nEdgeSplit\n    The three parts, and negatives for the held-out ones. In "
      "an undirected "
      "graph with one kind\n    of node, all have the smaller node first.\n\n"
      "Raises\n------\nInvalidArgument\n    If a part would be empty, or too few pairs lack an "
      "edge.\n\n"
      ">>> ring = [(i, (i + step) % 50) for i in range(50) for step in (1, 2, 3, 4)]\n"
      ">>> split_edges(ring, seed=0)\nEdgeSplit(train=170, validation=10, test=20)");
}

}  // namespace

void bind_sparse(nb::module_& m) {
  nb::class_<SparseMatrix> c(
      m, "SparseMatrix", nb::is_final(),
      "A float32 matrix in compressed sparse row format, whose values may require a gradient.\n\n"
      ">>> a = SparseMatrix.from_edges([(0, 1), (1, 2)], normalize='row')\n"
      ">>> (a @ Tensor(3, 1, [1, 2, 4])).data()\n[2.0, 2.5, 2.0]");
  bind_sparse_constructors(c);
  bind_sparse_operations(c);
  bind_sparse_sampling(c);

  c.def_prop_ro("rows", &SparseMatrix::rows, "Number of rows.");
  c.def_prop_ro("cols", &SparseMatrix::cols, "Number of columns.");
  c.def(
      "shape", [](const SparseMatrix& a) { return ShapePair(a.rows(), a.cols()); },
      "(rows, cols).");
  c.def_prop_ro("nnz", &SparseMatrix::nnz, "Number of stored entries.");
  c.def_prop_ro(
      "device", [](const SparseMatrix& a) { return st::to_text(a.device()); },
      "The device that holds the matrix.");
  c.def("values", &SparseMatrix::values, "The (nnz, 1) values, sorted by row and then by column.");
  c.def(
      "row_indices", [](const SparseMatrix& a) { return with_ndim(a.row_indices(), 1); },
      "A vector with the row of each entry.");
  c.def(
      "col_indices", [](const SparseMatrix& a) { return with_ndim(a.col_indices(), 1); },
      "A vector with the column of each entry.");
  c.def("__repr__", &SparseMatrix::repr);

  c.def(
      "to",
      [](const SparseMatrix& a, const std::string& device) {
        return a.to(st::resolve_device("to", device));
      },
      "device"_a, Unlocked(),
      "Returns a copy on the device, or the matrix itself if it is already there.");
  c.def("index_select", selected_rows, "rows"_a,
        "The matrix of the `rows` that an IndexTensor, a list or a mask names, such as a batch's "
        "features.\n"
        "They may repeat. It is differentiable with respect to the values.");
  c.def("to_dense", &SparseMatrix::to_dense, Unlocked(), "The matrix as a Tensor.");
  c.def("to_scipy", to_scipy, "A copy as a scipy.sparse.csr_array.");
  c.def("__getstate__", sparse_state);
  c.def("__setstate__", set_sparse_state);
  bind_edge_split(m);
}
