// The layers that are standardised, and their statistics. An *entry* knows its inputs. The *exit*
// returns the prediction of a regression, and knows its targets.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "nn/coordinates.hpp"
#include "nn/head_scaling.hpp"
#include "nn/linear_watcher.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "train/default_step/loss_unit.hpp"
#include "train/default_step/standard_step.hpp"

namespace spiraltorch::train {

/// A `Linear`, a `Conv2d` or a `HyperbolicHead`. Until the step is taken, a young one computes with
/// rescaled copies of its values, or a head with copies of its buffers.
struct StandardLayer {
  nn::Parameter weight;
  std::optional<nn::Parameter> bias;
  bool steps_bias = false;
  bool is_centred = false;    ///< whether it has a trained bias, or is a head
  bool may_be_inner = false;  ///< whether it can be an entry if its input needs a gradient
  bool is_alone = false;      ///< whether the model has no other trained parameter
  bool is_convolution = false;
  const nn::HyperbolicHead* head = nullptr;

  /// Whether an exit's prediction has its outputs out of turn, so that they share their statistics.
  bool shares_targets = false;
  std::array<Sizes, 2> traced_sizes{};  ///< of the input and the prediction when that was found

  /// What a forward pass has shown.
  struct Seen {
    int calls = 0;
    bool is_inner = false;  ///< whether any call's input needed a gradient
    RunningMoments inputs{}, targets{};
    RunningMoments outputs{};  ///< only of a written weight
    Tensor last_input{};
    std::shared_ptr<detail::GraphNode> result{};
  } seen{};

  /// What holds for one step.
  struct Now {
    nn::Coordinates stored{};
    LayerStatistics known{};  ///< before this batch
    bool is_young = false;
    bool is_written = false;  ///< whether the user has set the weight, and nothing has trained it

    bool is_settled = false;  ///< whether the following four include `seen`
    LayerStatistics statistics{};
    Frames frames{};
    bool stays_young = false;
    LinearValues rebased{};  ///< undefined if the parameters keep their values
    std::optional<StandardStep> step{};
  } now{};

  [[nodiscard]] LinearValues parameters() const;
  [[nodiscard]] bool is_entry(bool has_loaded) const;
  [[nodiscard]] bool is_rescaled() const;
  [[nodiscard]] bool misfits() const;
  [[nodiscard]] nn::HeadScaling scaling() const;
  [[nodiscard]] Tensor output(const nn::LinearWatcher::Call& call) const;
  /// Returns the moments for each output of a prediction or its targets.
  [[nodiscard]] RunningMoments by_outputs(const Tensor& x, std::span<const float> weights) const;
  /// Sets `shares_targets` for a prediction that comes from this layer. Returns whether it changed.
  bool trace_outputs(const Tensor& prediction);
  void settle();
  void take(bool has_moved);
  void drop_constant_columns(const LayerStatistics& statistics);
};

class StandardLayers final : private nn::LinearWatcher {
 public:
  /// Lists the module's layers whose weights are among the parameters that take the default step.
  StandardLayers(const nn::Module& module, std::span<const nn::Parameter> stepped);

  /// Begins a step. `has_loaded` says whether any of the model's parameters is loaded.
  void begin(bool has_loaded);
  /// Prepares for a forward pass, which keeps the settled statistics unless it `is_first`.
  void forget_pass(bool is_first);
  /// Returns the output of `call`, and notes what the layers have seen meanwhile.
  [[nodiscard]] Tensor watch(const Scene& scene, LossUnit& unit,
                             const std::function<Tensor()>& call);
  /// Each rank puts what it has seen, and then all pool it.
  void put(Packet& own) const;
  void pool(Packets& all);
  /// Returns after how many further passes the ranks have the statistics of a single process.
  [[nodiscard]] std::int64_t passes_to_agree() const;
  /// Returns whether the last pass has found a young exit too late to rescale its prediction.
  [[nodiscard]] bool has_stale_prediction() const noexcept { return is_stale_; }
  /// Adds the last pass to the statistics.
  void settle();
  /// Decides whether weights that the user set are initial ones. Returns whether that has changed a
  /// layer, so that the pass must be repeated. `loss` returns that of the last pass.
  [[nodiscard]] bool judge_written_weights(const std::function<double()>& loss);
  /// Returns the statistics of the exit, unless it is a head.
  [[nodiscard]] Targets exit();

  void read_gradients();
  void forget_gradients();
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// Returns `Pace::share`.
  [[nodiscard]] double share() const;
  /// Notes in `result` which statistics apply.
  void describe(StepResult& result) const;
  /// Whether `take` updates this parameter.
  [[nodiscard]] bool steps(const nn::Parameter& parameter) const;
  /// Makes all checks of `take`.
  void plan(const Pace& pace);
  /// `has_moved` says whether any parameter of the model had a gradient other than 0.
  void take(bool has_moved);
  /// Drops the young layers' weights of constant columns, and ends youth after enough rows.
  void end_epoch(const nn::Module& module);

 private:
  [[nodiscard]] Tensor on_call(const Call& call) override;
  void observe(StandardLayer& layer, const Call& call);
  /// Gives the exit the batch's targets, and takes them from any other layer.
  void assign_role(StandardLayer& layer, bool is_exit, Tensor& output);

  std::vector<StandardLayer> layers_;
  std::unordered_map<std::uintptr_t, std::size_t> by_parameter_;  // of weights and stepped biases

  // The state of the current step:
  const Scene* scene_ = nullptr;  // during `watch`
  bool has_fixed_scale_ = false;  // from a frozen layer behind trained ones, or a head's buffers
  bool has_loaded_ = false;
  bool is_pooled_ = false;
  bool is_stale_ = false;
  std::optional<double> loss_as_written_;
};

}  // namespace spiraltorch::train
