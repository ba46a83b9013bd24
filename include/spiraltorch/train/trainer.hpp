#pragma once

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/base/shared.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/optim/optimizer.hpp"
#include "spiraltorch/optim/scheduler.hpp"
#include "spiraltorch/train/distribution.hpp"
#include "spiraltorch/train/epoch_source.hpp"
#include "spiraltorch/train/fit.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "spiraltorch/train/stats.hpp"

namespace spiraltorch {

/// What a trainer is made of.
struct TrainerOptions {
  std::string device = "auto";  ///< of batches where the module has no parameter
  double curvature = -1.0;
  /// The base rate of parameters without a tape. A tape has its own, which a session gives it.
  double hyper_learning_rate = 0.05;
  /// If it is set, parameters without a tape take plain SGD steps at this rate. Where they take
  /// plain steps for another reason, its default is 0.01.
  std::optional<double> fallback_learning_rate{};
  Shared<optim::Optimizer> optimizer{};  ///< takes its own steps in place of the tapes'
  Shared<optim::Scheduler> scheduler{};  ///< of the learning rate; `fit` steps it
  std::optional<double> clip_norm{};     ///< most norm of all gradients together
  /// Whether parameters take the default step, or else plain SGD steps. Steps are also plain with
  /// `clip_norm`.
  bool default_step = true;
};

/// Trains modules. Each batch: prediction, loss and its gradient (weighted by a schedule's bands),
/// one backward pass, the gradient's norm over all parameters (clipped to clip_norm), then the
/// update: the optimizer's if there is one, and otherwise the default step. That step is bounded by
/// the size of each parameter, and it standardises the inputs and targets of `Linear` layers
/// internally (src/train/default_step/README.md has the formulas).
///
/// A loss, gradient or norm that is not finite is `non_finite` with the batch's number and the
/// first bad parameter; any exception leaves parameters, optimizer and rates as before its batch
/// and the gradients at zero. Batches are brought to the parameters' device.
///
/// @code
///   ModuleTrainer trainer({.optimizer = optim::Adam(model->parameters(), {.lr = 0.01})});
///   History history = trainer.fit(model, CrossEntropy(), loader, 10);
/// @endcode
class SPIRALTORCH_API ModuleTrainer {
 public:
  explicit ModuleTrainer(TrainerOptions options = {});
  ~ModuleTrainer();
  ModuleTrainer(const ModuleTrainer&) = delete;
  ModuleTrainer& operator=(const ModuleTrainer&) = delete;

  [[nodiscard]] std::string device() const;
  [[nodiscard]] double curvature() const noexcept;
  [[nodiscard]] double hyper_learning_rate() const noexcept;
  [[nodiscard]] double fallback_learning_rate() const noexcept;
  [[nodiscard]] const std::shared_ptr<optim::Optimizer>& optimizer() const noexcept
      SPIRALTORCH_BOUND;
  [[nodiscard]] const std::shared_ptr<optim::Scheduler>& scheduler() const noexcept
      SPIRALTORCH_BOUND;
  [[nodiscard]] std::optional<double> clip_norm() const noexcept;
  /// The option of that name, or after `resume` the checkpoint's.
  [[nodiscard]] bool default_step() const noexcept;
  /// Lets a GPU train a dense network on up to `count` batches before it returns, 1 to 1024
  /// (`invalid_value`). The bits are the same. These batches are drawn ahead, and callbacks,
  /// progress and interruptions come after the last of them. Other trainings go on batch by batch.
  void set_batches_at_once(std::int64_t count);
  /// 1 unless it was set.
  [[nodiscard]] std::int64_t batches_at_once() const noexcept;
  /// Finished epochs, and batches, of this trainer's life.
  [[nodiscard]] std::int64_t epoch() const noexcept;
  [[nodiscard]] std::int64_t step() const noexcept;
  /// Of the running or last epoch; after an exception, of its finished batches.
  [[nodiscard]] const std::optional<EpochStats>& last_stats() const noexcept SPIRALTORCH_BOUND;
  /// A copy of them, which other threads may take while this one trains.
  [[nodiscard]] std::optional<EpochStats> copy_last_stats() const;
  /// Of the running or last fit; after an exception, its finished epochs. For any thread.
  [[nodiscard]] History last_history() const;
  [[nodiscard]] std::string repr() const;

  /// What was trained or resumed last, which checkpoints take where none is given; null before.
  [[nodiscard]] const nn::ModulePtr& module() const noexcept SPIRALTORCH_BOUND;
  void forget_module() noexcept;

  /// Chooses the ranks that train together; without this call they are those of
  /// `distributed::current`. Each takes one batch of a step, and all apply the gradient of these
  /// batches together. Every rank then calls `train_epoch`, `fit` and `checkpoint` with a path,
  /// which rank 0 writes.
  void distribute(const distributed::Communicator& comm,
                  const distributed::DistributeOptions& options = {});
  /// The gradients that this rank has sent.
  [[nodiscard]] distributed::Traffic traffic() const;

  /// One pass in training mode.
  EpochStats train_epoch(const nn::ModulePtr& module, const nn::AnyLoss& loss,
                         const EpochSource& batches, const RoundtableSchedule* schedule = nullptr);
  /// The update of a loop of your own, after one or more calls of `backward`: clips or bounds the
  /// gradients, applies them and clears them, as after a batch of `train_epoch`. Call a scheduler's
  /// `step` yourself. Several ranks apply the mean of their gradients, and then take rank 0's
  /// buffers. All must call it equally often, so divide the data by `shard(rank, world, true)`.
  ///
  /// Returns the gradients' norm before clipping. Throws `non_finite` if that is not finite; the
  /// parameters are then unchanged, and the gradients cleared.
  ///
  /// @code
  ///   loss((*model)(x), y).backward();
  ///   trainer.apply_step(model);
  /// @endcode
  double apply_step(const nn::ModulePtr& module);
  /// Several passes, with a validation after each; the scheduler steps here. `invalid_value` for
  /// negative epochs.
  History fit(const nn::ModulePtr& module, const nn::AnyLoss& loss, const EpochSource& batches,
              std::int64_t epochs, const std::optional<EpochSource>& validation = {},
              const FitOptions& options = {});
  /// In evaluation mode, without a graph; then every module's former mode.
  EvalStats evaluate(const nn::ModulePtr& module, const nn::AnyLoss& loss,
                     const EpochSource& batches, const Metrics& metrics = {});

  /// What the module says of rows, as the function of that name (train/prediction.hpp).
  [[nodiscard]] Prediction predict(const nn::ModulePtr& module, const Tensor& rows);
  [[nodiscard]] Prediction predict(const nn::ModulePtr& module, const EpochSource& batches);

  /// Writes everything that training depends on, at any batch boundary: parameters, tapes,
  /// optimizer, rates, scheduler, generator, the loader's place, and a running fit's. What is
  /// omitted is what was used last. `io` where it cannot be written, the former file then
  /// untouched.
  void checkpoint(const std::string& path, const nn::ModulePtr& module = {},
                  const std::optional<DataLoader>& loader = {});
  void checkpoint(std::ostream& out, const nn::ModulePtr& module = {},
                  const std::optional<DataLoader>& loader = {});
  /// Takes it back, after all checks; the next `train_epoch` or `fit` finishes the interrupted
  /// epoch to the same bits. A resumed fit counts the epochs that the interrupted one had done.
  void resume(const std::string& path, const nn::ModulePtr& module = {},
              const std::optional<DataLoader>& loader = {});
  void resume(std::istream& in, const nn::ModulePtr& module = {},
              const std::optional<DataLoader>& loader = {});

  /// Called after each batch's update, and about ten times a second while a batch is awaited or an
  /// evaluation runs; what it throws ends the call there. Without one, an InterruptScope does.
  void set_interrupt_check(std::function<void()> check);
  /// To be put back by who replaces it for a time.
  [[nodiscard]] const std::function<void()>& interrupt_check() const noexcept;
  /// While it lives, `op` and all that this thread does with the trainer go on alone: other
  /// threads' calls are `invalid_value`. Every call above holds it for its own time.
  [[nodiscard]] OneThread::Use hold(std::string_view op);

  struct State;

 private:
  std::unique_ptr<State> state_;
};

}  // namespace spiraltorch
