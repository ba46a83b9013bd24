// Helpers for CPU kernels that are written as plain loops over elements.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>

#include "backend/cpu/cpu.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::cpu {

/// The elements of a strided operand, whose element (0, 0) is at `first` in its buffer.
template <class T>
class ElementView {
 public:
  explicit ElementView(const KernelOperand& x, std::int64_t first = 0)
      : first_(data<const T>(x) + first), row_stride_(x.row_stride), col_stride_(x.col_stride) {}

  [[nodiscard]] T operator()(std::int64_t i, std::int64_t j) const {
    return first_[i * row_stride_ + j * col_stride_];
  }

 private:
  const T* first_;
  std::int64_t row_stride_;
  std::int64_t col_stride_;
};

/// Sets element (i, j) of a result of type T to f(i, j). A thread takes at least `grain` elements.
template <class T, class Function>
void fill_elements(const KernelOperand& out, const Function& f,
                   std::int64_t grain = kParallelGrain) {
  parallel_for(out.size(), grain, [&out, &f](std::int64_t begin, std::int64_t end) {
    const Function own = f;  // no store can change a local copy, so it stays in registers
    const std::int64_t cols = out.cols;
    T* row = data<T>(out) + begin / cols * cols;
    for (std::int64_t i = begin / cols; i * cols < end; ++i, row += cols) {
      const std::int64_t stop = std::min(cols, end - i * cols);
      for (std::int64_t j = std::max<std::int64_t>(0, begin - i * cols); j < stop; ++j) {
        row[j] = own(i, j);
      }
    }
  });
}

/// Returns a row's weight in a mean, or NaN if it is negative or not finite.
[[nodiscard]] inline double checked_weight(float weight) {
  return weight >= 0.0F && std::isfinite(weight) ? weight
                                                 : std::numeric_limits<double>::quiet_NaN();
}

}  // namespace spiraltorch::cpu
