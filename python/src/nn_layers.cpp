#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/activation.hpp>
#include <spiraltorch/nn/detail.hpp>
#include <spiraltorch/nn/embedding.hpp>
#include <spiraltorch/nn/hyperbolic.hpp>
#include <spiraltorch/nn/linear.hpp>
#include <spiraltorch/nn/module_list.hpp>
#include <spiraltorch/nn/regularise.hpp>
#include <spiraltorch/nn/sequential.hpp>

#include "dimensions.hpp"
#include "integer_arrays.hpp"
#include "nn.hpp"
#include "nn_images.hpp"
#include "numpy_calls.hpp"
#include "objects.hpp"
#include "point_rows.hpp"
#include "rank.hpp"
#include "sequences.hpp"

using st::nn::Module;
using st::nn::ModulePtr;

namespace {

st::nn::Init init_of(const std::string& init) {
  return parse_option<st::nn::Init>("Linear", "init", init,
                                    {{"kaiming", st::nn::Init::kaiming},
                                     {"xavier", st::nn::Init::xavier},
                                     {"zeros", st::nn::Init::zeros}});
}

st::nn::GeluKind gelu_of(const std::string& approximate) {
  return parse_option<st::nn::GeluKind>(
      "Gelu", "approximate", approximate,
      {{"none", st::nn::GeluKind::exact}, {"tanh", st::nn::GeluKind::tanh}});
}

void bind_linear(nb::module_& m) {
  using st::nn::Linear;
  nb::class_<Linear, Module>(m, "Linear", nb::is_final(),
                             "Y = XW + b along the last axis; W is input_dim × output_dim.\n\n"
                             "If the last axis does not fit but a whole sample does, as with an "
                             "image, each sample is one row. With one input, a vector is a column.")
      .def(
          "__init__",
          [](Linear* self, std::int64_t in, std::int64_t out, std::string name, bool bias,
             const std::string& init, double gain) {
            construct_layer(self, in, out, std::move(name),
                            st::nn::LinearOptions{bias, init_of(init), gain});
          },
          "input_dim"_a, "output_dim"_a, "name"_a = "linear", nb::kw_only(), "bias"_a = true,
          "init"_a = "kaiming", "gain"_a = 1.0)
      .def_prop_ro("weight", &Linear::weight)
      .def_prop_ro("bias", &Linear::bias);
}

std::vector<ModulePtr> modules_in(const st::nn::Sequential& s) { return s.layers(); }
std::vector<ModulePtr> modules_in(const st::nn::ModuleList& s) { return s.modules(); }

void put_layer(st::nn::Sequential& s, std::size_t i, const ModulePtr& layer) {
  s.replace(i, layer);
}
void put_layer(st::nn::ModuleList& s, std::size_t i, const ModulePtr& layer) {
  s.replace_module(std::to_string(i), layer);
}

// A place among `length` layers, also from the end.
template <class List>
std::size_t place_of(const List& list, nb::handle key) {
  if (PyLong_Check(key.ptr()) == 0) throw nb::type_error("layers: expected an integer or a slice");
  const auto length = static_cast<Py_ssize_t>(list.size());
  const auto given = nb::cast<Py_ssize_t>(key);
  const Py_ssize_t i = given < 0 ? given + length : given;
  if (i < 0 || i >= length) {
    st::fail(st::Errc::out_of_range, nb::cast<std::string>(nb::type<List>().attr("__name__")),
             st::text("layer: got ", static_cast<std::int64_t>(given), ", expected one of ",
                      static_cast<std::int64_t>(length)));
  }
  return static_cast<std::size_t>(i);
}

template <class List>
nb::object item(const List& list, nb::handle key) {
  const auto layers = modules_in(list);
  if (!PySlice_Check(key.ptr())) return nb::cast(layers[place_of(list, key)]);
  const auto [start, stop, step, count] = nb::borrow<nb::slice>(key).compute(layers.size());
  auto part = std::make_shared<List>();
  for (Py_ssize_t i = 0; std::cmp_less(i, count); ++i) {
    part->append(layers[static_cast<std::size_t>(start + i * step)]);
  }
  st::detail::describe_slice(*part, list, start == 0 && count > 0);
  return nb::cast(part);
}

// A `Sequential` also takes functions, which it can call.
template <class List>
using GivenLayer = std::conditional_t<std::is_same_v<List, st::nn::Sequential>,
                                      GivenModuleOrFunction, Given<"Module">>;
template <class List>
using GivenLayers = std::conditional_t<
    std::is_same_v<List, st::nn::Sequential>,
    Given<"collections.abc.Iterable[spiraltorch.typing.Layer] | spiraltorch.typing.Layer">,
    Given<"collections.abc.Iterable[Module] | Module">>;

template <class List>
ModulePtr checked_layer(const char* op, nb::handle given) {
  constexpr bool kCalls = std::is_same_v<List, st::nn::Sequential>;
  ModulePtr layer = kCalls || nb::isinstance<Module>(given) ? layer_of(given) : nullptr;
  if (layer == nullptr) {
    raise_type_error("[", op, "] layers: expected a sequence of modules",
                     kCalls ? " or functions" : "");
  }
  return layer;
}

template <class List>
std::vector<ModulePtr> layers_of(const char* op, nb::handle layers) {
  std::vector<ModulePtr> out;
  for (nb::handle layer : layers) out.push_back(checked_layer<List>(op, layer));
  return out;
}

// Whether the constructor's only argument is a layer, and not the layers. As in PyTorch, a
// `Sequential` is a layer of another one, and a `ModuleList` takes its items.
template <class List>
bool is_one_layer(nb::handle given) {
  if (std::is_same_v<List, st::nn::Sequential> && nb::isinstance<List>(given)) return true;
  return PyCallable_Check(given.ptr()) != 0 && !nb::isinstance<nb::iterable>(given);
}

template <class List>
void bind_list(nb::module_& m, const char* name, const char* parameter, const char* doc) {
  const std::string slice = st::text("def __getitem__(self, key: slice) -> ", name);
  nb::class_<List, Module> c(m, name, nb::is_final(), doc);
  if constexpr (std::is_same_v<List, st::nn::Sequential>) {
    def_forward_with_lengths(c);
    def_output_shape(c);
  }
  c.def(
       "__init__",
       [name](List* self, GivenLayers<List> layers, const nb::args& more) {
         const bool is_first = more.size() > 0 || is_one_layer<List>(layers);
         new (self) List(
             layers_of<List>(name, is_first ? nb::make_tuple(layers) + more : nb::borrow(layers)));
       },
       nb::arg(parameter) = nb::make_tuple(),
       nb::arg(std::is_same_v<List, st::nn::Sequential> ? "more: spiraltorch.typing.Layer"
                                                        : "more: Module"))
      .def(
          "append",
          [name](nb::pointer_and_handle<List> self, GivenLayer<List> layer) -> SelfResult {
            self.p->append(checked_layer<List>(name, layer));
            return nb::borrow(self.h);
          },
          nb::arg(parameter == std::string("layers") ? "layer" : "module"),
          "Adds a layer at the end, and returns the container.")
      .def("__len__", &List::size)
      .def("__bool__", [](const List&) { return true; })
      .def("__getitem__", item<List>, "key"_a, nb::sig("def __getitem__(self, key: int) -> Module"))
      .def("__getitem__", item<List>, "key"_a, nb::sig(slice.c_str()))
      .def(
          "__setitem__",
          [name](List& list, GivenInteger key, GivenLayer<List> layer) {
            put_layer(list, place_of(list, key), checked_layer<List>(name, layer));
          },
          "key"_a, "layer"_a)
      .def("__iter__", [](const List& list) -> nb::typed<nb::iterator, Module> {
        return nb::iter(nb::cast(modules_in(list)));
      });
}

template <class Layer>
void bind_softmax(nb::module_& m, const char* name, const char* doc) {
  nb::class_<Layer, Module>(m, name, nb::is_final(), doc)
      .def(nb::init<std::int64_t>(), "dim"_a = -1)
      .def_prop_ro("dim", &Layer::dim, "The axis along which it normalises.");
}

void bind_activations(nb::module_& m) {
  nb::class_<st::nn::Relu, Module>(m, "Relu", nb::is_final(), "max(x, 0).").def(nb::init<>());
  nb::class_<st::nn::Identity, Module>(m, "Identity", nb::is_final(), "Returns its input.")
      .def(nb::init<>());
  nb::class_<st::nn::Tanh, Module>(m, "Tanh", nb::is_final(), "Elementwise hyperbolic tangent.")
      .def(nb::init<>());
  nb::class_<st::nn::Sigmoid, Module>(m, "Sigmoid", nb::is_final(), "1/(1 + exp(-x)).")
      .def(nb::init<>());
  nb::class_<st::nn::SiLU, Module>(m, "SiLU", nb::is_final(), "x·sigmoid(x).").def(nb::init<>());
  bind_softmax<st::nn::Softmax>(m, "Softmax", "The softmax along the axis `dim`.");
  bind_softmax<st::nn::LogSoftmax>(m, "LogSoftmax",
                                   "The logarithm of the softmax along the axis `dim`.");
  nb::class_<st::nn::Gelu, Module>(m, "Gelu", nb::is_final(),
                                   "x·Φ(x); approximate='tanh' for its usual approximation.")
      .def(
          "__init__",
          [](st::nn::Gelu* self, const std::string& approximate) {
            new (self) st::nn::Gelu(gelu_of(approximate));
          },
          "approximate"_a = "none");
}

void bind_regularisers(nb::module_& m) {
  using st::nn::Dropout;
  using st::nn::LayerNorm;
  nb::class_<Dropout, Module>(m, "Dropout", nb::is_final(),
                              "Drops elements with probability p in training.")
      .def(nb::init<double>(), "p"_a = 0.5)
      .def_prop_ro("p", &Dropout::p);
  nb::class_<LayerNorm, Module>(m, "LayerNorm", nb::is_final(),
                                "Rows to mean 0 and variance 1, then times weight plus bias.")
      .def(
          "__init__",
          [](LayerNorm* self, std::int64_t dim, double eps, std::string name, bool affine,
             bool bias) {
            construct_layer(self, dim, eps, std::move(name),
                            st::nn::LayerNormOptions{affine, bias});
          },
          "dim"_a, "eps"_a = 1e-5, "name"_a = "layer_norm", nb::kw_only(), "affine"_a = true,
          "bias"_a = true)
      .def_prop_ro("weight", &LayerNorm::weight)
      .def_prop_ro("bias", &LayerNorm::bias);
  using st::nn::RMSNorm;
  nb::class_<RMSNorm, Module>(m, "RMSNorm", nb::is_final(),
                              "Divides each row of `dim` columns by √(mean(x²) + eps), and if "
                              "`affine` multiplies it by a weight, which is stored under `name`. "
                              "`eps` is by default the machine epsilon of float32.")
      .def(
          "__init__",
          [](RMSNorm* self, std::int64_t dim, std::optional<double> eps, std::string name,
             bool affine) {
            construct_layer(self, dim, eps, std::move(name), st::nn::RMSNormOptions{affine});
          },
          "dim"_a, "eps"_a = nb::none(), "name"_a = "rms_norm", nb::kw_only(), "affine"_a = true)
      .def_prop_ro("weight", &RMSNorm::weight);
}

st::IndexTensor integers_of(nb::handle given) {
  const bool is_number = PyIndex_Check(given.ptr()) != 0 && !is_row_of_numbers(given) &&
                         !nb::isinstance<st::IndexTensor>(given);
  if (!is_number) return any_indices("Embedding", "input", given);
  return with_ndim(any_indices("Embedding", "input", nb::make_tuple(given)), 0);
}

template <class Layer>
st::Tensor look_up(Layer& layer, Given<"Tensor | spiraltorch.typing.RowNumbers | int"> input) {
  if (nb::isinstance<st::Tensor>(input)) {
    const auto& numbers = nb::cast<const st::Tensor&>(input);
    const Unlock unlock;
    return layer.forward(numbers);
  }
  const st::IndexTensor numbers = integers_of(input);
  const Unlock unlock;
  return layer.forward(numbers);
}

std::shared_ptr<st::nn::PoincareEmbedding> pretrained_table(GivenTensor given,
                                                            Stated<double> curvature,
                                                            std::string name, Stated<double> rim) {
  const st::detail::KnownSpace foreign = space_in_pytorch(given);
  const auto tensor = try_tensor_like(foreign ? given.attr("detach")() : nb::borrow(given));
  if (!tensor) {
    fail_type("from_pretrained", given, "a Tensor or an array", "points");
  }
  const st::Tensor points = foreign ? st::detail::in_space(*tensor, foreign) : *tensor;

  const auto own = st::detail::space_of_some_rows(points).value_or(st::detail::RecordedSpace());
  const st::PoincareBall ball(curvature.value.value_or(own.curvature), rim.value.value_or(own.rim));
  const Unlock unlock;
  return st::nn::PoincareEmbedding::from_pretrained(points, ball, std::move(name));
}

void bind_embeddings(nb::module_& m) {
  using st::nn::Embedding;
  using st::nn::PoincareEmbedding;
  constexpr const char* kForward =
      "Rows by number, from a Tensor of integers, an IndexTensor or a sequence. The result has "
      "one more axis, but with `lengths` or in a `Packed` a column of n tokens gives n rows.";
  nb::class_<Embedding, Module>(
      m, "Embedding", nb::is_final(),
      "Rows of a table by number.\n\n"
      "The table has `count` rows of `dim` columns, and is stored under `name`. Its values start "
      "as normal numbers with the standard deviation `std`; a table that a `TiedLinear` shares "
      "needs about 0.02.")
      .def(nb::init<std::int64_t, std::int64_t, std::string, double>(), "count"_a, "dim"_a,
           "name"_a = "embedding", nb::kw_only(), "std"_a = 1.0, Unlocked())
      .def("forward", look_up<Embedding>, "input"_a, kForward)
      .def_prop_ro("weight", &Embedding::weight);
  nb::class_<st::nn::TiedLinear, Module>(
      m, "TiedLinear", nb::is_final(),
      "An output layer whose weights are those of an `embedding`: x @ table.T.\n\n"
      "It gives a logit for each row of the table, which is neither copied nor stored twice.")
      .def(nb::init<std::shared_ptr<Embedding>>(), "embedding"_a)
      .def_prop_ro("embedding", &st::nn::TiedLinear::embedding);
  nb::class_<PoincareEmbedding, Module>(m, "PoincareEmbedding", nb::is_final(),
                                        "Points of the ball by number.")
      .def(nb::init<std::int64_t, std::int64_t, double, double, std::string, double>(), "count"_a,
           "dim"_a, "curvature"_a = -1.0, "init_radius"_a = 1e-3, "name"_a = "poincare_embedding",
           "rim"_a = st::kBallMax, Unlocked())
      .def_static(
          "from_pretrained", pretrained_table, "points"_a, "curvature"_a = unstated(-1.0),
          "name"_a = "poincare_embedding", "rim"_a = unstated(st::kBallMax),
          "A table `name` with a copy of these points; `rim` as of PoincareBall.\n\n"
          "The ball of a Parameter replaces the defaults of `curvature` and `rim`. A stated\n"
          "curvature that differs from it is an error.")
      .def("forward", look_up<PoincareEmbedding>, "input"_a, kForward)
      .def("distance", &PoincareEmbedding::distance, "i"_a, "j"_a, Unlocked(),
           "Between the points i and j.")
      .def("ball", &PoincareEmbedding::ball, "The ball that contains the points.")
      .def("curvature", &PoincareEmbedding::curvature, "That of the ball.")
      .def_prop_ro("weight", &PoincareEmbedding::weight);
}

void bind_hyperbolic(nb::module_& m) {
  using st::nn::PoincareLinear;
  using st::nn::PoincareMLR;
  nb::class_<PoincareLinear, Module>(m, "PoincareLinear", nb::is_final(),
                                     "(W ⊗ x) ⊕ b in the ball.")
      .def(
          "__init__",
          [](PoincareLinear* self, std::int64_t in, std::int64_t out, double curvature,
             std::string name, bool bias, double gain, double rim) {
            construct_layer(self, in, out, curvature, std::move(name),
                            st::nn::PoincareLinearOptions{bias, gain, rim});
          },
          "input_dim"_a, "output_dim"_a, "curvature"_a = -1.0, "name"_a = "poincare_linear",
          nb::kw_only(), "bias"_a = true, "gain"_a = 1.0, "rim"_a = st::kBallMax)
      .def("curvature", &PoincareLinear::curvature, "That of the ball.")
      .def_prop_ro("weight", &PoincareLinear::weight)
      .def_prop_ro("bias", &PoincareLinear::bias);
  nb::class_<PoincareMLR, Module>(
      m, "PoincareMLR", nb::is_final(),
      "Logits from signed distances to hyperplanes of the ball.\n\n"
      "`logit_scale` multiplies the logits and divides the initial weights, as in `LorentzMLR`.")
      .def(
          "__init__",
          [](PoincareMLR* self, std::int64_t dim, std::int64_t classes, double curvature,
             std::string name, double gain, double rim, double logit_scale) {
            construct_layer(self, dim, classes, curvature, std::move(name),
                            st::nn::PoincareMLROptions{gain, rim, logit_scale});
          },
          "dim"_a, "classes"_a, "curvature"_a = -1.0, "name"_a = "poincare_mlr", nb::kw_only(),
          "gain"_a = 1.0, "rim"_a = st::kBallMax, "logit_scale"_a = 1.0)
      .def("curvature", &PoincareMLR::curvature, "That of the ball.")
      .def_prop_ro("weight", &PoincareMLR::weight)
      .def_prop_ro("offset", &PoincareMLR::offset);
}

}  // namespace

void bind_nn_layers(nb::module_& m) {
  bind_nn_images(m);
  bind_nn_upsampling(m);
  bind_nn_recurrent(m);
  bind_linear(m);
  bind_list<st::nn::Sequential>(
      m, "Sequential", "layers",
      "Runs `layers`, and any `more`, in order. A layer is a module, or a function of a tensor.");
  bind_list<st::nn::ModuleList>(
      m, "ModuleList", "modules",
      "Modules in a list, so that the module that owns it trains and saves them.");
  bind_activations(m);
  bind_regularisers(m);
  bind_embeddings(m);
  bind_hyperbolic(m);
}
