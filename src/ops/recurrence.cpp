// The sequences are sorted by falling length, so those that still have a token are the first rows
// of the state. A step is one matrix product and one kernel, and so is its gradient.
#include "ops/recurrence.hpp"

#include <algorithm>
#include <functional>
#include <numeric>
#include <span>
#include <utility>

#include "ops/cached_uploads.hpp"
#include "ops/launch.hpp"
#include "runtime/calls/matmul.hpp"
#include "runtime/calls/recurrent.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/region.hpp"
#include "tensor/operand_devices.hpp"

namespace spiraltorch::ops {
namespace {

struct CellSteps {
  bool is_lstm, is_reversed;
  IndexTensor first_rows;            // of each sequence's first step
  std::vector<std::int64_t> counts;  // of the sequences in each step

  [[nodiscard]] CellCall call(std::size_t step) const {
    return {is_lstm, (is_reversed ? -1 : 1) * static_cast<std::int64_t>(step)};
  }
};

KernelOperand top_rows(const Tensor& x, std::int64_t count) {
  return operand(*x.buffer(), {count, x.cols()});
}

detail::Region row_range(const Tensor& x, std::int64_t first, std::int64_t count) {
  return detail::Region::of(x.sizes()).narrowed(0, first, count);
}

// The inputs are the terms of the input, the weight, the state and the bias.
Gradients recurrence_gradients(const BackwardContext& c, const CellSteps& steps) {
  const Tensor &weight = c.saved[0], &saved = c.saved[1], &earlier = c.saved[2];
  const DeviceId device = weight.device();
  const auto gates = [&](std::int64_t rows) { return Tensor::empty(rows, weight.cols(), device); };

  // Go back through the steps. Both terms of an LSTM's gate have the same gradient.
  const Tensor by_state = detail::copy_of_region(
      c.gradient, row_range(c.gradient, 0, c.gradient.rows() - saved.rows()));
  const Tensor of_step = gates(steps.counts.front()), by_input = gates(saved.rows());
  const Tensor by_hidden = steps.is_lstm ? by_input : gates(saved.rows());
  const Tensor turned =
      run_new(OpId::transpose, {weight.cols(), weight.rows()}, device, {operand_of(weight)});
  for (std::size_t step = steps.counts.size(); step-- > 0;) {
    const KernelOperand own = top_rows(of_step, steps.counts[step]);
    const std::array in{operand_of(saved), operand_of(c.gradient), steps.first_rows.operand()};
    const std::array out{operand_of(by_state), own, operand_of(by_input), operand_of(by_hidden)};
    launch(OpId::recurrent_cell_grad, in, std::span(out).first(steps.is_lstm ? 3 : 4),
           steps.call(step));
    run(OpId::matmul, {own, operand_of(turned)}, top_rows(by_state, own.rows),
        MatmulCall{.accumulate = true});
  }

  // The parameters' gradients are sums over all tokens at once.
  Gradients out(c.needed.size());
  if (c.needed[0]) out[0] = by_input;
  if (c.needed[1]) {
    out[1] = run_new(OpId::matmul, weight.shape(), device,
                     {operand_of(earlier), operand_of(by_hidden)}, MatmulCall{.trans_a = true});
  }
  if (c.needed[2]) out[2] = by_state;
  if (c.needed.size() > 3 && c.needed[3]) out[3] = sum_to_shape(by_hidden, {1, weight.cols()});
  return out;
}

// Returns the last state with the tokens' outputs below it.
Tensor sorted_recurrence(const std::vector<Tensor>& inputs, const CellSteps& steps) {
  const Tensor &of_input = inputs[0], &weight = inputs[1], &state = inputs[2];
  const DeviceId device = weight.device();
  const std::int64_t tokens = of_input.rows(), width = weight.rows();
  const Tensor result = Tensor::empty(state.rows() + tokens, width, device);
  detail::copy_region(state, detail::Region::of(state.sizes()), result,
                      row_range(result, 0, state.rows()));

  // The backward pass needs the gates' values, and the hidden state before each token.
  std::vector<Tensor> saved{weight};
  std::vector out{operand_of(result)};
  if (is_recorded({&of_input, &weight, &state, &inputs.back()})) {
    for (const std::int64_t cols : {steps.call(0).saved() * width, width}) {
      out.push_back(operand_of(saved.emplace_back(Tensor::empty(tokens, cols, device))));
    }
  }

  const Tensor of_hidden = Tensor::empty(steps.counts.front(), weight.cols(), device);
  for (std::size_t step = 0; step < steps.counts.size(); ++step) {
    const KernelOperand own = top_rows(of_hidden, steps.counts[step]);
    const std::array factors{top_rows(result, own.rows), operand_of(weight),
                             operand_of(inputs.back())};
    launch(OpId::linear, std::span(factors).first(inputs.size() - 1), std::array{own},
           LinearCall{});
    launch(OpId::recurrent_cell, std::array{operand_of(of_input), own, steps.first_rows.operand()},
           out, steps.call(step));
  }
  return record(result, steps.is_lstm ? "lstm" : "gru", inputs, saved,
                [own = steps](const BackwardContext& c) { return recurrence_gradients(c, own); });
}

// Puts the rows of each kind of state into an order of the sequences.
Tensor reordered_state(const Tensor& state, const std::vector<std::int64_t>& order) {
  if (std::ranges::is_sorted(order)) return state;
  std::vector<std::int64_t> rows;
  for (std::int64_t first = 0; first < state.rows(); first += std::ssize(order)) {
    for (const std::int64_t sequence : order) rows.push_back(first + sequence);
  }
  return index_select(state, detail::constant_indices(rows, state.device()));
}

}  // namespace

RecurrenceResult recurrence(const Recurrence& job, const Sequences& sequences) {
  std::vector<Tensor> inputs = detail::on_one_device(
      "recurrence",
      {&job.of_input, &job.weight, &job.state, job.bias.defined() ? &job.bias : nullptr});

  // Sort the sequences, and count those of each step.
  const std::vector<std::int64_t> lengths = sequences.lengths();
  std::vector<std::int64_t> order(lengths.size()), places(lengths.size()), first_rows;
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater(),
                           [&](std::int64_t i) { return lengths[static_cast<std::size_t>(i)]; });
  std::vector<std::int64_t> counts(static_cast<std::size_t>(sequences.longest()));
  for (const std::int64_t sequence : order) {
    const auto i = static_cast<std::size_t>(sequence);
    places[i] = std::ssize(first_rows);
    first_rows.push_back(sequences.offsets()[i] + (job.is_reversed ? lengths[i] - 1 : 0));
    for (std::int64_t& count : std::span(counts).first(static_cast<std::size_t>(lengths[i]))) {
      ++count;
    }
  }

  inputs[2] = reordered_state(inputs[2], order);
  const Tensor all = sorted_recurrence(
      inputs, {job.is_lstm, job.is_reversed,
               detail::constant_indices(first_rows, inputs[1].device()), std::move(counts)});
  const std::int64_t states = job.state.rows();
  return {detail::selected(all, row_range(all, states, all.rows() - states)),
          reordered_state(detail::selected(all, row_range(all, 0, states)), places)};
}

}  // namespace spiraltorch::ops
