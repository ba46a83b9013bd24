// Times the layers for images from C++: bench_images [threads]. It prints the median milliseconds
// of a forward and a backward pass, for the cases of bench/native/bench_images_and_texts.py.
#include <cstdio>
#include <spiraltorch/nn/batch_norm.hpp>
#include <spiraltorch/runtime/parallel.hpp>
#include <string>

#include "timing.hpp"

namespace st = spiraltorch;
namespace nn = st::nn;

namespace {

template <class Layer>
void print_time(Layer layer, std::int64_t count, const nn::ImageShape& shape) {
  const st::Tensor x = st::Tensor::randn(count, shape.size())
                           .reshape({count, shape.height, shape.width, shape.channels});
  const st::Sizes result = layer(x).sizes();
  const st::Tensor gradient = st::Tensor::randn(1, result.numel()).reshape(result);
  const double time = median_seconds([&] {
    layer.zero_grad();
    (void)layer.backward(x, gradient);
  });
  std::printf("| %s | %d | %.3g |\n", layer.repr().c_str(), static_cast<int>(count), 1e3 * time);
}

}  // namespace

int main(int argc, char** argv) try {
  st::set_thread_count(argc > 1 ? std::stoi(argv[1]) : 1);
  std::printf("| layer | images | ms |\n|---|--:|--:|\n");
  print_time(nn::Conv2d(4, 8, 3, {.padding = 1}), 8, {8, 8, 4});
  print_time(nn::Conv2d(3, 64, 7, {.stride = 2, .padding = 3}), 8, {112, 112, 3});
  print_time(nn::Conv2d(24, 40, 5, {.padding = 2}), 16, {20, 20, 24});
  print_time(nn::Conv2d(64, 128, 3, {.stride = 2, .padding = 1}), 16, {28, 28, 64});
  print_time(nn::Conv2d(256, 64, 1), 16, {14, 14, 256});
  print_time(nn::Conv2d(256, 256, 3, {.padding = 1}), 16, {7, 7, 256});
  print_time(nn::Conv2d(256, 256, 3, {.padding = 1}), 64, {2, 2, 256});
  print_time(nn::Conv2d(96, 96, 3, {.padding = 1, .groups = 96}), 16, {14, 14, 96});
  print_time(nn::MaxPool2d(2), 8, {8, 8, 4});
  print_time(nn::MaxPool2d(3, {.stride = 2, .padding = 1}), 16, {56, 56, 64});
  print_time(nn::AvgPool2d(2), 16, {28, 28, 128});
  print_time(nn::GlobalAvgPool2d(), 32, {7, 7, 512});
  print_time(nn::BatchNorm(4), 8, {8, 8, 4});
  print_time(nn::BatchNorm(64), 32, {28, 28, 64});
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
