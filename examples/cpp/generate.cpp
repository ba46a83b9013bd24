// Opens a language model that Python or C++ saved, and prints the token ids that follow a prompt:
// generate MODEL COUNT ID...
//
// Expected output for the counting model of docs/generation.md, with 4 6 7:
//   8 9 0 1
#include <cstdint>
#include <iostream>
#include <memory>
#include <spiraltorch/spiraltorch.hpp>
#include <string>
#include <vector>

namespace st = spiraltorch;
namespace nn = st::nn;

int main(int count, char** arguments) try {
  if (count < 4) {
    std::cerr << "usage: generate MODEL COUNT ID...\n";
    return 2;
  }
  std::vector<std::int64_t> prompt;
  for (int i = 3; i < count; ++i) prompt.push_back(std::stoll(arguments[i]));

  // `Packed` takes a sequence as a row. Other models, of any release, take a column and its length.
  const nn::ModulePtr model = nn::open(arguments[1]);
  const bool is_packed = std::dynamic_pointer_cast<nn::Packed>(model) != nullptr;
  const st::Tensor column(std::ssize(prompt), 1, prompt);

  st::KVCache cache;
  st::Tensor input = is_packed ? column.transpose() : column;
  for (int left = std::stoi(arguments[2]); left > 0; --left) {
    const st::Tensor logits = cache.forward(model, input, st::Sequences{input.rows()});
    const st::IndexTensor next = st::ops::sample_logits(logits.row(-1), {.temperature = 0});
    std::cout << next.item() << (left > 1 ? ' ' : '\n') << std::flush;
    input = st::ops::to_tensor(next);
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
