// A tape's gradient of few rows, for parameters and checkpoints.
#pragma once

#include <memory>
#include <span>

#include "spiraltorch/tensor/row_gradient.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"

namespace spiraltorch::detail {

struct TapeRows {
  /// Returns the rows, which may be none, or null if the tape holds a whole matrix.
  [[nodiscard]] static std::shared_ptr<const RowGradient> of(const Hypergrad& tape) {
    return tape.rows_;
  }
  /// Returns a gradient of no rows for this tape.
  [[nodiscard]] static std::shared_ptr<const RowGradient> none(const Hypergrad& tape,
                                                               DeviceId device);
  /// Whether the gradient is certainly zero.
  [[nodiscard]] static bool is_blank(const Hypergrad& tape) { return tape.is_blank_; }
  /// The path of the gradient that the tape holds now. An empty tape has none.
  [[nodiscard]] static GradientPath pending_path(const Hypergrad& tape) {
    return tape.is_blank_ ? GradientPath{} : tape.gradient_path();
  }
  /// Returns the whole matrix, and leaves the tape as it is.
  [[nodiscard]] static Tensor whole(const Hypergrad& tape) { return tape.whole(); }
  /// Makes the tape hold the whole matrix, since the caller may write into it, and returns that.
  [[nodiscard]] static const Tensor& dense(const Hypergrad& tape);

  /// `accumulate_wave` of a matrix that is zero outside these rows.
  static void accumulate(Hypergrad& tape, std::span<const RowGradient> parts);
  /// The same for `replace_buffer`.
  static void replace(Hypergrad& tape, const RowGradient& gradient);
};

}  // namespace spiraltorch::detail
