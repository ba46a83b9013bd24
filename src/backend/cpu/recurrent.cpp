// One step of a GRU or an LSTM, for all sequences that still have a token.
#include "backend/cpu/simd/recurrent.hpp"

#include <algorithm>

#include "backend/cpu/cpu.hpp"
#include "base/subnormals.hpp"
#include "runtime/calls/recurrent.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {
namespace {

float* row_of(const KernelOperand& x, std::int64_t i) { return data<float>(x) + i * x.cols; }

// Calls body(sequence, row of its token) for the sequences that have a row in `gates`.
template <class Body>
void for_step_tokens(const KernelArgs& args, const KernelOperand& gates, const Body& body) {
  const auto* first_rows = data<const std::int32_t>(args.in[2]);
  const std::int64_t shift = read_call<CellCall>(args).shift;
  parallel_for(gates.rows, kParallelGrain / gates.cols + 1, [&](auto begin, auto end) {
    const SubnormalScope flush(subnormal_mode_of_products());
    for (std::int64_t i = begin; i < end; ++i) body(i, first_rows[i] + shift);
  });
}

void recurrent_cell(const KernelArgs& args) {
  const auto call = read_call<CellCall>(args);
  const KernelOperand& result = args.out[0];
  const std::int64_t count = args.in[2].cols, width = result.cols;
  const bool saves = args.out.size() > 1;
  const auto step = call.is_lstm ? recurrent_table().lstm : recurrent_table().gru;
  for_step_tokens(args, args.in[1], [&](std::int64_t i, std::int64_t token) {
    if (saves) std::copy_n(row_of(result, i), width, row_of(args.out[2], token));
    step({width, row_of(args.in[0], token), row_of(args.in[1], i), row_of(result, i),
          call.is_lstm ? row_of(result, count + i) : nullptr,
          row_of(result, call.states() * count + token),
          saves ? row_of(args.out[1], token) : nullptr});
  });
}

void recurrent_cell_grad(const KernelArgs& args) {
  const auto call = read_call<CellCall>(args);
  const KernelOperand &by_state = args.out[0], &of_step = args.out[1];
  const std::int64_t count = args.in[2].cols;
  const auto step = call.is_lstm ? recurrent_table().lstm_grad : recurrent_table().gru_grad;
  for_step_tokens(args, of_step, [&](std::int64_t i, std::int64_t token) {
    step({by_state.cols, row_of(args.in[0], token),
          row_of(args.in[1], call.states() * count + token), row_of(by_state, i),
          call.is_lstm ? row_of(by_state, count + i) : nullptr, row_of(args.out[2], token),
          row_of(of_step, i)});
    std::copy_n(row_of(of_step, i), of_step.cols, row_of(args.out.back(), token));
  });
}

}  // namespace

void register_recurrent(KernelTable& table) {
  set_kernel(table, OpId::recurrent_cell, recurrent_cell);
  set_kernel(table, OpId::recurrent_cell_grad, recurrent_cell_grad);
}

}  // namespace spiraltorch::cpu
