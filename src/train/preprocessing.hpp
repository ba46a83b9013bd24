// The encodings of tables and texts that a model carries in its metadata.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>

#include "base/type.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/train/epoch_source.hpp"

namespace spiraltorch::train {

/// Works like `find_type` for a final class, at a tenth of the cost, which matters for one-row
/// predictions.
template <class Layer>
[[nodiscard]] const Layer* as_layer(const nn::Module& module) noexcept {
  static_assert(std::is_final_v<Layer>);
  const bool is_one = has_type(module) && typeid(module) == typeid(Layer);
  return is_one ? static_cast<const Layer*>(&module) : nullptr;
}

/// Returns the metadata of the module, or else of the layer that gets a container's input; null if
/// there is none.
[[nodiscard]] const std::string* input_metadata(const nn::Module& module, const std::string& key);

/// Stores the encoder of a loader of `from_text` in the module. Warns if it replaces another one.
void describe_text(nn::Module& module, const EpochSource& batches);

/// Warns if the loader encodes texts differently than the loader that the module was trained on.
void warn_of_other_text_encoding(std::string_view op, const nn::Module& module,
                                 const EpochSource& batches);

/// Warns if the module expects standardised numbers, and the rows are clearly unscaled.
void warn_of_raw_numbers(const nn::Module& module, const Tensor& rows);

}  // namespace spiraltorch::train
