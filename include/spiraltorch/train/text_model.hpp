// Predictions from texts, by the encoder that a model was trained with.
#pragma once

#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/prediction.hpp"

namespace spiraltorch {

/// Encodes texts as the rows of a module's input. Training on a loader from `from_text` stores the
/// loader's `NgramEncoder` or `LanguageWaveEncoder` in the module's metadata "text_encoding", which
/// is saved with the module. For a container, the first layer's encoder is also accepted. Throws
/// `Unsupported` if there is no encoder.
[[nodiscard]] SPIRALTORCH_API Tensor encode_texts(const nn::Module& module,
                                                  List<std::string> texts);

/// Predicts for the rows that `encode_texts` gives.
///
/// @code
///   predict_texts(nn::open("topics.safetensors"), {"green tea", "claw hammer"}).classes();
/// @endcode
[[nodiscard]] SPIRALTORCH_API Prediction predict_texts(const nn::ModulePtr& module,
                                                       List<std::string> texts);

}  // namespace spiraltorch
