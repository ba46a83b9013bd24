// What the outputs of a classifier are.
#pragma once

#include <cstdint>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

namespace nn {
class Module;
}  // namespace nn

/// How a module's outputs are to be read.
enum class Scores : std::uint8_t {
  logits,  ///< of classes that exclude each other, whose probabilities are their softmax
  probabilities,
  log_probabilities,
  independent_logits,  ///< of labels, each of which has its own sigmoid as its probability
  /// Read as logits. Where that matters, outputs that could be probabilities are refused.
  unstated,
};

/// Returns the kind of a name such as "logits". Throws `InvalidArgument` for an unknown one.
[[nodiscard]] SPIRALTORCH_API Scores scores_named(std::string_view name);

/// Returns what a module's outputs are. A last layer `Sigmoid`, `Softmax` or `LogSoftmax` decides.
/// Otherwise the metadata "scores" does, which a trainer sets from its loss. Without that, a last
/// linear layer gives logits, and any other module's outputs are `unstated`.
[[nodiscard]] SPIRALTORCH_API Scores scores_of(const nn::Module& module);

}  // namespace spiraltorch
