#include "nn/sequence_settings.hpp"

namespace spiraltorch::nn {
namespace {

template <class Layer>
Layer stored_recurrent_layer(const LayerArguments& a) {
  return {a.integer("input_size"),
          a.integer("hidden_size"),
          {.num_layers = a.integer("num_layers"),
           .bias = a.flag("bias"),
           .batch_first = a.flag("batch_first"),
           .dropout = a.number("dropout"),
           .bidirectional = a.flag("bidirectional")}};
}

}  // namespace

LayerSettings SequenceSettings::settings(const Conv1d& layer) {
  const Conv1dOptions& o = layer.options();
  return {.uncompared = {{"in_channels", layer.in_channels()},
                         {"out_channels", layer.out_channels()},
                         {"bias", o.bias}},
          .compared = {{"kernel_size", layer.kernel_size()},
                       {"stride", o.stride},
                       {"padding", o.same_padding ? Json("same") : Json(o.padding)},
                       {"dilation", o.dilation},
                       {"groups", o.groups}}};
}

Conv1d SequenceSettings::make(Tag<Conv1d> /*tag*/, const LayerArguments& a) {
  const bool is_same = a.settings->at("padding") == "same";
  return {a.integer("in_channels"),
          a.integer("out_channels"),
          a.integer("kernel_size"),
          {.stride = a.integer("stride"),
           .padding = is_same ? 0 : a.integer("padding"),
           .same_padding = is_same,
           .dilation = a.integer("dilation"),
           .groups = a.integer("groups"),
           .bias = a.flag("bias")}};
}

LayerSettings SequenceSettings::settings(const RecurrentLayer& layer) {
  const RecurrentOptions& o = layer.options();
  return {.uncompared = {{"input_size", layer.input_size()},
                         {"hidden_size", layer.hidden_size()},
                         {"bias", o.bias},
                         {"batch_first", o.batch_first},
                         {"dropout", o.dropout}},
          .compared = {{"num_layers", o.num_layers}, {"bidirectional", o.bidirectional}}};
}

GRU SequenceSettings::make(Tag<GRU> /*tag*/, const LayerArguments& a) {
  return stored_recurrent_layer<GRU>(a);
}

LSTM SequenceSettings::make(Tag<LSTM> /*tag*/, const LayerArguments& a) {
  return stored_recurrent_layer<LSTM>(a);
}

}  // namespace spiraltorch::nn
