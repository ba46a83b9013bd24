// Predictions from texts, by the encoder that a model was trained with.
#pragma once

#include <string>
#include <variant>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "spiraltorch/train/prediction.hpp"

namespace spiraltorch {

/// Encodes texts as the rows of a module's input. Training on a loader from `from_text` stores the
/// loader's encoder in the module's metadata "text_encoding", which is saved with the module. For a
/// container, the first layer's encoder is also accepted. With frames, a text has several rows.
/// Throws `Unsupported` if there is no encoder.
[[nodiscard]] SPIRALTORCH_API Tensor encode_texts(const nn::Module& module,
                                                  List<std::string> texts);

/// Predicts for the rows that `encode_texts` gives.
///
/// @code
///   predict_texts(nn::open("topics.safetensors"), {"green tea", "claw hammer"}).classes();
/// @endcode
[[nodiscard]] SPIRALTORCH_API Prediction predict_texts(const nn::ModulePtr& module,
                                                       List<std::string> texts);

namespace detail {
/// Returns what `predict` takes for texts: their rows, or batches of their sequences.
[[nodiscard]] SPIRALTORCH_API std::variant<Tensor, EpochSource> texts_to_predict(
    const nn::Module& module, List<std::string> texts);
}  // namespace detail

}  // namespace spiraltorch
