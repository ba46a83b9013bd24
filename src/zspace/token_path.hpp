// Lets a trace pass through embeddings. The points of its path hold fractions between two ids, and
// an embedding returns the same fraction of the way between their vectors. So the gradients reach
// the seed through any slicing of the ids, and each token gets one contribution.
#pragma once

#include <vector>

#include "spiraltorch/tensor/tensor.hpp"
#include "zspace/explained_outputs.hpp"

namespace spiraltorch::zspace {

/// A model whose first call must be with the seed. Later ones take any point between the reference
/// and the seed.
class TokenPath {
 public:
  TokenPath(TensorFunction model, Tensor reference);
  [[nodiscard]] Tensor operator()(const Tensor& x);
  /// Returns whether an embedding has looked up other ids for the reference than for the seed.
  [[nodiscard]] bool has_tokens() const noexcept { return has_tokens_; }

  /// Returns `look_up(ids)`, or inside such a model what lies between the two ends' results.
  [[nodiscard]] static Tensor embedded(const Tensor& ids, const TensorFunction& look_up);

 private:
  class Call;

  TensorFunction model_;
  Tensor reference_;
  int calls_ = 0;
  bool has_tokens_ = false;
  std::vector<Tensor> of_seed_, of_reference_;  // the ids of each lookup, in the order of the calls
};

}  // namespace spiraltorch::zspace
