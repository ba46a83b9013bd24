// The stored settings of `Conv1d` and the recurrent layers, for the table of built-in layers.
#pragma once

#include <type_traits>

#include "nn/layer_settings.hpp"
#include "spiraltorch/nn/conv1d.hpp"
#include "spiraltorch/nn/recurrent.hpp"

namespace spiraltorch::nn {

struct SequenceSettings {
  template <class Layer>
  using Tag = std::type_identity<Layer>;

  static LayerSettings settings(const Conv1d& layer);
  static LayerSettings settings(const RecurrentLayer& layer);

  static Conv1d make(Tag<Conv1d> tag, const LayerArguments& a);
  static GRU make(Tag<GRU> tag, const LayerArguments& a);
  static LSTM make(Tag<LSTM> tag, const LayerArguments& a);
};

}  // namespace spiraltorch::nn
