#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/geometry/manifold.hpp"
#include "spiraltorch/tensor/complex_tensor.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/zspace/barycenter.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"
#include "spiraltorch/zspace/open_topos.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch {

class Hypergrad;

namespace detail {
struct RowGradient;
struct TapeRows;
class TapeStep;

/// The gradient that a tape holds: a whole matrix, a few rows, or nothing.
struct TapeGradient {
  Tensor buffer{};
  std::shared_ptr<const RowGradient> rows{};
  DeviceId device = TensorOptions{}.device;  ///< of these, or of the zeros that stand for nothing
  bool is_blank = true;                      ///< whether it is zero, and nobody has a handle of it
  bool has_home = false;                     ///< whether a tensor that was given chose the device
};

/// What the default step needs to know of a tape.
struct TapeUse {
  bool is_unsaturated = false;    ///< whether it keeps raw gradients, which that step rescales
  std::int64_t recent_steps = 0;  ///< since the tape, its trainer or its fit was new
  /// The largest relative gradient of its default steps. Tapes with a small one take longer steps.
  double largest_gradient = 0.0;
};
[[nodiscard]] SPIRALTORCH_API TapeUse use_of(const Hypergrad& tape);
/// Throws `invalid_value` unless the number of steps is between 0 and 2⁶², and the largest gradient
/// is not negative.
SPIRALTORCH_API void set_use(Hypergrad& tape, TapeUse use);
/// Lets the tape's gradient move to the device of the next tensor that the tape gets.
SPIRALTORCH_API void release_device(Hypergrad& tape);

/// All of a tape that training changes. Every access takes the lock of all gradients.
struct TapeValues {
  double learning_rate = 0.0;
  double base_rate = 0.0;
  std::int64_t step_count = 0;
  TapeUse use{};
  TapeGradient gradient{};
  std::vector<std::vector<Tensor>> ways{};  ///< stages to approach one after the other
  bool is_referenced = false;               ///< whether `Hypergrad::buffer` was called
};

/// These values as a member. A copy is taken under the lock, and owns its gradient.
struct SPIRALTORCH_API TapeState : TapeValues {
  TapeState() = default;
  TapeState(const TapeState& other);
  TapeState(TapeState&&) noexcept = default;
  TapeState& operator=(const TapeState& other);
  TapeState& operator=(TapeState&&) noexcept = default;
  ~TapeState() = default;
};
}  // namespace detail

/// The tape: a buffer of Euclidean differentials and a Riemannian gradient step in the Poincaré
/// ball, or a plain one in flat space.
///
/// Inputs are guarded (volume, finiteness) before anything changes; sums saturate at the guard's
/// bound. Errors: `curvature`, `curvature_mismatch`, `invalid_value`, `non_finite`,
/// `volume_exceeded`, `depth_exceeded`, `shape_mismatch`, `empty_input`; `graph` for weights that a
/// live graph keeps.
///
/// The buffer lives where the first tensor accumulated since the last `reset` or `apply` does;
/// later ones must be there too (`device` otherwise). Texts and paths go where the weights are.
///
/// The buffer is allocated with the first gradient, and freed by the step. If backward passes read
/// few rows of a parameter, such as an embedding table, its tape holds only these rows, and a step
/// costs as much as they do.
///
/// While one thread trains, others may read and copy the tape, and read its parameter's `grad`.
/// Only the references that `buffer` and `targets` return are not guarded.
///
/// @code
///   Hypergrad tape(-1.0, 0.05, 1, 2);
///   tape.accumulate_pair(weights, target);
///   tape.apply(weights);
/// @endcode
class SPIRALTORCH_API Hypergrad {
 public:
  /// learning_rate finite, > 0. The default guard is (curvature, 1e-6, 1e6, max(4096, 4N), N).
  Hypergrad(double curvature, double learning_rate, std::int64_t rows, std::int64_t cols,
            const std::optional<OpenTopos>& topos = {});
  /// A tape of flat space: curvature 0, and `apply` takes the plain step w ← w − ηg. The guard is
  /// `topos`, of any curvature, or the default of curvature -1.
  [[nodiscard]] static Hypergrad euclidean(double learning_rate, std::int64_t rows,
                                           std::int64_t cols,
                                           const std::optional<OpenTopos>& topos = {});

  [[nodiscard]] double curvature() const noexcept { return curvature_; }
  [[nodiscard]] Manifold manifold() const;
  /// Points of `apply` may lie up to this ball's rim; of the tape's curvature
  /// (`curvature_mismatch`). A parameter's tape has the parameter's own.
  void set_ball(const PoincareBall& ball);
  /// Makes `apply` step on the hyperboloid, as the tape of a parameter on it does. Throws
  /// `curvature_mismatch` if its curvature is not the tape's.
  void set_hyperboloid(const Lorentz& hyperboloid);
  [[nodiscard]] double learning_rate() const noexcept;
  [[nodiscard]] Shape shape() const noexcept { return shape_; }
  /// Flat row-major copy of the buffer. For a path to follow the difference of its ends is added,
  /// for a text that of the origin and its point: where the weights are, `apply` sees.
  [[nodiscard]] std::vector<float> gradient() const;
  /// What was accumulated, without paths and texts to approach; replaced, never written. A
  /// gradient of few rows becomes the whole matrix; without the memory for that, the result is an
  /// undefined tensor.
  [[nodiscard]] const Tensor& buffer() const noexcept SPIRALTORCH_BOUND;
  /// The number of steps that this tape has taken. The bound of the default step falls with it.
  [[nodiscard]] std::int64_t step_count() const noexcept;
  /// Replaces that number, and forgets the sizes of earlier gradients. Throws `invalid_value`
  /// unless it is between 0 and 2⁶².
  void set_step_count(std::int64_t count);
  /// The paths and texts to approach, each as its stages.
  [[nodiscard]] const std::vector<std::vector<Tensor>>& targets() const noexcept {
    return state_.ways;
  }
  /// Accumulates this in place of what the buffer holds; paths and texts to approach stay.
  void replace_buffer(const Tensor& differential);
  [[nodiscard]] const OpenTopos& topos() const noexcept SPIRALTORCH_BOUND { return topos_; }
  [[nodiscard]] std::string repr() const;
  /// Sets the buffer to zero.
  void reset();
  void scale_learning_rate(double factor);
  /// Finite, >= 0: a schedule may end at 0.
  void set_learning_rate(double rate);
  /// The rate as it was given or set last, whatever schedules made of it.
  [[nodiscard]] double base_rate() const noexcept;
  /// What a schedule does: the base stays apart from the rate.
  void schedule_rate(double base, double rate);

  /// G ← sat(G + tensor).
  void accumulate_wave(const Tensor& tensor);
  /// The same with a wave (r, c) on a tape (r, 2c).
  void accumulate_complex_wave(const ComplexTensor& wave);
  /// G ← sat(G + prediction − target), the gradient of ½‖prediction − target‖². A target of one row
  /// applies to each row. If it has another length than those, it is restricted to the tape's
  /// coordinates.
  void accumulate_pair(const Tensor& prediction, const Tensor& target);
  /// `apply` moves the weights towards the next stage, by its learning rate's share of the way that
  /// is left and at most to there. Weights that are not on the path head straight for the
  /// barycenter. Repeated, this arrives there from anywhere. `invalid_value` if the barycenter
  /// lies outside the ball.
  void accumulate_barycenter_path(List<BarycenterIntermediate> intermediates);
  /// G ← sat(G + z), z the text's point: `apply` then moves away from the text.
  void absorb_text(const TextEncoder& encoder, std::string_view text);
  /// The same towards the text's point: the weights approach what was read.
  void approach_text(const TextEncoder& encoder, std::string_view text);
  /// Riemannian SGD in place (Bonnabel 2013): w ← project(exp_w(−η g/λ_w²)) row by row, of the
  /// projected w; a zero row of the buffer leaves that bit for bit. In flat space w ← w − ηg.
  /// One step towards all paths and texts follows: the mean of the steps towards each, which for n
  /// targets cover 1 − (1 − η)ⁿ of the way. Their order does not matter.
  /// Then the buffer is zero. `non_finite` also where a step overflows. This is the plain step:
  /// `ModuleTrainer::apply_step` takes a model's default step.
  void apply(Tensor& weights);
  /// The two halves of `apply`, so that the steps of several tapes are taken all or none: what the
  /// weights become, with every check, and the change itself.
  [[nodiscard]] Tensor stepped(const Tensor& weights) const;
  /// Writes what `stepped` gave into the weights; the buffer is zero then.
  void take_step(Tensor& weights, const Tensor& next);

 private:
  friend struct detail::TapeRows;
  friend class detail::TapeStep;
  Hypergrad(double curvature, double learning_rate, const OpenTopos& topos, Shape shape);
  [[nodiscard]] Tensor point_of(std::string_view op, const TextEncoder& encoder,
                                std::string_view text) const;
  void add_target(std::vector<Tensor> stages);
  [[nodiscard]] Tensor moved(const Tensor& points, const Tensor& gradient, double rate) const;
  [[nodiscard]] Tensor approaching(const Tensor& points, const detail::TapeValues& values) const;
  double curvature_;
  double rim_ = kBallMax;
  bool on_hyperboloid_ = false;
  OpenTopos topos_;
  Shape shape_;
  mutable detail::TapeState state_;  // reading the gradient turns its rows into a matrix
};

}  // namespace spiraltorch
