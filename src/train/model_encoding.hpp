// Re-encodes later tables and texts with the encoding that a module was trained with.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// Returns the batches in the module's encoding. Throws if that is impossible.
[[nodiscard]] EpochSource to_evaluate(std::string_view op, const nn::Module& module,
                                      const EpochSource& batches);
/// Works like `to_evaluate`, but encodes only the inputs.
[[nodiscard]] EpochSource to_predict(std::string_view op, const nn::Module& module,
                                     const EpochSource& batches);

/// Returns the batches in the module's encoding, if they continue its task. Otherwise, or if
/// `is_new_encoding`, it stores their own encoding in the module and returns them as they are.
[[nodiscard]] EpochSource to_train(std::string_view op, nn::Module& module,
                                   const EpochSource& batches, bool is_new_encoding);

}  // namespace spiraltorch::train
