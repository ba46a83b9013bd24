// The layers for images, the batch norm and the hyperbolic head.
#include "nn_images.hpp"

#include <nanobind/stl/variant.h>

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/nn/batch_norm.hpp>
#include <spiraltorch/nn/hyperbolic_head.hpp>

#include "arrays.hpp"
#include "nn.hpp"

namespace {

using st::nn::ImageShape;
using st::nn::Module;
using st::nn::Pixels;
using GivenPadding = Given<"int | collections.abc.Sequence[int] | str">;

std::optional<Pixels> stride_of(const char* op, nb::handle given) {
  if (given.is_none()) return {};
  return pixels_of(op, "stride", given);
}

constexpr const char* kConv2dDoc = R"(A two-dimensional convolution, with the results of PyTorch's.

Images have their channels last: a batch has the shape (N, H, W, C).

Parameters
----------
in_channels, out_channels : int
    The channels of the input and of the result.
kernel_size : int or pair of int
    The height and width of a filter.
stride : int or pair of int, default 1
    The distance between two windows.
padding : int, pair of int, 'valid' or 'same', default 0
    The zeros on each side. 'same' keeps the height and width, and needs a stride of 1.
dilation : int or pair of int, default 1
    The distance between two pixels of a window.
groups : int, default 1
    The number of groups of channels that are convolved apart.
bias : bool, default True
    Whether each output channel has a bias.
name : str
    The prefix of the parameters' names in `state_dict`.)";

void bind_convolution(nb::module_& m) {
  using st::nn::Conv2d;
  const auto construct = [](Conv2d* self, std::int64_t in, std::int64_t out, GivenPixels size,
                            GivenPixels stride, GivenPadding padding, GivenPixels dilation,
                            std::int64_t groups, bool bias, GivenImageShape shape,
                            std::string name) {
    constexpr const char* kOp = "Conv2d";
    const bool is_word = nb::isinstance<nb::str>(padding);
    const bool is_same = is_same_padding(kOp, padding);
    construct_layer(self, in, out, pixels_of(kOp, "kernel_size", size),
                    st::nn::Conv2dOptions{pixels_of(kOp, "stride", stride),
                                          is_word ? Pixels(0) : pixels_of(kOp, "padding", padding),
                                          is_same, pixels_of(kOp, "dilation", dilation), groups,
                                          bias, image_shape_of(kOp, shape), std::move(name)});
  };
  auto c = image_layer<Conv2d>(m, "Conv2d", kConv2dDoc);
  c.def("__init__", construct, "in_channels"_a, "out_channels"_a, "kernel_size"_a, "stride"_a = 1,
        "padding"_a = 0, "dilation"_a = 1, "groups"_a = 1, "bias"_a = true, nb::kw_only(),
        "input_shape"_a = nb::none(), "name"_a = "conv");
  def_filters(c);

  using Padding = std::variant<std::pair<std::int64_t, std::int64_t>, std::string>;
  c.def_prop_ro(
      "padding",
      [](const Conv2d& layer) -> Padding {
        if (layer.options().same_padding) return "same";
        return as_pair(layer.options().padding);
      },
      "The zeros above and to the left of an image, or 'same'.");
}

constexpr const char* kWindowsDoc = R"(

Parameters
----------
kernel_size : int or pair of int
    The height and width of a window.
stride : int or pair of int, optional
    The distance between two windows; `kernel_size` by default.
padding : int or pair of int, default 0
    The pixels that are added on each side, at most half of `kernel_size`.
ceil_mode : bool, default False
    Whether a last window may reach beyond the padding.)";

template <class Pool>
nb::class_<Pool, Module> pool_layer(nb::module_& m, const char* name, const std::string& doc) {
  using Options = std::remove_cvref_t<decltype(std::declval<const Pool&>().options())>;
  auto c = image_layer<Pool>(m, name, doc);
  c.def_prop_ro(
      "kernel_size", [](const Pool& layer) { return as_pair(layer.kernel_size()); },
      "The height and width of a window.");
  c.def_prop_ro(
      "stride",
      [](const Pool& layer) {
        return as_pair(layer.options().stride.value_or(layer.kernel_size()));
      },
      kStrideDoc);
  def_option(c, "padding", &Options::padding,
             "The pixels added above and to the left of an image.");
  def_option(c, "ceil_mode", &Options::ceil_mode, "Whether a last window may pass the padding.");
  return c;
}

void bind_pools(nb::module_& m) {
  using st::nn::AvgPool2d;
  using st::nn::MaxPool2d;
  auto largest = pool_layer<MaxPool2d>(
      m, "MaxPool2d",
      st::text("Each channel's maximum in each window, as in PyTorch.", kWindowsDoc,
               "\ndilation : int or pair of int, default 1\n"
               "    The distance between two pixels of a window."));
  def_option(largest, "dilation", &st::nn::MaxPool2dOptions::dilation, kDilationDoc);
  largest.def(
      "__init__",
      [](MaxPool2d* self, GivenPixels size, GivenPixels stride, GivenPixels padding,
         GivenPixels dilation, bool ceil_mode, GivenImageShape shape) {
        constexpr const char* kOp = "MaxPool2d";
        new (self) MaxPool2d(
            pixels_of(kOp, "kernel_size", size),
            {stride_of(kOp, stride), pixels_of(kOp, "padding", padding),
             pixels_of(kOp, "dilation", dilation), ceil_mode, image_shape_of(kOp, shape)});
      },
      "kernel_size"_a, "stride"_a = nb::none(), "padding"_a = 0, "dilation"_a = 1, nb::kw_only(),
      "ceil_mode"_a = false, "input_shape"_a = nb::none());

  auto mean = pool_layer<AvgPool2d>(
      m, "AvgPool2d",
      st::text("Each channel's mean in each window, as in PyTorch.", kWindowsDoc,
               "\ncount_include_pad : bool, default True\n"
               "    Whether the zeros of the padding count in the mean."));
  def_option(mean, "count_include_pad", &st::nn::AvgPool2dOptions::count_include_pad,
             "Whether the zeros of the padding count in the mean.");
  mean.def(
      "__init__",
      [](AvgPool2d* self, GivenPixels size, GivenPixels stride, GivenPixels padding, bool ceil_mode,
         bool count_include_pad, GivenImageShape shape) {
        constexpr const char* kOp = "AvgPool2d";
        new (self) AvgPool2d(pixels_of(kOp, "kernel_size", size),
                             {stride_of(kOp, stride), pixels_of(kOp, "padding", padding), ceil_mode,
                              count_include_pad, image_shape_of(kOp, shape)});
      },
      "kernel_size"_a, "stride"_a = nb::none(), "padding"_a = 0, "ceil_mode"_a = false,
      "count_include_pad"_a = true, nb::kw_only(), "input_shape"_a = nb::none());
}

template <class Layer>
void bind_whole_images(nb::module_& m, const char* name, const char* doc) {
  image_layer<Layer>(m, name, st::text(doc, "\n\nParameters\n----------"))
      .def(
          "__init__",
          [name](Layer* self, GivenImageShape shape) {
            new (self) Layer(image_shape_of(name, shape));
          },
          nb::kw_only(), "input_shape"_a = nb::none());
}

constexpr const char* kBatchNormDoc =
    R"(Standardises each position of the last axis, and applies a weight and a bias.

It serves as PyTorch's `BatchNorm1d` and `BatchNorm2d`, with the channels last. In training
it uses the statistics of the batch, which `fit` and `train_epoch` pool over the ranks. It uses its
running statistics in evaluation mode, in a trace, for a batch of one row, and while its weight and
bias are both frozen. The t-th batch has the share max(momentum, 1/t) in them.

Parameters
----------
num_features : int
    The columns of plain rows, or the channels of images.
eps : float, default 1e-5
    Added to the variance.
momentum : float, default 0.1
    The share of a batch in the running statistics.
affine : bool, default True
    Whether there are a weight and a bias.
name : str
    The prefix of the parameters' names in `state_dict`.)";

void bind_batch_norm(nb::module_& m) {
  using st::nn::BatchNorm;
  using Options = st::nn::BatchNormOptions;
  auto c = image_layer<BatchNorm>(m, "BatchNorm", kBatchNormDoc);
  def_option(c, "eps", &Options::eps, "The number that is added to the variance.");
  def_option(c, "momentum", &Options::momentum, "The share of a batch in the running statistics.");
  def_option(c, "affine", &Options::affine, "Whether there are a weight and a bias.");
  c.def(
       "__init__",
       [](BatchNorm* self, std::int64_t features, double eps, double momentum, bool affine,
          GivenImageShape shape, std::string name) {
         new (self) BatchNorm(features, {eps, momentum, affine, image_shape_of("BatchNorm", shape),
                                         std::move(name)});
       },
       "num_features"_a, "eps"_a = 1e-5, "momentum"_a = 0.1, "affine"_a = true, nb::kw_only(),
       "input_shape"_a = nb::none(), "name"_a = "batch_norm")
      .def_prop_ro("num_features", &BatchNorm::num_features, "The columns, or the channels.")
      .def_prop_ro("weight", &BatchNorm::weight, "A row of factors, or None.")
      .def_prop_ro("bias", &BatchNorm::bias, "A row of shifts, or None.")
      .def_prop_ro("running_mean", &BatchNorm::running_mean, "The row of running means.")
      .def_prop_ro("running_var", &BatchNorm::running_var, "The row of running variances.");
}

constexpr const char* kHeadDoc =
    R"(A hyperbolic classifier of Euclidean features, in the place of a last `Linear` layer.

The features x become the point of the hyperboloid with the spatial coordinates x/√input_dim. The
logits are its distances from hyperplanes, as in `LorentzMLR`, times √input_dim. Near the origin
that is a linear function, and far from it the logits grow as a logarithm. The results are those
of `spiraltorch.torch.nn.HyperbolicHead` with its default manifold.

Parameters
----------
input_dim, classes : int
    The numbers of features and of logits.
name : str
    The prefix of the parameters' names in `state_dict`.
bias : bool, default True
    Whether the hyperplanes have a trained `offset`; otherwise they contain the origin.
max_norm : float, optional
    If given, features are clipped to this norm, so the class of longer ones depends only on
    their direction. Such a head does not load the weights of one without clipping.
curvature : float, default -1.0
    The curvature of the head's own hyperboloid.)";

void bind_head(nb::module_& m) {
  using st::nn::HyperbolicHead;
  nb::class_<HyperbolicHead, Module>(m, "HyperbolicHead", nb::is_final(), kHeadDoc)
      .def(
          "__init__",
          [](HyperbolicHead* self, std::int64_t dim, std::int64_t classes, std::string name,
             bool bias, std::optional<double> max_norm, double curvature) {
            construct_layer(
                self, dim, classes,
                st::nn::HyperbolicHeadOptions{bias, max_norm, curvature, std::move(name)});
          },
          "input_dim"_a, "classes"_a, "name"_a = "hyperbolic_head", nb::kw_only(), "bias"_a = true,
          "max_norm"_a = nb::none(), "curvature"_a = -1.0)
      .def("curvature", &HyperbolicHead::curvature, "The curvature of the hyperboloid.")
      .def_prop_ro("weight", &HyperbolicHead::weight, "The normals of the hyperplanes, as columns.")
      .def_prop_ro("offset", &HyperbolicHead::offset,
                   "The hyperplanes' distances from the origin times √input_dim, or None.");
}

}  // namespace

std::vector<std::int64_t> sizes_in(const char* op, const char* name, nb::handle given) {
  if (!nb::isinstance<nb::iterable>(given)) return {integer(op, name, given)};
  std::vector<std::int64_t> out;
  for (const nb::handle size : given) out.push_back(integer(op, name, size));
  return out;
}

Pixels pixels_of(const char* op, const char* name, nb::handle given) {
  const std::vector<std::int64_t> sizes = sizes_in(op, name, given);
  if (sizes.empty() || sizes.size() > 2) {
    st::fail(st::Errc::invalid_value, op,
             st::text(name, ": got ", sizes.size(), " numbers, expected one, or (height, width)"));
  }
  return {sizes.front(), sizes.back()};
}

std::optional<ImageShape> image_shape_of(const char* op, nb::handle given) {
  if (given.is_none()) return {};
  const std::vector<std::int64_t> sizes = sizes_in(op, "input_shape", given);
  if (sizes.size() != 2 && sizes.size() != 3) {
    st::fail(st::Errc::invalid_value, op,
             st::text("input_shape: got ", sizes.size(),
                      " numbers, expected (height, width, channels), or (height, width) for one "
                      "channel"));
  }
  return ImageShape{sizes[0], sizes[1], sizes.size() == 3 ? sizes[2] : 1};
}

bool is_same_padding(const char* op, nb::handle padding) {
  return nb::isinstance<nb::str>(padding) &&
         parse_option<bool>(op, "padding", nb::cast<std::string>(padding),
                            {{"valid", false}, {"same", true}});
}

void bind_nn_images(nb::module_& m) {
  bind_convolution(m);
  bind_pools(m);
  bind_whole_images<st::nn::GlobalAvgPool2d>(
      m, "GlobalAvgPool2d", "Each channel's mean over the whole image, of the shape (N, C).");
  bind_whole_images<st::nn::Flatten>(
      m, "Flatten",
      "Returns each sample as one row.\n\n"
      "It orders an image's features by channel, as PyTorch's weights need, whereas "
      "`x.flatten(1)`\n"
      "keeps the order of the memory. Without an `input_shape`, images need four axes.");
  bind_batch_norm(m);
  bind_head(m);
}
