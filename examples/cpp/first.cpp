// The first program: print, write an element, a gradient.
//
// Expected output:
//   Tensor([[1, 2], [3, 4]])
//   Tensor([[2, 2], [1, 1]])
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>

int main() {
  spiraltorch::Tensor x(2, 2, {1, 2, 3, 0});
  x.set(1, 1, 4);
  std::cout << x << '\n';

  x.requires_grad_();
  const spiraltorch::Tensor weights(2, 1, {2, 1});
  (weights * x).sum().backward();
  std::cout << *x.grad() << '\n';
}
