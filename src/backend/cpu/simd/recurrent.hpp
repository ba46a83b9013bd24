// The gates of a GRU and of an LSTM for one token, in one version per instruction set.
#pragma once

#include <cstdint>

namespace spiraltorch::cpu {

/// A token's rows. Those of the gates and of the saved values have blocks of `width` columns.
struct CellRows {
  std::int64_t width;
  const float* of_input;   ///< the input's terms of the gates
  const float* of_hidden;  ///< the hidden state's terms
  float* hidden;
  float* cell;
  float* output;
  float* saved;  ///< null without gradients
};

/// The gradients of these rows. Those of the states are replaced by the previous step's.
struct CellGradients {
  std::int64_t width;
  const float* saved;
  const float* output;
  float* hidden;
  float* cell;
  float* of_input;
  float* of_hidden;
};

struct RecurrentTable {
  void (*gru)(const CellRows& rows);
  void (*lstm)(const CellRows& rows);
  void (*gru_grad)(const CellGradients& rows);
  void (*lstm_grad)(const CellGradients& rows);
};

[[nodiscard]] const RecurrentTable& recurrent_table();

}  // namespace spiraltorch::cpu
