// Finding, copying and replacing the preprocessing of a module.
#pragma once

#include "base/preprocessing.hpp"
#include "spiraltorch/nn/detail.hpp"

namespace spiraltorch::detail {

struct PreprocessingAccess {
  /// Returns the preprocessing in the module's own metadata.
  [[nodiscard]] static const Preprocessing& of(const nn::Module& module) noexcept;
  /// Replaces it, also in the metadata.
  static void set(nn::Module& module, Preprocessing value);
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

using detail::Preprocessing;
using detail::PreprocessingAccess;

/// Returns the preprocessing of a module's input. It is the module's own if that has an encoding,
/// and otherwise that of the layer which gets a container's input.
[[nodiscard]] const Preprocessing& input_preprocessing(const Module& module);

/// Replaces the encodings of a module's input, if both it and `source` have any and they differ.
void replace_encodings(Module& module, const Preprocessing& source);

/// Returns whether a call of the module accepts the encoding of these rows.
[[nodiscard]] bool takes_as_given(const Module& module, const Tensor& rows);

}  // namespace spiraltorch::nn
