#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/nn/parameter.hpp"

namespace spiraltorch::optim {

/// Parameters with settings of their own. What a rule does not use is ignored.
struct ParamGroup {
  std::vector<nn::Parameter> params;
  double lr = 1e-3;           ///< > 0, finite
  double momentum = 0.0;      ///< in [0, 1)
  double weight_decay = 0.0;  ///< >= 0
  bool nesterov = false;      ///< needs momentum
  double beta1 = 0.9;         ///< in [0, 1)
  double beta2 = 0.999;       ///< in [0, 1)
  double eps = 1e-8;          ///< > 0
  bool amsgrad = false;       ///< Adam: the second moment never falls
  bool lazy = false;          ///< Adam: rows whose gradient is zero are skipped altogether
};

/// What a checkpoint holds of an optimiser.
struct OptimizerState {
  std::int64_t step = 0;               ///< steps done
  std::vector<double> learning_rates;  ///< of each group
  /// Of each parameter, in the order of `parameters()`: "momentum", or "first", "second" and
  /// "second_max". On the ball "second" is (r,1). Absent while zero.
  std::vector<std::map<std::string, Tensor>> slots;
  std::vector<double> base_rates{};  ///< before any schedule; none: the learning rates
  /// Adam's count of steps for each parameter, in the order of `parameters()`. If it is empty, the
  /// count is `step`, or 0 for a parameter without slots.
  std::vector<std::int64_t> parameter_steps{};
};

/// Settings of `SGD`, for all its parameters; `ParamGroup` explains them.
struct SgdOptions {
  double lr = 0.01;
  double momentum = 0.0;
  double weight_decay = 0.0;
  bool nesterov = false;
};

/// Settings of `Adam`, for all its parameters; `ParamGroup` explains them.
struct AdamOptions {
  double lr = 1e-3;
  double beta1 = 0.9;
  double beta2 = 0.999;
  double eps = 1e-8;
  double weight_decay = 0.0;
  bool amsgrad = false;
  bool lazy = false;  ///< rows whose gradient is zero are skipped altogether
};

/// Settings of `AdamW`, for all its parameters; `ParamGroup` explains them.
struct AdamWOptions {
  double lr = 1e-3;
  double beta1 = 0.9;
  double beta2 = 0.999;
  double eps = 1e-8;
  double weight_decay = 0.01;
  bool amsgrad = false;
  bool lazy = false;
};

/// The rules of optimisers; each parameter's manifold decides whether it acts elementwise or, on
/// the ball, row by row with exponential map and parallel transport.
enum class Rule : std::uint8_t { sgd, adam, adamw };

/// Changes parameters by their accumulated gradients, in place, one fused pass a parameter. Rows on
/// the ball are evaluated in double and rounded once, Euclidean elements and state in float32.
///
/// A parameter without a gradient, or that does not require one, is left alone. A row whose
/// gradient and momentum are zero keeps its bits unless it decays. An optimiser can be moved, into
/// a trainer's options say, but not copied.
///
/// Errors: `empty_input` (no parameter), `invalid_value` (a parameter twice; a setting out of its
/// range), `non_finite`; of `step` also `graph` where a live graph keeps a parameter, and `device`.
class SPIRALTORCH_API Optimizer {
 public:
  virtual ~Optimizer() = default;
  Optimizer(const Optimizer&) = delete;
  Optimizer& operator=(const Optimizer&) = delete;

  /// One step of every group. `non_finite` for a gradient that is not finite: nothing changes. A
  /// class that overrides it is heard by trainers as well.
  virtual void step();
  /// A step down a function of one's own, which gives a (1,1) tensor that depends on the
  /// parameters: their gradients are cleared, then computed from it. Returns its value before the
  /// step. An InterruptScope may end a loop of them here, between two steps.
  ///
  /// @code
  ///   for (int i = 0; i < 200; ++i) optimizer.step([&] { return ball.dist(points, x).sum(); });
  /// @endcode
  double step(const std::function<Tensor()>& loss);
  /// `step()` where the caller knows the gradients finite, for instance by their norm: no scan of
  /// them, and no waiting for a device. Of a class from outside the library, its `step`.
  void step_finite();
  void zero_grad();
  [[nodiscard]] const std::vector<ParamGroup>& param_groups() const noexcept SPIRALTORCH_BOUND {
    return groups_;
  }
  [[nodiscard]] Rule rule() const noexcept { return rule_; }
  /// Of all groups, in order.
  [[nodiscard]] std::vector<nn::Parameter> parameters() const;
  /// `out_of_range`.
  [[nodiscard]] double learning_rate(std::size_t group) const;
  /// Finite, >= 0: a schedule may reach 0. An attached schedule takes it as its new base.
  void set_learning_rate(std::size_t group, double lr);
  /// The rate as it was given or set last, whatever schedules made of it.
  [[nodiscard]] double base_rate(std::size_t group) const;
  /// What a schedule does: the base stays apart from the rate.
  void schedule_rate(std::size_t group, double base, double rate);
  /// How often base rates came from outside: by `set_learning_rate`, or with a state.
  [[nodiscard]] std::int64_t rates_set() const noexcept { return rates_set_; }
  /// Copies.
  [[nodiscard]] OptimizerState state() const;
  /// Checks everything, then writes. `length_mismatch`, `shape_mismatch`, `invalid_value` (an
  /// unknown slot), `non_finite`.
  void load_state(const OptimizerState& state);
  [[nodiscard]] std::string repr() const;

 protected:
  Optimizer(std::string name, Rule rule, std::vector<ParamGroup> groups);
  Optimizer(Optimizer&& other) noexcept;

 private:
  friend class FusedStepAccess;
  friend class PlannedStep;
  using Slots = std::map<std::string, Tensor>;
  struct Work;
  struct Reached;
  [[nodiscard]] std::vector<Work> prepare(bool trusted, Reached& reached) const;
  void run(bool trusted);

  std::string name_;
  Rule rule_;
  std::vector<ParamGroup> groups_;
  std::vector<double> base_rates_;             // of each group
  std::vector<Slots> slots_;                   // in the order of parameters()
  std::vector<std::int64_t> parameter_steps_;  // in the same order
  std::int64_t steps_ = 0;
  std::int64_t rates_set_ = 0;
  mutable OneThread turns_;  // steps of several threads take turns
};

/// h = ∇ + weight_decay·w; m ← momentum·m + h; w ← w − lr·(m, or h + momentum·m with nesterov).
/// On the ball (Bonnabel 2013): h = ∇/λ² − weight_decay·log_x(0); x' = Π exp_x(−lr·d), and m is
/// carried to x' by parallel transport.
///
/// @code
///   SGD optimizer(module.parameters(), {.lr = 0.1, .momentum = 0.9});
/// @endcode
class SPIRALTORCH_API SGD : public Optimizer {
 public:
  explicit SGD(std::vector<nn::Parameter> params, const SgdOptions& options = {});
  explicit SGD(std::vector<ParamGroup> groups);

 protected:
  SGD(std::string name, std::vector<ParamGroup> groups);
};

/// Kingma & Ba 2015, with amsgrad Reddi et al. 2018; on the ball Bécigneul & Ganea 2019, one second
/// moment a row. Weight decay joins the gradient. The bias correction counts the steps in which a
/// parameter had a gradient, so one that is unfrozen later starts as in a new optimiser.
class SPIRALTORCH_API Adam : public Optimizer {
 public:
  explicit Adam(std::vector<nn::Parameter> params, const AdamOptions& options = {});
  explicit Adam(std::vector<ParamGroup> groups);

 protected:
  Adam(std::string name, std::vector<ParamGroup> groups);
};

/// Adam with decoupled weight decay (Loshchilov & Hutter 2019): w ← (1 − lr·weight_decay)·w first,
/// on the ball (1 − lr·weight_decay) ⊗ x.
class SPIRALTORCH_API AdamW : public Optimizer {
 public:
  explicit AdamW(std::vector<nn::Parameter> params, const AdamWOptions& options = {});
  explicit AdamW(std::vector<ParamGroup> groups);
};

/// SGD under the literature's name.
class SPIRALTORCH_API RiemannianSGD : public SGD {
 public:
  explicit RiemannianSGD(std::vector<nn::Parameter> params, const SgdOptions& options = {});
  explicit RiemannianSGD(std::vector<ParamGroup> groups);
};

/// Adam under the literature's name.
class SPIRALTORCH_API RiemannianAdam : public Adam {
 public:
  explicit RiemannianAdam(std::vector<nn::Parameter> params, const AdamOptions& options = {});
  explicit RiemannianAdam(std::vector<ParamGroup> groups);
};

}  // namespace spiraltorch::optim
