// Opens the models that tests/python/nn/test_nn_open.py has saved. For each stem among its
// arguments, it reads STEM.model and STEM.input, and writes STEM.output and STEM.copy.
#include <span>
#include <spiraltorch/nn/graph.hpp>
#include <spiraltorch/nn/module_list.hpp>
#include <spiraltorch/nn/open.hpp>
#include <spiraltorch/nn/sequence.hpp>
#include <string>

namespace st = spiraltorch;
namespace nn = st::nn;

namespace {

st::Tensor output_of(nn::Module& model, const st::Tensor& x) {
  if (auto* graph = dynamic_cast<nn::GraphLayer*>(&model)) {
    const st::IndexTensor edges(2, 2, {0, 1, 1, 2});
    return (*graph)(x, st::SparseMatrix::from_edges(edges, x.rows(), {.self_loops = true}));
  }
  if (const auto* list = dynamic_cast<nn::ModuleList*>(&model)) {
    st::Tensor y = x;
    for (const nn::ModulePtr& layer : *list) y = output_of(*layer, y);
    return y;
  }
  auto* of_sequences = dynamic_cast<nn::SequenceModule*>(&model);
  if (of_sequences != nullptr && x.ndim() == 2) {
    return (*of_sequences)(x, st::Sequences::uniform(x.rows(), 3));
  }
  return model(x);
}

}  // namespace

int main(int count, char** arguments) {
  for (const std::string stem : std::span(arguments + 1, arguments + count)) {
    const nn::ModulePtr model = nn::open(stem + ".model");
    output_of(*model, st::Tensor::load(stem + ".input")).detach().save(stem + ".output");
    nn::deep_copy(model)->save(stem + ".copy");
  }
}
