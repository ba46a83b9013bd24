// A tape's gradient, which may be of few rows, for parameters, steps and checkpoints.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "spiraltorch/tensor/row_gradient.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"

namespace spiraltorch::detail {

/// The largest count of steps that a tape is given, from which counting on cannot overflow.
inline constexpr std::int64_t kMostTapeSteps = std::int64_t{1} << 62;

/// A change takes the gradient by `held`, computes the next one without the lock, and stores it by
/// `hold`. So other threads see it before or after the change, and a failure changes nothing.
struct TapeRows {
  [[nodiscard]] static TapeValues values(const Hypergrad& tape);
  [[nodiscard]] static TapeGradient held(const Hypergrad& tape);
  static void hold(Hypergrad& tape, TapeGradient gradient);

  /// Returns the rows, which may be none, or null if the tape holds a whole matrix.
  [[nodiscard]] static std::shared_ptr<const RowGradient> of(const Hypergrad& tape);
  /// Whether the gradient is certainly zero.
  [[nodiscard]] static bool is_blank(const Hypergrad& tape);
  /// The path of the gradient that the tape holds now. An empty tape has none.
  [[nodiscard]] static GradientPath pending_path(const Hypergrad& tape);
  /// Returns a gradient of this tape as a whole matrix.
  [[nodiscard]] static Tensor whole(const Hypergrad& tape, const TapeGradient& gradient);
  /// Makes the tape hold the whole matrix, since the caller may write into it, and returns that.
  [[nodiscard]] static Tensor dense(const Hypergrad& tape);

  /// Returns the gradient of an empty tape, whose zeros would be on this device.
  [[nodiscard]] static TapeGradient blank(const Hypergrad& tape, DeviceId device);
  /// Returns the saturated sum. The caller has checked `differential`.
  [[nodiscard]] static TapeGradient sum(const Hypergrad& tape, const TapeGradient& gradient,
                                        const Tensor& differential);
  /// The same for a matrix that is zero outside these rows, which it checks.
  [[nodiscard]] static TapeGradient sum(const Hypergrad& tape, const TapeGradient& gradient,
                                        std::span<const RowGradient> parts);
  /// `replace_buffer` by such a matrix.
  static void replace(Hypergrad& tape, const RowGradient& gradient);
  /// Counts a step, stores `emptied`, and drops the targets.
  static void end_step(Hypergrad& tape, TapeGradient emptied);
};

}  // namespace spiraltorch::detail
