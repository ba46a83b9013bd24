#include "spiraltorch/nn/vectors.hpp"

#include <utility>

#include "base/type.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/recorded_module.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

template <class... Layers>
bool is_one_of(nn::Module& layer) {
  return (... || (find_type<Layers>(&layer) != nullptr));
}

}  // namespace

TakesVectors::~TakesVectors() = default;

Tensor forward_of(nn::Module& layer, const Tensor& input) {
  if (ndim_of(input) == 2 || is_one_of<nn::Sequential, nn::RecordedModule>(layer) ||
      dynamic_cast<TakesVectors*>(&layer) != nullptr) {
    return layer.forward(input);
  }
  if (is_one_of<nn::Embedding, nn::PoincareEmbedding>(layer)) {
    Tensor rows = layer.forward(as_samples(input));
    return with_ndim(std::move(rows), ndim_of(input) == 0 ? kFlatColumn : 2);
  }

  // The row of a `Packed` is a sequence, which has a row for each token, however short it is.
  Tensor out = layer.forward(as_rows(input));
  if (out.rows() != 1 || is_one_of<nn::Packed>(layer)) return out;
  const bool is_number = ndim_of(input) == 0 && out.cols() == 1;
  return with_ndim(std::move(out), is_number ? 0 : kFlatColumn);
}

}  // namespace spiraltorch::detail
