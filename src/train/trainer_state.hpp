#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/train/trainer.hpp"
#include "train/advice.hpp"
#include "train/batch.hpp"
#include "train/loss_scores.hpp"
#include "train/lost_parameters.hpp"
#include "train/model_encoding.hpp"
#include "train/ranks/distribution.hpp"
#include "train/repeated_epochs.hpp"

namespace spiraltorch {
namespace train {

class Direction;
class Replica;
class Step;
class UnfinishedWork;
class Update;

/// Running sums of an epoch.
struct Sums {
  std::int64_t batches = 0;
  std::int64_t weightless = 0;  ///< batches in which no row counts
  std::int64_t samples = 0;
  double mass = 0.0;           ///< Σ of the weights, of which a row without one has 1
  double loss = 0.0;           ///< Σℓ
  double weighted_loss = 0.0;  ///< Σℓ·mass
  double norm = 0.0;
  std::optional<BandEnergy> energy{};
  double seconds = 0.0;
  double learning_rate = 0.0;  ///< of the last batch
  MetricValues metrics{};      ///< once all batches are done

  void add(const StepResult& step);
  [[nodiscard]] EpochStats stats() const;
};

/// Where training is in its data.
struct Position {
  bool in_epoch = false;
  std::uint64_t loader_epoch = 0;    ///< the running epoch's, else the next one's
  Sums sums{};                       ///< of the batches delivered
  std::int64_t of_other_ranks = 0;   ///< batches beside these, or turns without one
  std::int64_t dealt_to_others = 0;  ///< those of them that came from the same source
  std::int64_t batch_size = 0;       ///< of the loader whose batches are counted; 0: unknown
  /// The generator at the start of the running epoch, from which its source drew its seed.
  std::optional<PhiloxState> first_generator{};

  /// Counts the same samples in this loader's batches, after which the counts beside `sums` may be
  /// negative. `invalid_value` where they end amid a batch.
  void convert_to(const DataLoader& loader);
  /// How many batches a source has at least, if it is that of the epoch.
  [[nodiscard]] std::int64_t least_batches() const { return sums.batches + dealt_to_others; }
};

/// `invalid_value` for a source that ends before the place of a resumed epoch.
[[noreturn]] void refuse_short_epoch(std::int64_t batches, std::int64_t done);

/// Fresh metrics that gather batches.
class Gathered {
 public:
  /// A batch whose targets `loss` all ignores is left out. `direction` gets the batches too.
  Gathered(const std::vector<std::shared_ptr<const Metric>>& metrics, const nn::Loss& loss,
           Scores scores, Direction* direction = nullptr);
  void add(const Tensor& output, const Batch& batch);
  /// Does the built-in metrics' part of the next `add` now, so that a step can defer their checks.
  void add_built_in(const Tensor& output, const Batch& batch);
  /// Withdraws that part after an earlier check of its step has failed.
  void withdraw_built_in() noexcept { has_added_built_in_ = false; }
  /// The library's own metrics do not.
  [[nodiscard]] bool may_read_inputs() const;
  /// None without a batch.
  [[nodiscard]] MetricValues values() const;

 private:
  [[nodiscard]] bool ignores(const Batch& batch) const;
  void update(const Tensor& output, const Batch& batch, bool built_in, bool others);

  const nn::Loss& loss_;
  Scores scores_;
  Direction* direction_;
  bool any_ = false;
  bool has_added_built_in_ = false;
  std::vector<std::unique_ptr<Metric>> metrics_;
};

/// What a running fit remembers.
struct FitProgress {
  std::vector<HistoryEntry> history{};  ///< of the finished epochs
  std::optional<std::int64_t> best_epoch{};
  double best = 0.0;                ///< with best_epoch: its cost, which is to be small
  std::optional<double> watched{};  ///< the cost that early stopping compares with
  std::int64_t bad = 0;             ///< epochs in a row that were no better by min_delta
  std::optional<StopReason> stopped{};
  nn::StateDict best_values{};  ///< of buffers and `all_parameters`, after best_epoch
};

/// What a resumed trainer goes on with.
struct Interrupted {
  Position place{};
  std::shared_ptr<FitProgress> fit{};  ///< null outside a fit
  std::optional<std::int64_t> optimizer_step{};
};

/// All that is trained: the module's parameters, then those that only the optimiser has, such as a
/// loss' own, as "#i" by their place there.
[[nodiscard]] nn::NamedParameters all_parameters(const nn::Module& module,
                                                 const optim::Optimizer* optimizer);

class Stopwatch {
 public:
  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

 private:
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

/// Puts a flag back.
class Flag {
 public:
  explicit Flag(bool& flag) : flag_(&flag) { flag = true; }
  Flag(Flag&& other) noexcept : flag_(std::exchange(other.flag_, nullptr)) {}
  Flag& operator=(Flag&&) = delete;
  ~Flag() {
    if (flag_ != nullptr) *flag_ = false;
  }

 private:
  bool* flag_;
};

/// What `evaluate` does beside measuring.
struct EvalHooks {
  std::string_view op = "evaluate";
  bool strict = false;  ///< whether a loss that is not finite is an error, else a warning
  ClassCounts* classes = nullptr;
  distributed::Group* group = nullptr;  ///< whose ranks share the batches
  Direction* direction = nullptr;
};

/// `empty_input` without a batch, `invalid_value` where no row counts.
void require_batches(std::string_view op, const Sums& sums);
void check_metrics(std::string_view op, const std::vector<std::shared_ptr<const Metric>>& metrics);
[[nodiscard]] History history_of(const FitProgress& fit);
inline constexpr std::string_view kAmidEpoch =
    "the trainer is in the middle of an epoch: a callback may train with another trainer, or in "
    "on_epoch_end. A process that was forked during an epoch needs a new trainer";

/// What `run_epoch` does beside training.
struct EpochHooks {
  std::string_view op = "train_epoch";  ///< whose advice and errors they are
  /// Gets the last loss, and the batches since its last call. Returns whether to go on.
  std::function<bool(double loss, std::int64_t batches)> after_batch{};
  Gathered* metrics = nullptr;
  ClassCounts* classes = nullptr;
  bool steps_rate = false;  ///< whether `after_batch` sets the next batch's rate
};

}  // namespace train

struct ModuleTrainer::State {
  OneThread door{};
  TrainerOptions options;
  /// Shared with a scheduler's handle.
  std::shared_ptr<double> fallback_rate = std::make_shared<double>(0.0);
  std::optional<DeviceId> found_device{};
  std::int64_t epoch = 0;
  std::int64_t step = 0;
  std::int64_t batches_at_once = 1;
  std::mutex published{};  ///< of `last_stats`, `last_fit` and its history: any thread may look
  std::optional<EpochStats> last_stats{};
  std::function<void()> interrupt_check{};

  train::Distribution ranks{};
  nn::ModulePtr module{};  ///< used last
  std::shared_ptr<Hypergrad> first_tape{};
  std::optional<DataLoader> loader{};  ///< used last
  train::Position position{};
  std::optional<train::Interrupted> to_finish{};
  train::UnfinishedWork* unfinished = nullptr;  ///< what a checkpoint must leave out
  /// Since the last resume or start of an epoch: whether `apply_step` was called, and the epoch at
  /// which the trainer left its loader.
  bool has_own_steps = false;
  std::uint64_t loader_left_at = 0;
  std::shared_ptr<train::FitProgress> fit{};  ///< that a checkpoint takes along
  std::shared_ptr<train::FitProgress> last_fit{};
  bool in_epoch = false;               ///< while an epoch runs, validation included
  std::optional<double> first_loss{};  ///< of the running fit, or epoch outside one
  train::RepeatedEpochs repeated{};
  /// The loss of a constant, if this trainer began with large targets. Its first fit reads it.
  std::optional<double> constant_loss{};
  train::StepResult last_step{};
  bool has_roundtable = false;  ///< whether the last epoch had a schedule
  /// The parts that the user had in evaluation mode when the model was last seen in training mode,
  /// during this call of `fit` or `train_epoch`.
  std::vector<std::weak_ptr<nn::Module>> evaluated_parts{};
  std::int64_t single_epochs = 0;  ///< by `train_epoch`
  train::LostParameters lost{};
  train::SampleWeights sample_weights{};
  std::vector<std::shared_ptr<Hypergrad>> scheduled_tapes{};
  std::vector<optim::RateHandle> scheduled{};  ///< theirs, then the fallback rate

  /// The options' device, looked up once.
  [[nodiscard]] DeviceId device();
  /// Where a module's batches go.
  [[nodiscard]] DeviceId home_of(const nn::Module& target);
  /// Base rates are read when a module's tapes are seen first.
  void attach_scheduler(const nn::Module& module);
  /// Removes from a module's tapes what another trainer has left: the rate of its schedule, and
  /// before the first step its recent steps.
  void take_over_tapes(const nn::Module& target) const;
  /// Makes this the module that is trained, and schedules its rates.
  void adopt(std::string_view op, const nn::ModulePtr& trained, const nn::NamedParameters& named);
  /// `apply_step` with the mean of the ranks' gradients.
  [[nodiscard]] train::StepResult apply_with_ranks(distributed::Group& group,
                                                   train::Update& update);
  /// Calls `train` with the batches in the encoding that the module keeps or takes. If that fails
  /// before a step, the module's encoding and modes are as before.
  void train_with(std::string_view op, const nn::ModulePtr& trained, const EpochSource& batches,
                  bool is_new_encoding, const std::function<void(const EpochSource&)>& train);
  /// Whether the epoch ran to its end.
  bool run_epoch(const nn::ModulePtr& module, const nn::Loss& loss, const EpochSource& source,
                 const RoundtableSchedule* schedule, const train::EpochHooks& hooks);
  /// How many steps so many batches of a source are.
  [[nodiscard]] std::int64_t steps_of(const EpochSource& source, std::int64_t batches) const;
  void end_epoch();
  /// Warns of divergence. A warning may throw, so call it once the epoch is recorded.
  void advise_on_loss();
  void publish_stats();
  /// The next epoch is a new one, also after a checkpoint.
  void forget_place();
  /// Steps and batches from now on are those of the user's own loop.
  void watch_for_own_loop();
  /// Where training is in this loader, which the user's own loop may have advanced.
  [[nodiscard]] train::Position position_in(const std::optional<DataLoader>& data) const;
  [[nodiscard]] double learning_rate() const;
  [[nodiscard]] EpochStats stats() const { return position.sums.stats(); }
  /// Sets `in_epoch` while the result lives; `invalid_value` where it is set.
  [[nodiscard]] train::Flag begin(std::string_view op);
  /// `empty_input` without a batch.
  EvalStats evaluate(const nn::ModulePtr& module, const nn::Loss& loss, const EpochSource& batches,
                     const std::vector<std::shared_ptr<const Metric>>& metrics,
                     const train::EvalHooks& hooks);
  /// Of a schedule that only `fit` would step.
  void advise_on_steps();
  /// Of rates that are all 0.
  void advise_on_rate(std::string_view op);

 private:
  /// Whether the user's own loop has trained on this loader since `watch_for_own_loop`.
  [[nodiscard]] bool has_own_loop_used(const DataLoader& data) const;
  void set_training_mode(nn::Module& trained);
  NextBatch begin_epoch(const EpochSource& source, train::Replica* replica);
  bool run_batches(const nn::ModulePtr& module, const nn::Loss& loss, const EpochSource& source,
                   const RoundtableSchedule* schedule, const train::EpochHooks& hooks,
                   train::Replica* replica);
  /// Warns of mistakes that are known before the first batch.
  void advise_on_epoch(std::string_view op, const nn::ModulePtr& trained, const EpochSource& source,
                       const RoundtableSchedule* schedule);
  /// Looks at the scale of this trainer's first batch. Returns the text of a warning, if any.
  std::string examine_data(std::string_view op, const nn::Loss& loss, const Batch& batch,
                           const train::StepResult& first);
  /// Trains on them and counts them. Returns the last result.
  train::StepResult take_steps(train::Step& work, std::span<const Batch> batches,
                               const train::EpochHooks& hooks);
};

}  // namespace spiraltorch
