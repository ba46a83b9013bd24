#include "spiraltorch/nn/images.hpp"

#include <random>

#include "levels.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "spiraltorch/nn/hyperbolic_head.hpp"
#include "spiraltorch/nn/open.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "support.hpp"

namespace {

using namespace spiraltorch;

// A convolution's result and gradients, by the sums of its definition.
struct DirectConvolution {
  std::vector<double> y, by_x, by_w;

  DirectConvolution(const nn::Conv2d& layer, const Tensor& input, const Tensor& gradient)
      : y(static_cast<std::size_t>(gradient.size())),
        by_x(static_cast<std::size_t>(input.size())),
        by_w(static_cast<std::size_t>(layer.weight().size())) {
    const nn::ImageShape in = layer.input_shape().value(), out = layer.output_shape().value();
    const nn::Conv2dOptions& o = layer.options();
    const std::vector<float> x = input.data(), w = layer.weight().data(), g = gradient.data();
    const std::int64_t inputs = in.channels / o.groups, outputs = out.channels / o.groups;
    for (std::int64_t i = 0; i < gradient.size(); ++i) {
      const std::int64_t channel = i % out.channels, pixel = i % out.size() / out.channels;
      for (std::int64_t k = 0; k < layer.weight().rows(); ++k) {
        const std::int64_t tap = k / inputs, across = layer.kernel_size().width;
        const std::int64_t row = pixel / out.width * o.stride.height +
                                 tap / across * o.dilation.height - o.padding.height;
        const std::int64_t col =
            pixel % out.width * o.stride.width + tap % across * o.dilation.width - o.padding.width;
        if (row < 0 || row >= in.height || col < 0 || col >= in.width) continue;
        const auto at = static_cast<std::size_t>(i / out.size() * in.size() +
                                                 (row * in.width + col) * in.channels +
                                                 channel / outputs * inputs + k % inputs);
        const auto of_w = static_cast<std::size_t>(k * out.channels + channel);
        const auto of_y = static_cast<std::size_t>(i);
        y[of_y] += double{x[at]} * w[of_w];
        by_x[at] += double{g[of_y]} * w[of_w];
        by_w[of_w] += double{g[of_y]} * x[at];
      }
    }
  }
};

void check_equal_sums(const Tensor& got, const std::vector<double>& expected) {
  const Tensor wanted(got.rows(), got.cols(), std::span<const double>(expected));
  CHECK(got.detach().allclose(wanted, 1e-4, 1e-5 * (1 + wanted.abs().max().item())));
}

nn::Conv2d random_convolution(std::mt19937& random) {
  const auto draw = [&](std::int64_t least, std::int64_t most) {
    return least + static_cast<std::int64_t>(random()) % (most - least + 1);
  };
  const auto pixels = [&](std::int64_t least, std::int64_t most) {
    return nn::Pixels{draw(least, most), draw(least, most)};
  };
  const nn::Pixels size = pixels(1, 4);
  nn::Conv2dOptions o{.stride = pixels(1, 3), .padding = pixels(0, 3), .dilation = pixels(1, 2)};
  o.bias = false;
  o.groups = draw(0, 2) == 0 ? draw(2, 20) : 1;
  const std::int64_t in = o.groups * (o.groups > 1 ? draw(2, 4) / 2 : draw(1, 18));
  const std::int64_t out = o.groups * (o.groups > 1 ? draw(2, 4) / 2 : draw(1, 36));
  o.input_shape = nn::ImageShape{size.height * o.dilation.height + draw(0, 20),
                                 size.width * o.dilation.width + draw(0, 20), in};
  return {in, out, size, o};
}

}  // namespace

TEST_CASE("Conv2d: random shapes give the sums of the definition") {
  std::mt19937 random(0);
  for (int trial = 0; trial < 60; ++trial) {
    nn::Conv2d layer = random_convolution(random);
    CAPTURE(layer.repr());
    const Tensor x = Tensor::randn(1 + trial % 3, layer.input_shape().value().size());
    const Tensor g = ops::randn(layer(x).sizes());
    const DirectConvolution expected(layer, x, g);
    each_level([&] {
      layer.zero_grad();
      check_equal_sums(layer(x), expected.y);
      check_equal_sums(layer.backward(x, g), expected.by_x);
      check_equal_sums(layer.weight().grad().value(), expected.by_w);
    });
  }
}

TEST_CASE("image layers: results and gradients do not depend on the number of threads") {
  const auto features = nn::sequential(
      {nn::Conv2d(3, 48, 3, {.padding = 1, .input_shape = nn::ImageShape{24, 24, 3}}),
       nn::BatchNorm(48), nn::Relu(), nn::MaxPool2d(3, {.stride = 2}), nn::Conv2d(48, 80, 3),
       nn::AvgPool2d(2), nn::GlobalAvgPool2d()});
  const auto model = nn::sequential({features, nn::HyperbolicHead(nn::output_dim(*features), 5)});
  const Tensor x = Tensor::randn(24, 24 * 24 * 3), g = Tensor::randn(24, 5);
  const auto gradients = [&](int threads) {
    const ScopedThreadCount count(threads);
    const nn::ModulePtr copy = nn::deep_copy(model);
    std::vector<std::vector<float>> out{copy->backward(x, g).data()};
    for (const nn::Parameter& parameter : copy->parameters()) {
      out.push_back(parameter.grad().value().data());
    }
    return out;
  };
  CHECK(gradients(1) == gradients(3));
}

TEST_CASE("pooling: the first maximum takes the gradient, and a mean shares it") {
  const nn::ImageShape line{1, 4, 1};
  const Tensor x(1, 4, {2, 2, -1, 5}), g = Tensor(1, 2, {10, 20}).reshape({1, 1, 2, 1});
  each_level([&] {
    nn::MaxPool2d most({1, 2}, {.input_shape = line});
    CHECK(most(x).data() == std::vector<float>{2, 5});
    CHECK(most.backward(x, g).data() == std::vector<float>{10, 0, 0, 20});
    nn::AvgPool2d mean({1, 2}, {.input_shape = line});
    CHECK(mean(x).data() == std::vector<float>{2, 2});
    CHECK(mean.backward(x, g).data() == std::vector<float>{5, 5, 10, 10});
  });
}
