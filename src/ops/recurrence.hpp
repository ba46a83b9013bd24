// Runs the cell of a GRU or an LSTM along sequences.
#pragma once

#include <cstdint>
#include <vector>

#include "spiraltorch/ops/attention.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::ops {

/// One direction of one layer. The caller has checked all shapes.
struct Recurrence {
  bool is_lstm;
  bool is_reversed;
  Tensor of_input;  ///< the input's terms of the gates, with a row for each token
  Tensor weight;    ///< from the hidden state to the gates
  Tensor bias;      ///< may be undefined
  /// A row for each sequence's hidden state, and then those of an LSTM's cell states.
  Tensor state;
};

struct RecurrenceResult {
  Tensor output;  ///< a row for each token
  Tensor state;   ///< after the last token of each sequence
};

/// Its time is linear in the number of tokens, however unequal the sequences are.
[[nodiscard]] RecurrenceResult recurrence(const Recurrence& job, const Sequences& sequences);

}  // namespace spiraltorch::ops
