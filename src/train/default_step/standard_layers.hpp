// Finds the `Linear` and `Conv2d` layers whose default step is taken in standard coordinates, and
// keeps their statistics. An *entry* reads inputs that need no gradient. The *exit* returns the
// prediction of a regression. src/train/README.md has the rule.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "dist/group.hpp"
#include "nn/coordinates.hpp"
#include "nn/linear_watcher.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "train/batch.hpp"
#include "train/default_step/standard_step.hpp"

namespace spiraltorch::train {

/// Neither the statistics nor the parameters change before `take`, so a batch may fail or be
/// repeated. Until then, a young layer computes with rescaled copies of its values.
class StandardLayers final : private nn::LinearWatcher {
 public:
  /// Lists the module's layers whose weights are among the parameters that take the default step.
  void list(const nn::Module& module, std::span<const nn::Parameter> stepped);

  /// Begins a batch, whose tensors are undefined on a rank without one. Both arguments must live
  /// until the step is taken. A step without this call uses the statistics, and adds none.
  void begin(const Batch& batch, const nn::Loss& loss);
  /// Calls the module on the batch's input, and watches its layers.
  [[nodiscard]] Tensor forward(nn::Module& module, const Tensor& input);
  /// Each rank puts what its forward pass has seen, and then all pool it. `pool` returns whether
  /// that has changed a young layer, so that the pass must be repeated.
  void put(Packet& own) const;
  [[nodiscard]] bool pool(Packets& all);
  /// Adds the batch to the statistics, and probes the loss if that is due. `group` may be null.
  void end_forward(distributed::Group* group);

  /// On a GPU, these two let the steps' sums share the wait of a readout.
  void request(detail::Readout& readout);
  void receive(const detail::Readout& readout);
  /// Returns the pace of all tapes, and notes in `result` which statistics apply.
  [[nodiscard]] detail::Pace pace(StepResult& result);
  /// Whether `take` updates this parameter. It is known after `pace`.
  [[nodiscard]] bool steps(const nn::Parameter& parameter) const;
  /// Makes all checks of `take`.
  void plan(const detail::Pace& pace);
  void take(const StepResult& result);
  /// Forgets the gradients that `request` or `pace` have read.
  void forget_steps();

 private:
  /// A layer during one step.
  struct Progress {
    nn::Coordinates stored{};
    bool is_new_fit = false;
    int calls = 0;
    bool is_inner = false;  ///< whether any call's input needed a gradient
    Tensor input{};         ///< of the last call
    std::shared_ptr<detail::GraphNode> result{};
    detail::LayerStatistics seen{};  ///< in this batch

    bool is_settled = false;  ///< whether the following three include `seen`
    detail::LayerStatistics statistics{};
    detail::Frames frames{};
    detail::LinearValues rebased{};  ///< undefined unless the layer stays young
    std::optional<detail::StandardStep> step{};
  };
  /// The latest call of a frozen layer that was an exit when it was trained.
  struct FrozenCall {
    std::shared_ptr<const detail::LayerStatistics> statistics{};
    std::shared_ptr<detail::GraphNode> result{};
    bool has_bias = false;
  };
  struct Layer {
    nn::Parameter weight;
    std::optional<nn::Parameter> bias;
    bool steps_bias;
    bool is_centred;  ///< a convolution is not, because its padding would move with the centre
    Progress now{};

    [[nodiscard]] detail::LinearValues parameters() const;
    [[nodiscard]] detail::LayerStatistics known() const;
    void settle();
    [[nodiscard]] Tensor product(const Call& call) const;
  };

  [[nodiscard]] Tensor on_call(const Call& call) override;
  [[nodiscard]] Tensor on_frozen_call(const Call& call);
  [[nodiscard]] double unit_of_frozen_exit(const Tensor& output);
  void observe(Layer& layer, const Call& call);
  [[nodiscard]] bool is_regression(Layer& layer) const;
  [[nodiscard]] Tensor counted_targets(DeviceId device) const;
  void probe(Layer& layer, distributed::Group* group) const;
  void read_coordinates();
  void prepare_steps();

  std::vector<Layer> layers_;
  std::unordered_map<std::uintptr_t, std::size_t> by_parameter_;  // of weights and stepped biases

  // The state of the current step:
  const Batch* batch_ = nullptr;
  const nn::Loss* loss_ = nullptr;
  std::vector<float> weights_;  // of the batch's rows
  FrozenCall frozen_{};
  double frozen_unit_ = 0.0;  // 0 unless the exit is frozen
  bool is_pooled_ = false;
  bool has_steps_ = false;
};

/// Ends the youth of the module's layers that have seen enough rows. Call it after each epoch.
void end_youth(const nn::NamedParameters& parameters);

}  // namespace spiraltorch::train
