// The arguments of the kernels that compute one step of a GRU or an LSTM.
#pragma once

#include <cstdint>
#include <tuple>

#include "runtime/calls/call.hpp"

namespace spiraltorch {

/// `recurrent_cell` and `recurrent_cell_grad`
struct CellCall {
  bool is_lstm = false;
  std::int64_t shift = 0;  ///< the distance of a step's rows from those of the first step

  /// These count blocks of the hidden width.
  [[nodiscard]] std::int64_t gates() const { return is_lstm ? 4 : 3; }
  [[nodiscard]] std::int64_t states() const { return is_lstm ? 2 : 1; }
  [[nodiscard]] std::int64_t saved() const { return is_lstm ? 6 : 5; }
  auto fields() { return std::tie(is_lstm, shift); }
};

}  // namespace spiraltorch
