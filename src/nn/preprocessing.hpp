// Finding, copying and replacing the preprocessing of a module.
#pragma once

#include "base/preprocessing.hpp"
#include "spiraltorch/nn/detail.hpp"

namespace spiraltorch::detail {

struct PreprocessingAccess {
  /// Returns the preprocessing in the module's own metadata.
  [[nodiscard]] static const Preprocessing& of(const nn::Module& module) noexcept;
  /// Replaces it, also in the metadata. Earlier calls on other rows no longer count as training.
  static void set(nn::Module& module, Preprocessing value);
  /// Ends the conversion of a later table's rows once a loop has trained the module on rows that
  /// lack its encoding. Arrays of such rows then give the same outputs as the rows themselves.
  /// `owner` is the module or its first layer.
  static void watch_training(nn::Module& module, nn::Module& owner, bool has_other_rows);
};

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

using detail::Preprocessing;
using detail::PreprocessingAccess;

/// Returns the preprocessing of a module's input. It is the module's own if that has an encoding,
/// and otherwise that of the layer which gets a container's input.
[[nodiscard]] const Preprocessing& input_preprocessing(const Module& module);

/// Replaces the encodings of a module's input, if both it and `source` have any and they differ.
/// The module then converts rows of its former table. If they agree, it converts what `source`
/// does.
void replace_encodings(Module& module, const Preprocessing& source);

/// Returns whether a call of the module neither converts these rows nor takes note of them.
[[nodiscard]] bool takes_as_given(const Module& module, const Tensor& rows);

}  // namespace spiraltorch::nn
