#include "zspace/tape_rows.hpp"

#include <mutex>
#include <utility>
#include <vector>

#include "base/per_process.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/autograd.hpp"

namespace spiraltorch::detail {

std::shared_ptr<const RowGradient> TapeRows::none(const Hypergrad& tape, DeviceId device) {
  return std::make_shared<const RowGradient>(
      RowGradient{IndexTensor(), Tensor::empty(0, tape.shape_.cols, device)});
}

const Tensor& TapeRows::dense(const Hypergrad& tape) {
  static ForkMutex readers;  // several threads may read one tape
  const NoInterrupt locked;
  const std::lock_guard lock(readers);
  if (tape.rows_ != nullptr) {
    tape.buffer_ = tape.whole();
    tape.rows_.reset();
  }
  tape.is_blank_ = false;
  return tape.buffer_;
}

void TapeRows::accumulate(Hypergrad& tape, std::span<const RowGradient> parts) {
  const NoGrad guard;
  const DeviceId device = parts.front().values.device();
  if (tape.rows_ == nullptr && !tape.is_blank_) {
    return tape.accumulate_wave(dense_gradient(parts, tape.shape_, device));
  }

  std::vector<RowGradient> all(parts.begin(), parts.end());
  if (!tape.is_blank_) {
    all.insert(all.begin(), *tape.rows_);
  }
  RowGradient sum = merged(all);
  if (sum.empty()) {
    return;
  }
  if (ops::first_non_finite(sum.values) >= 0) {  // the error names the row of the table
    tape.topos_.guard_tensor("wave", dense_gradient({&sum, 1}, tape.shape_, device));
  }
  sum.values = tape.topos_.rewrite("gradient", sum.values);

  tape.rows_ = std::make_shared<const RowGradient>(std::move(sum));
  tape.buffer_ = Tensor();
  tape.is_blank_ = false;
  tape.has_home_ = true;
}

void TapeRows::replace(Hypergrad& tape, const RowGradient& gradient) {
  Hypergrad next = tape;
  next.buffer_ = Tensor();
  next.rows_ = none(tape, gradient.values.device());
  next.is_blank_ = true;
  next.has_home_ = false;
  if (!gradient.empty()) {
    accumulate(next, {&gradient, 1});
  }
  tape = std::move(next);
}

}  // namespace spiraltorch::detail
