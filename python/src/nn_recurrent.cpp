// The recurrent layers and the convolution of sequences.
#include <nanobind/stl/variant.h>

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/conv1d.hpp>
#include <spiraltorch/nn/recurrent.hpp>

#include "arrays.hpp"
#include "nn.hpp"
#include "nn_images.hpp"

namespace {

using st::Tensor;
using st::nn::Module;
using st::nn::RecurrentOptions;
using st::nn::RecurrentResult;
using TwoStates = std::pair<Tensor, Tensor>;

constexpr const char* kRecurrentDoc = R"(

The input is (B, T, D), or packed rows with their `lengths`, which may be unequal. In a
`Sequential`, the layer returns its output alone. The parameters are attributes with PyTorch's
names, such as `weight_hh_l0`, and a weight has the shape (inputs, outputs).

Parameters
----------
input_size, hidden_size : int
    The widths of a token and of the hidden state.
num_layers : int, default 1
    The number of stacked layers.
bias : bool, default True
    Whether the gates have biases.
batch_first : bool, default False
    It must be true for an input of three axes, which PyTorch would otherwise read as (T, B, D).
dropout : float, default 0
    The dropout of the outputs of all layers but the last.
bidirectional : bool, default False
    Whether each layer also runs backwards. The outputs of both directions are joined.)";

RecurrentResult run_recurrent(const st::nn::RecurrentLayer& layer, const Tensor& input,
                              const st::nn::RecurrentState& initial, nb::handle lengths) {
  const st::SequenceScope scope(sequences_of(lengths, input));
  const Unlock unlock;
  return layer.run(input, initial);
}

template <class Layer>
nb::class_<Layer, Module> recurrent_layer(nb::module_& m, const char* name, const char* summary) {
  nb::class_<Layer, Module> c(m, name, nb::is_final(), st::text(summary, kRecurrentDoc).c_str());
  c.def(
      "__init__",
      [](Layer* self, std::int64_t inputs, std::int64_t width, std::int64_t layers, bool bias,
         bool batch_first, double dropout, bool bidirectional) {
        construct_layer(self, inputs, width,
                        RecurrentOptions{layers, bias, batch_first, dropout, bidirectional});
      },
      "input_size"_a, "hidden_size"_a, "num_layers"_a = 1, "bias"_a = true, "batch_first"_a = false,
      "dropout"_a = 0.0, "bidirectional"_a = false);

  c.def_prop_ro("input_size", &Layer::input_size, "The width of a token.");
  c.def_prop_ro("hidden_size", &Layer::hidden_size, "The width of the hidden state.");
  def_option(c, "num_layers", &RecurrentOptions::num_layers, "The number of stacked layers.");
  def_option(c, "bias", &RecurrentOptions::bias, "Whether the gates have biases.");
  def_option(c, "batch_first", &RecurrentOptions::batch_first, "Whether it takes (B, T, D).");
  def_option(c, "dropout", &RecurrentOptions::dropout, "The dropout between the layers.");
  def_option(c, "bidirectional", &RecurrentOptions::bidirectional, "Whether it also runs back.");
  return c;
}

void bind_recurrent_layers(nb::module_& m) {
  using st::nn::GRU;
  using st::nn::LSTM;
  recurrent_layer<GRU>(m, "GRU", "Gated recurrent units, with the results of PyTorch's.")
      .def(
          "forward",
          [](const GRU& layer, const Tensor& input, const std::optional<Tensor>& hx,
             GivenLengths lengths) {
            const RecurrentResult found = run_recurrent(layer, input, {hx}, lengths);
            return std::pair(found.output, found.state.hidden.value_or(Tensor()));
          },
          "input"_a, "hx"_a = nb::none(), nb::kw_only(), "lengths"_a.none() = nb::none(),
          "Returns the output and the last hidden state, of the shape (num_layers × directions, "
          "B, hidden_size). `hx` is the first such state, and zeros by default.");

  recurrent_layer<LSTM>(m, "LSTM", "Long short-term memory, with the results of PyTorch's.")
      .def(
          "forward",
          [](const LSTM& layer, const Tensor& input, const std::optional<TwoStates>& hx,
             GivenLengths lengths) {
            st::nn::RecurrentState initial;
            if (hx) initial = {hx->first, hx->second};
            const auto [output, last] = run_recurrent(layer, input, initial, lengths);
            return std::pair(
                output, TwoStates(last.hidden.value_or(Tensor()), last.cell.value_or(Tensor())));
          },
          "input"_a, "hx"_a = nb::none(), nb::kw_only(), "lengths"_a.none() = nb::none(),
          "Returns the output and the pair of the last hidden and cell states, of the shape "
          "(num_layers × directions, B, hidden_size). `hx` is the first such pair, and zeros by "
          "default.");
}

constexpr const char* kConv1dDoc = R"(A one-dimensional convolution, with the results of PyTorch's.

Sequences have their channels last: a batch has the shape (B, T, C). If the layer keeps the length
of a sequence, it also takes packed rows with their `lengths`.

Parameters
----------
in_channels, out_channels : int
    The channels of the input and of the result.
kernel_size : int
    The tokens of a window.
stride : int, default 1
    The distance between two windows.
padding : int, 'valid' or 'same', default 0
    The zeros at each end. 'same' keeps the length, and needs a stride of 1.
dilation : int, default 1
    The distance between two tokens of a window.
groups : int, default 1
    The number of groups of channels that are convolved apart.
bias : bool, default True
    Whether each output channel has a bias.)";

void bind_conv1d(nb::module_& m) {
  using st::nn::Conv1d;
  using st::nn::Conv1dOptions;
  nb::class_<Conv1d, Module> c(m, "Conv1d", nb::is_final(), kConv1dDoc);
  def_forward_with_lengths(c);
  c.def(
      "__init__",
      [](Conv1d* self, std::int64_t in, std::int64_t out, std::int64_t size, std::int64_t stride,
         Given<"int | str"> padding, std::int64_t dilation, std::int64_t groups, bool bias) {
        const bool is_word = nb::isinstance<nb::str>(padding);
        construct_layer(self, in, out, size,
                        Conv1dOptions{stride, is_word ? 0 : integer("Conv1d", "padding", padding),
                                      is_same_padding("Conv1d", padding), dilation, groups, bias});
      },
      "in_channels"_a, "out_channels"_a, "kernel_size"_a, "stride"_a = 1, "padding"_a = 0,
      "dilation"_a = 1, "groups"_a = 1, "bias"_a = true);
  c.def_prop_ro("in_channels", &Conv1d::in_channels, "The channels of the input.");
  c.def_prop_ro("out_channels", &Conv1d::out_channels, "The channels of the result.");
  c.def_prop_ro("kernel_size", &Conv1d::kernel_size, "The tokens of a window.");
  def_option(c, "stride", &Conv1dOptions::stride, "The distance between two windows.");
  def_option(c, "dilation", &Conv1dOptions::dilation, "The distance between a window's tokens.");
  def_option(c, "groups", &Conv1dOptions::groups, "The number of groups of channels.");

  const auto filters = [](const Conv1d& layer) {
    auto found = std::dynamic_pointer_cast<st::nn::Conv2d>(layer.get_submodule("filters"));
    if (found == nullptr) throw nb::attribute_error("the layer's filters were replaced");
    return found;
  };
  c.def_prop_ro(
      "weight", [filters](const Conv1d& layer) { return filters(layer)->weight(); },
      "The filters as columns. A filter has its channels last, like a sequence.");
  c.def_prop_ro(
      "bias", [filters](const Conv1d& layer) { return filters(layer)->bias(); },
      "A row with a number for each output channel, or None.");
}

}  // namespace

void bind_nn_recurrent(nb::module_& m) {
  bind_recurrent_layers(m);
  bind_conv1d(m);
}
