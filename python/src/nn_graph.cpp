// Binds the graph layers and the entailment cones.
#include <spiraltorch/nn/entailment_cones.hpp>
#include <spiraltorch/nn/graph.hpp>

#include "nn.hpp"
#include "objects.hpp"
#include "points.hpp"

using st::nn::AnyBall;
using st::nn::GraphAttention;
using st::nn::GraphConv;

namespace {

template <class Layer>
st::Tensor forward_on_graph(Layer& layer, const st::Tensor& input,
                            Given<"SparseMatrix"> adjacency) {
  if (!nb::isinstance<st::SparseMatrix>(adjacency)) {
    fail_type("forward", adjacency, "a SparseMatrix, as from SparseMatrix.from_edges or from_scipy",
              "adjacency");
  }
  const auto& matrix = nb::cast<const st::SparseMatrix&>(adjacency);
  const Unlock unlock;
  return layer.forward(input, matrix);
}

template <class Layer>
st::Tensor forward_sparse(Layer& layer, const st::SparseMatrix& input,
                          const st::SparseMatrix& adjacency) {
  return layer.forward_sparse(input, adjacency);
}

template <class Layer>
nb::class_<Layer, st::nn::Module> graph_layer_class(nb::module_& m, const char* name,
                                                    const char* doc) {
  nb::class_<Layer, st::nn::Module> c(m, name, nb::is_final(), doc);
  c.def("forward", forward_sparse<Layer>, "input"_a, "adjacency"_a, Unlocked());
  c.def("forward", forward_on_graph<Layer>, "input"_a, "adjacency"_a,
        "Aggregates each node's neighbours.\n\n"
        "Parameters\n----------\n"
        "input : Tensor or SparseMatrix of shape (n, input_dim)\n"
        "    One row for each node. Hyperbolic layers take sparse rows only with\n"
        "    `euclidean_input`.\n"
        "adjacency : SparseMatrix of shape (m, n)\n"
        "    Row i lists the input rows that node i aggregates. Add self-loops and\n"
        "    normalise it when you build it. If m < n, attention takes the first m input\n"
        "    rows as its nodes.\n\n"
        "Returns\n-------\n"
        "Tensor of shape (m, output_dim)\n"
        "    One row for each row of `adjacency`.");
  c.def_prop_ro("weight", [](const Layer& layer) { return layer.weight(); });
  c.def_prop_ro("bias", [](const Layer& layer) { return layer.bias(); });
  return c;
}

template <class Layer>
void bind_hyperbolic_graph_layer(nb::module_& m, const char* name, const char* default_name,
                                 const char* doc) {
  graph_layer_class<Layer>(m, name, doc)
      .def(
          "__init__",
          [](Layer* self, std::int64_t in, std::int64_t out, const std::optional<AnyBall>& ball,
             std::string layer, const std::optional<AnyBall>& output_ball, bool bias, bool relu,
             bool euclidean_input, double dropout) {
            construct_layer(
                self, in, out, ball.value_or(st::PoincareBall()), std::move(layer),
                st::nn::HyperbolicGraphOptions{output_ball, bias, relu, euclidean_input, dropout});
          },
          "input_dim"_a, "output_dim"_a, "ball"_a = nb::none(), "name"_a = default_name,
          nb::kw_only(), "output_ball"_a = nb::none(), "bias"_a = true, "relu"_a = true,
          "euclidean_input"_a = false, "dropout"_a = 0.0,
          "Creates the layer.\n\n"
          "Parameters\n----------\n"
          "input_dim, output_dim : int\n"
          "    The columns of the input and of the result.\n"
          "ball : PoincareBall or LearnableBall, optional\n"
          "    The ball of the input, with curvature -1 by default. A LearnableBall is\n"
          "    trained and saved with the layer, and several layers may share it.\n"
          "name : str\n"
          "    The prefix of the parameters' names in `state_dict`.\n"
          "output_ball : PoincareBall or LearnableBall, optional\n"
          "    The ball of the result; `ball` by default.\n"
          "bias : bool, default True\n"
          "    Whether a bias is added.\n"
          "relu : bool, default True\n"
          "    Whether a ReLU follows, in the tangent space at the origin.\n"
          "euclidean_input : bool, default False\n"
          "    Whether the input holds features v, which stand for the points expmap0(v).\n"
          "    Otherwise it holds points, which are clipped to the ball.\n"
          "dropout : float, default 0.0\n"
          "    The probability of dropping a weight in training (DropConnect).")
      .def_prop_ro(
          "ball", [](const Layer& layer) { return layer.ball(); }, "The ball of the input.")
      .def_prop_ro(
          "output_ball", [](const Layer& layer) { return layer.output_ball(); },
          "The ball of the result.");
}

void bind_entailment_cones(nb::module_& m) {
  nb::class_<st::nn::EntailmentConeLoss, st::nn::Loss>(
      m, "EntailmentConeLoss", nb::is_final(),
      "The margin loss of entailment cones (Ganea et al. 2018).\n\n"
      "The prediction has a parent's point and then its child's for each pair, in the shape\n"
      "(pairs, 2, dim) or side by side in a row. The target t is 1 for a true pair and 0 for a\n"
      "negative one. The loss is the mean of t·E + (1 - t)·max(0, margin - E), for the\n"
      "`entailment_energy` E.\n\n"
      "Parameters\n----------\n"
      "curvature : float, default -1.0\n"
      "    The negative curvature.\n"
      "aperture : float, default 0.1\n"
      "    The constant K of the half aperture asin(K(1 - κ‖x‖²)/(√κ‖x‖)).\n"
      "margin : float, default 1.0\n"
      "    The angle by which a negative child should lie outside the cone.\n"
      "rim : float, default 0.99999\n"
      "    The largest √κ‖x‖ of a point, as in `PoincareBall`.")
      .def(nb::init<double, double, double, double>(), "curvature"_a = -1.0, nb::kw_only(),
           "aperture"_a = 0.1, "margin"_a = 1.0, "rim"_a = st::kBallMax);
  m.def(
      "entailment_energy",
      [](const st::Tensor& parent, const st::Tensor& child, const std::optional<AnyBall>& given,
         double aperture) {
        const AnyBall ball = given.value_or(st::PoincareBall());
        const Unlock unlock;
        return one_for_each(
            ball.index() == 0
                ? st::nn::entailment_energy(parent, child, std::get<0>(ball), aperture)
                : st::nn::learnable_entailment_energy(parent, child, *std::get<1>(ball), aperture));
      },
      "parent"_a, "child"_a, "ball"_a = nb::none(), "aperture"_a = 0.1,
      "The angle by which each child lies outside its parent's cone, and 0 inside it.\n\n"
      "Parameters\n----------\n"
      "parent, child : Tensor of shape (r, c)\n"
      "    Points. A cone opens away from the origin.\n"
      "ball : PoincareBall or LearnableBall, optional\n"
      "    The ball of the points, with curvature -1 by default.\n"
      "aperture : float, default 0.1\n"
      "    The constant K of the half aperture asin(K(1 - κ‖x‖²)/(√κ‖x‖)).\n\n"
      "Returns\n-------\n"
      "Tensor of shape (r,)\n"
      "    The angles, in radians.");
}

}  // namespace

constexpr const char* kGraphAttentionDoc =
    "Graph attention (Veličković et al. 2018). It ignores the adjacency matrix's\n"
    "values.\n\n"
    "Parameters\n----------\n"
    "input_dim, output_dim : int\n"
    "    The columns of the input and of the result.\n"
    "name : str\n"
    "    The prefix of the parameters' names in `state_dict`.\n"
    "bias : bool, default True\n"
    "    Whether a bias is added.\n"
    "heads : int, default 1\n"
    "    The number of heads. Each computes output_dim/heads of the columns.\n"
    "negative_slope : float, default 0.2\n"
    "    The slope of the scores' leaky ReLU.\n"
    "dropout : float, default 0.0\n"
    "    The probability of dropping an attention weight in training.";

void bind_nn_graph(nb::module_& m) {
  graph_layer_class<GraphConv>(
      m, "GraphConv",
      "The graph convolution A·X·W + b (Kipf and Welling 2017).\n\n"
      "Parameters\n----------\n"
      "input_dim, output_dim : int\n"
      "    The columns of the input and of the result.\n"
      "name : str\n"
      "    The prefix of the parameters' names in `state_dict`.\n"
      "bias : bool, default True\n"
      "    Whether a bias is added.\n\n"
      "Examples\n--------\n"
      ">>> adjacency = SparseMatrix.from_edges([(0, 1), (1, 2)], self_loops=True)\n"
      ">>> GraphConv(4, 2)(Tensor.randn(3, 4), adjacency.normalize()).shape()\n"
      "(3, 2)")
      .def(
          "__init__",
          [](GraphConv* self, std::int64_t in, std::int64_t out, std::string name, bool bias) {
            construct_layer(self, in, out, std::move(name), st::nn::GraphConvOptions{bias});
          },
          "input_dim"_a, "output_dim"_a, "name"_a = "graph_conv", nb::kw_only(), "bias"_a = true);

  graph_layer_class<GraphAttention>(m, "GraphAttention", kGraphAttentionDoc)
      .def(
          "__init__",
          [](GraphAttention* self, std::int64_t in, std::int64_t out, std::string name, bool bias,
             std::int64_t heads, double negative_slope, double dropout) {
            construct_layer(self, in, out, std::move(name),
                            st::nn::GraphAttentionOptions{bias, heads, negative_slope, dropout});
          },
          "input_dim"_a, "output_dim"_a, "name"_a = "graph_attention", nb::kw_only(),
          "bias"_a = true, "heads"_a = 1, "negative_slope"_a = 0.2, "dropout"_a = 0.0);

  bind_hyperbolic_graph_layer<st::nn::HyperbolicGraphConv>(
      m, "HyperbolicGraphConv", "hyperbolic_graph_conv",
      "The hyperbolic graph convolution (HGCN, Chami et al. 2019): a linear map in the\n"
      "ball, aggregation in the tangent space at the origin, and a ReLU.\n\n"
      "Without a self-loop, an isolated node is mapped to the origin.\n\n"
      "Examples\n--------\n"
      ">>> adjacency = SparseMatrix.from_edges([(0, 1), (1, 2)], self_loops=True)\n"
      ">>> layer = HyperbolicGraphConv(4, 2, LearnableBall(), euclidean_input=True)\n"
      ">>> layer(Tensor.randn(3, 4), adjacency.normalize(\"row\")).shape()\n"
      "(3, 2)");
  bind_hyperbolic_graph_layer<st::nn::HyperbolicGraphAttention>(
      m, "HyperbolicGraphAttention", "hyperbolic_graph_attention",
      "Hyperbolic graph attention (Chami et al. 2019): a linear map in the ball,\n"
      "attention in each node's own tangent space, and a ReLU. The values of the\n"
      "adjacency matrix are ignored.\n\n"
      "Without a self-loop, an isolated node keeps its transformed point.");
  bind_entailment_cones(m);
}
