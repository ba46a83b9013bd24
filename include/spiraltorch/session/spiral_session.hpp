#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/device_caps.hpp"
#include "spiraltorch/base/list.hpp"
#include "spiraltorch/base/shared.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"

namespace spiraltorch {

/// What a session is made of.
struct SessionOptions {
  std::string device = "auto";        ///< as `parse_device` reads it
  double curvature = -1.0;            ///< of the ball, below 0
  double hyper_learning_rate = 0.05;  ///< of tapes
  /// `TrainerOptions::fallback_learning_rate` of the session's trainers.
  std::optional<double> fallback_learning_rate{};
  double entropy_weight = 0.1;          ///< of barycenters, geometric ones alone
  double beta_j = 0.0;                  ///< how much the coupling J weighs
  std::optional<OpenTopos> topos{};     ///< guard of tapes and traces; none by default
  std::optional<Tensor> coupling{};     ///< J of barycenters
  std::optional<std::uint64_t> seed{};  ///< calls `manual_seed`, for all sessions
  bool strict = false;                  ///< an absent device is an error instead of the CPU
  bool default_step = true;             ///< that option of the session's trainers
};

/// Options of a trace's spiral plan.
struct TracePlanOptions {
  std::optional<std::int64_t> steps{};  ///< default: the seed's size, at most 64; 0: no plan
  double base_radius = 1.0;
  double radial_growth = 0.05;
  double base_height = 1.0;
  double meso_gain = 0.2;
  double micro_gain = 0.05;
  std::string spacing = "log";
};

class SpiralSessionBuilder;

/// Device, curvature and rates wired once; makes barycenters, tapes and traces.
///
/// An absent device becomes the CPU with one warning naming it and the reason; with `strict` it
/// throws `device`. Other errors: `invalid_value`, `curvature`, `non_finite`, `curvature_mismatch`.
///
/// @code
///   SpiralSession session({.device = "cpu", .curvature = -1.0});
///   auto bary = session.barycenter(densities);
///   auto tape = session.hypergrad(1, 2);
///   session.align_hypergrad(tape, bary);
/// @endcode
class SPIRALTORCH_API SpiralSession {
 public:
  explicit SpiralSession(SessionOptions options = {});

  /// The device that computes, and the one that was asked for.
  [[nodiscard]] std::string device() const { return to_text(device_); }
  [[nodiscard]] DeviceId device_id() const noexcept { return device_; }
  /// While the scope lives, tensors and layers that this thread makes without naming a device are
  /// made on the session's.
  ///
  /// @code
  ///   const DeviceScope here = session.enter();
  /// @endcode
  [[nodiscard]] DeviceScope enter() const;
  /// What `device()` says of itself.
  [[nodiscard]] DeviceCaps device_caps() const;
  /// The memo's plan for the device that computes.
  [[nodiscard]] SharedPlan plan(RankKind kind, std::int64_t rows, std::int64_t cols,
                                std::int64_t k) const;
  [[nodiscard]] const std::string& requested_device() const noexcept SPIRALTORCH_BOUND {
    return options_.device;
  }
  [[nodiscard]] double curvature() const noexcept { return options_.curvature; }
  [[nodiscard]] double hyper_learning_rate() const noexcept { return options_.hyper_learning_rate; }
  [[nodiscard]] double fallback_learning_rate() const noexcept;
  [[nodiscard]] bool default_step() const noexcept { return options_.default_step; }
  [[nodiscard]] double entropy_weight() const noexcept { return options_.entropy_weight; }
  [[nodiscard]] std::optional<Tensor> coupling() const;
  [[nodiscard]] double beta_j() const noexcept { return options_.beta_j; }
  /// The configured guard, else one of the session's curvature with default limits, which tapes and
  /// traces do not use.
  [[nodiscard]] OpenTopos topos() const;
  [[nodiscard]] std::string repr() const;

  /// Absent arguments mean the session's values; weights default to 1. The session's entropy weight
  /// is for the geometric mode alone.
  [[nodiscard]] ZSpaceBarycenter barycenter(
      List<Tensor> densities, const std::optional<std::vector<double>>& weights = {},
      std::optional<double> entropy_weight = {}, std::optional<double> beta_j = {},
      const std::optional<Tensor>& coupling = {}, BarycenterMode mode = BarycenterMode::geometric,
      const std::optional<Tensor>& positions = {}, bool reweight = false) const;
  /// A tape of the session's curvature, rate and configured guard.
  [[nodiscard]] Hypergrad hypergrad(std::int64_t rows, std::int64_t cols) const;
  /// `tape.accumulate_barycenter_path(barycenter.intermediates)`.
  void align_hypergrad(Hypergrad& tape, const ZSpaceBarycenter& barycenter) const;
  /// A trace over a seed: why does a model answer this for it? A configured guard checks the seed.
  /// With plan options a spiral plan is attached, unless its steps are 0: it says where the path's
  /// points lie.
  [[nodiscard]] SpiralDifferentialTrace trace(
      const Tensor& seed, const std::optional<TracePlanOptions>& plan = {}) const;
  /// A trainer with the session's device, curvature, rates and `default_step`.
  [[nodiscard]] std::unique_ptr<ModuleTrainer> trainer(Shared<optim::Optimizer> optimizer = {},
                                                       Shared<optim::Scheduler> scheduler = {},
                                                       std::optional<double> clip_norm = {}) const;
  /// Returns a schedule for batches of `rows` samples with `cols` outputs. Its plans are for the
  /// session's device, which replaces `options.device`.
  [[nodiscard]] RoundtableSchedule roundtable(std::int64_t rows, std::int64_t cols,
                                              RoundtableOptions options = {}) const;
  /// Moves the parameters to the session's device and gives each a fresh tape on its own manifold,
  /// with the session's rate and configured guard; returns the module. `curvature_mismatch` for a
  /// ball of another curvature, `volume_exceeded` for a parameter beyond the guard, `graph` where a
  /// live graph keeps one: nothing has changed then. Warns of each other layer whose fixed
  /// curvature is not the session's. It drops any pending gradients.
  nn::ModulePtr prepare_module(const nn::ModulePtr& module) const;
  /// Trains the module for one pass over the batches, by `trainer.train_epoch`.
  EpochStats train_epoch(ModuleTrainer& trainer, const nn::ModulePtr& module,
                         const nn::AnyLoss& loss, const EpochSource& batches,
                         const RoundtableSchedule* schedule = nullptr) const;
  /// A builder that starts from this session's options.
  [[nodiscard]] SpiralSessionBuilder builder() const;
  /// A text encoder of the session's curvature.
  [[nodiscard]] LanguageWaveEncoder encoder(double temperature = 0.5) const;
  [[nodiscard]] const SessionOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  /// Ends the session: what it made lives on, its methods throw `invalid_value` from now on.
  void close() noexcept { closed_ = true; }
  [[nodiscard]] bool is_closed() const noexcept { return closed_; }
  /// Throws `invalid_value` naming `op` once the session is closed.
  void check_open(std::string_view op) const;

 private:
  SessionOptions options_;
  bool closed_ = false;
  DeviceId device_;
};

/// The same options one by one; every setter returns the builder.
class SPIRALTORCH_API SpiralSessionBuilder {
 public:
  SpiralSessionBuilder() = default;
  explicit SpiralSessionBuilder(std::string device) { options_.device = std::move(device); }
  /// Starts from a session's options.
  explicit SpiralSessionBuilder(SessionOptions options) : options_(std::move(options)) {}
  /// Sets `SessionOptions::device`.
  SpiralSessionBuilder& device(std::string name);
  /// Sets `SessionOptions::curvature`.
  SpiralSessionBuilder& curvature(double value);
  /// Sets `SessionOptions::hyper_learning_rate`.
  SpiralSessionBuilder& hyper_learning_rate(double value);
  /// Sets `SessionOptions::entropy_weight`.
  SpiralSessionBuilder& entropy_weight(double value);
  /// Sets `SessionOptions::beta_j`.
  SpiralSessionBuilder& beta_j(double value);
  /// Sets `SessionOptions::fallback_learning_rate`.
  SpiralSessionBuilder& fallback_learning_rate(double value);
  /// Sets the guard by its limits.
  SpiralSessionBuilder& topos(double curvature, double tolerance, double saturation,
                              std::int64_t max_depth, std::int64_t max_volume);
  /// Sets `SessionOptions::topos`.
  SpiralSessionBuilder& topos_guard(const OpenTopos& topos);
  /// Takes the guard away.
  SpiralSessionBuilder& clear_topos();
  /// Sets `SessionOptions::coupling`.
  SpiralSessionBuilder& coupling(const std::optional<Tensor>& coupling = {});
  /// Sets `SessionOptions::seed`.
  SpiralSessionBuilder& seed(std::uint64_t value);
  /// Sets `SessionOptions::strict`.
  SpiralSessionBuilder& strict(bool value);
  /// Sets `SessionOptions::default_step`.
  SpiralSessionBuilder& default_step(bool value);
  /// Checks everything and makes the session; the builder can go on.
  [[nodiscard]] SpiralSession build() const { return SpiralSession(options_); }
  /// The options as they are set so far.
  [[nodiscard]] const SessionOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }

 private:
  SessionOptions options_;
};

}  // namespace spiraltorch
