// What surrounds the calls: memory of one's own, errors, warnings, devices, files.
//
// Expected output:
//   Tensor([[10, 1, 1], [1, 1, 6]]), the last sample is 6
//   [matmul] cannot multiply (2, 3) by (2, 3): a has 3 columns, b has 2 rows
//   shape_mismatch
//   heard:
//   cpu
//   Tensor([[10, 2, 3], [4, 5, 6]])
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>
#include <sstream>

namespace st = spiraltorch;

void memory() {
  const auto samples = std::make_shared<std::vector<float>>(6, 1.0F);
  st::Tensor x = st::Tensor::adopt(samples->data(), 2, 3, samples);  // no copy: x keeps them alive
  samples->front() = 10;
  x.writable_span().back() = 6;
  std::cout << x << ", the last sample is " << samples->back() << '\n';
}

void errors() {
  const st::Tensor x(2, 3);
  try {
    (void)x.matmul(x);
  } catch (const st::InvalidArgument& error) {
    std::cout << error.what() << '\n' << error.code() << '\n';
  }
}

void warnings() {
  const st::WarningScope scope(
      [](std::string_view text) { std::cout << "heard: " << text << '\n'; });
  const st::SpiralSession session({.device = "cuda"});  // absent: the CPU, with a warning
  const st::DeviceScope here = session.enter();
  std::cout << st::Tensor(1, 1).device() << '\n';
}

void files() {
  std::stringstream memory;  // or a path
  st::Tensor(2, 3, {10, 2, 3, 4, 5, 6}).save(memory);
  std::cout << st::Tensor::load(memory) << '\n';
}

int main() {
  memory();
  errors();
  warnings();
  files();
}
