// A stranger's program: it ends well, by whichever way the library came to it.
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>

int main() {
  const auto [values, positions] = spiraltorch::topk({1, 3, {1, 3, 2}}, 2).pair();
  std::cout << "SpiralTorch " << spiraltorch::version() << ": " << values << '\n';
  return values.at(0, 1) == 2 && positions.at(0, 0) == 1 ? 0 : 1;
}
