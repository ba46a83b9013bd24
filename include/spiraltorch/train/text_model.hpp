// Predictions from texts, by the encoder that a model was trained with.
#pragma once

#include <string>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/epoch_source.hpp"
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

namespace spiraltorch::detail {

/// Returns whether a module, or the first layer of a container, stores the encoding of a table.
/// `has_text_encoding` checks for an encoding of texts.
[[nodiscard]] SPIRALTORCH_API bool has_table_encoding(const nn::Module& module);
[[nodiscard]] SPIRALTORCH_API bool has_text_encoding(const nn::Module& module);

/// Splits rows that the library has encoded into batches for `predict`, which then skips its check
/// for raw, unencoded numbers.
[[nodiscard]] SPIRALTORCH_API EpochSource batches_to_predict(const nn::ModulePtr& module,
                                                             const Tensor& rows);
/// Predicts for rows that the library has encoded.
[[nodiscard]] SPIRALTORCH_API Prediction predict_encoded(const nn::Module& module,
                                                         const Tensor& rows);

}  // namespace spiraltorch::detail
