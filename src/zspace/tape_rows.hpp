// Access to a tape's dense or sparse gradient, for parameters, steps and checkpoints.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "spiraltorch/tensor/row_gradient.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"

namespace spiraltorch::detail {

/// The largest step count that can be assigned to a tape. It leaves room for further steps without
/// overflow.
inline constexpr std::int64_t kMostTapeSteps = std::int64_t{1} << 62;

/// An update reads the gradient with `held`, computes the next one without the lock, and stores it
/// with `hold`. So updates are atomic for other threads, and a failure changes nothing.
struct TapeRows {
  [[nodiscard]] static TapeValues values(const Hypergrad& tape);
  [[nodiscard]] static TapeGradient held(const Hypergrad& tape);
  static void hold(Hypergrad& tape, TapeGradient gradient);

  /// Returns the sparse gradient, which may be empty, or null if the tape holds a dense matrix.
  [[nodiscard]] static std::shared_ptr<const RowGradient> of(const Hypergrad& tape);
  /// Whether the gradient is certainly zero.
  [[nodiscard]] static bool is_blank(const Hypergrad& tape);
  /// Returns a gradient of this tape as a dense matrix.
  [[nodiscard]] static Tensor whole(const Hypergrad& tape, const TapeGradient& gradient);
  /// Makes the tape's gradient dense, since the caller may write into it, and returns it.
  [[nodiscard]] static Tensor dense(const Hypergrad& tape);

  /// Returns the gradient of an empty tape, whose zeros would be on this device.
  [[nodiscard]] static TapeGradient blank(const Hypergrad& tape, DeviceId device);
  /// Returns the saturated sum. The caller has checked `differential`.
  [[nodiscard]] static TapeGradient sum(const Hypergrad& tape, const TapeGradient& gradient,
                                        const Tensor& differential);
  /// Checks `differential`, and returns the saturated sum. Inside `DeferredChecks`, a GPU's
  /// gradient is checked and saturated later.
  [[nodiscard]] static TapeGradient guarded_sum(const Hypergrad& tape, const TapeGradient& gradient,
                                                const Tensor& differential);
  /// Returns the saturated sum with a sparse gradient, which this overload checks itself.
  [[nodiscard]] static TapeGradient sum(const Hypergrad& tape, const TapeGradient& gradient,
                                        std::span<const RowGradient> parts);
  /// Works like `replace_buffer`, for a sparse gradient.
  static void replace(Hypergrad& tape, const RowGradient& gradient);
  /// These two implement `use_of` and `set_use`.
  [[nodiscard]] static TapeUse use(const Hypergrad& tape);
  static void set_use(Hypergrad& tape, TapeUse use);
  /// Counts a step, stores `emptied`, and drops the targets. A default step gives its gradient's
  /// relative length.
  static void end_step(Hypergrad& tape, TapeGradient emptied, double relative_gradient = 0.0);
};

}  // namespace spiraltorch::detail
