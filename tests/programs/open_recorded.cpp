// Opens the model PATH, and calls it with the tensors of PATH.inputs, which are named by their
// position and class. It writes PATH.outputs, and a copy of the model as PATH.copy.
#include <map>
#include <spiraltorch/nn/open.hpp>
#include <spiraltorch/nn/recorded_module.hpp>
#include <spiraltorch/ops/compare.hpp>
#include <spiraltorch/ops/indices.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/files.hpp>
#include <string>
#include <vector>

namespace st = spiraltorch;
namespace nn = st::nn;

namespace {

st::SparseMatrix sparse_of(const st::Tensor& dense) {
  std::vector<std::int64_t> rows, cols;
  std::vector<float> values;
  for (std::int64_t i = 0; i < dense.size(); ++i) {
    if (dense.span()[i] == 0) continue;
    rows.push_back(i / dense.cols());
    cols.push_back(i % dense.cols());
    values.push_back(dense.span()[i]);
  }
  const st::Tensor column(std::ssize(values), 1, std::span<const float>(values));
  return st::SparseMatrix::from_coo(rows, cols, column, dense.shape());
}

nn::AnyTensor input_of(const std::string& name, const st::Tensor& x) {
  if (name.ends_with(" IndexTensor")) return st::ops::to_indices(x);
  if (name.ends_with(" Mask")) return x > 0.0;
  if (name.ends_with(" SparseMatrix")) return sparse_of(x);
  return x;
}

st::Tensor dense_of(const nn::AnyTensor& x) {
  if (const auto* indices = std::get_if<st::IndexTensor>(&x)) return st::ops::to_tensor(*indices);
  if (const auto* mask = std::get_if<st::Mask>(&x)) return mask->to_tensor();
  if (const auto* sparse = std::get_if<st::SparseMatrix>(&x)) return sparse->to_dense();
  return std::get<st::Tensor>(x);
}

}  // namespace

int main(int /*count*/, char** arguments) {
  const std::string path = arguments[1];
  std::vector<nn::AnyTensor> inputs;
  for (const auto& [name, x] : st::load_safetensors(path + ".inputs")) {
    inputs.push_back(input_of(name, x));
  }

  const st::NoGrad guard;
  const nn::ModulePtr model = nn::open(path);
  std::map<std::string, st::Tensor> outputs;
  for (const nn::AnyTensor& output : nn::call(model, inputs)) {
    outputs.emplace(std::to_string(outputs.size()), dense_of(output));
  }
  st::save_safetensors(outputs, path + ".outputs");
  nn::deep_copy(model)->save(path + ".copy");
}
