#include <string>

#include "base/type.hpp"
#include "nn/curvatures.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/loss.hpp"

namespace spiraltorch::nn {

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
  return {};
}

}  // namespace spiraltorch::nn
