#include "nn/doubtful.hpp"

#include <algorithm>
#include <string>

#include "base/type.hpp"
#include "nn/curvatures.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"

namespace spiraltorch::nn {
namespace {

// Whether the module certainly contains a sequence layer that gets no lengths. User-defined modules
// are not searched, since they may supply lengths.
bool lacks_lengths(const Module& module) {
  if (find_type<const SequenceModule>(&module) != nullptr) return true;
  if (find_type<const Sequential>(&module) == nullptr &&
      find_type<const Residual>(&module) == nullptr) {
    return false;
  }
  const auto parts = module.children();
  return std::any_of(parts.begin(), parts.end(), [](const auto& m) { return lacks_lengths(*m); });
}

}  // namespace

std::string doubtful(const Module& module, const Loss& loss) {
  const Module& last = layer_at_end(module, true);
  if (find_type<const Softmax>(&last) != nullptr &&
      find_type<const CrossEntropy>(&loss) != nullptr) {
    return "CrossEntropy applies softmax itself, and the module ends with Softmax: training hardly "
           "gets anywhere. Leave that layer out";
  }
  if (find_type<const Sigmoid>(&last) != nullptr &&
      find_type<const BinaryCrossEntropy>(&loss) != nullptr) {
    return "BinaryCrossEntropy applies sigmoid itself, and the module ends with Sigmoid: training "
           "hardly gets anywhere. Leave that layer out";
  }
  return advice_on_sequences(module);
}

std::string advice_on_sequences(const Module& module) {
  if (!lacks_lengths(module)) return {};
  return "The module's sequence layers treat a whole batch as one sequence. Wrap the module in "
         "Packed to keep the samples apart. If a sample has T rows, one for each token, write "
         "Packed(module, seq_len=T)";
}

}  // namespace spiraltorch::nn
