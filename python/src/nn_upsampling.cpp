// The layers that make images larger.
#include <spiraltorch/nn/upsampling.hpp>

#include "arrays.hpp"
#include "nn.hpp"
#include "nn_images.hpp"

namespace {

constexpr const char* kUpsampleDoc =
    R"(Resizes images (N, H, W, C) or sequences (B, T, C), with the results of PyTorch's layer.

Parameters
----------
size : int or pair of int, optional
    The height and width of the result.
scale_factor : float or pair of float, optional
    The factor of the height and width. Give either this or `size`.
mode : {'nearest', 'nearest-exact', 'linear', 'bilinear'}, default 'nearest'
    How values are found. 'linear' is for sequences, and 'bilinear' for images.
align_corners : bool, optional
    Whether the linear modes put the centres of the corner pixels onto each other.)";

void bind_upsample(nb::module_& m) {
  using st::nn::Upsample;
  using st::nn::UpsampleOptions;
  const auto construct = [](Upsample* self, GivenPixels size,
                            Given<"float | collections.abc.Sequence[float]"> scale_factor,
                            std::string mode, std::optional<bool> align_corners) {
    UpsampleOptions options{.mode = std::move(mode), .align_corners = align_corners == true};
    if (!size.is_none()) options.size = sizes_in("Upsample", "size", size);
    if (!scale_factor.is_none()) {
      const bool is_list = nb::isinstance<nb::iterable>(scale_factor);
      const nb::tuple factors = is_list ? nb::tuple(scale_factor) : nb::make_tuple(scale_factor);
      for (const nb::handle x : factors) options.scale_factor.push_back(double(nb::float_(x)));
    }
    new (self) Upsample(std::move(options));
  };
  nb::class_<Upsample, st::nn::Module> c(m, "Upsample", nb::is_final(), kUpsampleDoc);
  c.def("__init__", construct, "size"_a.none() = nb::none(), "scale_factor"_a.none() = nb::none(),
        "mode"_a = "nearest", "align_corners"_a = nb::none());
  def_option(c, "mode", &UpsampleOptions::mode, "How values are found.");
  def_option(c, "align_corners", &UpsampleOptions::align_corners, "Whether the corners coincide.");
}

constexpr const char* kTransposeDoc =
    R"(The transpose of a two-dimensional convolution, with the results of PyTorch's.

Images have their channels last: a batch has the shape (N, H, W, C).

Parameters
----------
in_channels, out_channels : int
    The channels of the input and of the result.
kernel_size : int or pair of int
    The height and width of a filter.
stride : int or pair of int, default 1
    The distance in the result between the windows of two pixels.
padding : int or pair of int, default 0
    The pixels that are cut from each side of the result.
output_padding : int or pair of int, default 0
    The pixels that are added at the end, fewer than the stride or the dilation.
groups : int, default 1
    The number of groups of channels that are convolved apart.
bias : bool, default True
    Whether each output channel has a bias.
dilation : int or pair of int, default 1
    The distance between two pixels of a window.
name : str
    The prefix of the parameters' names in `state_dict`.)";

void bind_transposed_convolution(nb::module_& m) {
  using Layer = st::nn::ConvTranspose2d;
  using Options = st::nn::ConvTranspose2dOptions;
  const auto construct = [](Layer* self, std::int64_t in, std::int64_t out, GivenPixels size,
                            GivenPixels stride, GivenPixels padding, GivenPixels output_padding,
                            std::int64_t groups, bool bias, GivenPixels dilation,
                            GivenImageShape shape, std::string name) {
    constexpr const char* kOp = "ConvTranspose2d";
    construct_layer(
        self, in, out, pixels_of(kOp, "kernel_size", size),
        Options{pixels_of(kOp, "stride", stride), pixels_of(kOp, "padding", padding),
                pixels_of(kOp, "output_padding", output_padding), groups, bias,
                pixels_of(kOp, "dilation", dilation), image_shape_of(kOp, shape), std::move(name)});
  };
  auto c = image_layer<Layer>(m, "ConvTranspose2d", kTransposeDoc);
  c.def("__init__", construct, "in_channels"_a, "out_channels"_a, "kernel_size"_a, "stride"_a = 1,
        "padding"_a = 0, "output_padding"_a = 0, "groups"_a = 1, "bias"_a = true, "dilation"_a = 1,
        nb::kw_only(), "input_shape"_a = nb::none(), "name"_a = "conv");
  def_filters(c);
  def_option(c, "padding", &Options::padding, "The pixels that are cut from each side.");
  def_option(c, "output_padding", &Options::output_padding, "The pixels added at the end.");
}

}  // namespace

void bind_nn_upsampling(nb::module_& m) {
  bind_upsample(m);
  bind_transposed_convolution(m);
}
